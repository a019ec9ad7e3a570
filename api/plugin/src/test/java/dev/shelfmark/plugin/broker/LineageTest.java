package dev.shelfmark.plugin.broker;

import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentId;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class LineageTest {

    private final Lineage lineage = new Lineage(epochs("1@100 2@100 4@200 5@200 7@300"));

    @ParameterizedTest
    @CsvSource({
        "2@100, 199, true",
        "2@100, 200, false",
        "2@90, 110, true",
        "0@80 2@90, 110, true",
        "1@90, 110, false",
        "2@190 5@200, 299, true",
        "2@190 4@200 5@200 7@300, 300, true",
        "2@190 3@195 5@200, 210, false",
        "4@200, 210, false",
        "5@199, 210, false",
        "8@400, 410, false"
    })
    void aSegmentBelongsToTheLogIfEachRecordHasTheLogsEpoch(String epochs, long end, boolean belongs) {
        Map<Integer, Long> starts = epochs(epochs).stream().collect(toMap(EpochOffset::epoch, EpochOffset::offset));
        RemoteLogSegmentId id = RemoteLogSegmentId.generateNew(new TopicIdPartition(Uuid.randomUuid(), 0, "orders"));
        var segment = new RemoteLogSegmentMetadata(id, Collections.min(starts.values()), end, 0, 1, 0, 1, starts);

        assertThat(lineage.contains(segment)).isEqualTo(belongs);
        assertThat(Lineage.UNKNOWN.contains(segment)).isFalse();
    }

    private static List<EpochOffset> epochs(String text) {
        return Stream.of(text.split(" ", -1))
                .map(entry -> entry.split("@", -1))
                .map(parts -> new EpochOffset(Integer.parseInt(parts[0]), Long.parseLong(parts[1])))
                .toList();
    }
}
