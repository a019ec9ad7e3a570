package dev.shelfmark.tool.restore.finish;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.tool.restore.files.SettingsBackup.Position;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class GroupOffsetsTest {
    @ParameterizedTest
    @CsvSource({"20000, 0", "1000, 4096"})
    void noRequestComesNearKafkasLimitOfOneMegabyte(int partitions, int metadataBytes) {
        List<Position> positions = IntStream.range(0, partitions)
                .mapToObj(number -> new Position("orders", number, 5, -1, "m".repeat(metadataBytes)))
                .toList();

        List<List<Position>> requests = GroupOffsets.requests("billing", positions);

        assertThat(requests.stream().flatMap(List::stream).toList()).isEqualTo(positions);
        assertThat(requests).allMatch(request -> request.size() * (160L + metadataBytes) < 500_000);
    }
}
