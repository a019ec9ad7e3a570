package dev.shelfmark.tool.bucket;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** However files are split, each record is there once, and those of one segment meet in one file, in their order. */
class SpillFilesTest {

    private static final int IDS = 3_000;
    private static final int RECORDS = 10_000;
    private static final int HELD = 1_000;

    @TempDir
    private Path directory = Path.of("");

    private final Random random = new Random(7);
    private final Map<UUID, List<Integer>> written = new HashMap<>();
    private final Map<UUID, List<Integer>> read = new HashMap<>();
    private int pieces;
    private int writes;

    @Test
    void eachRecordIsReadOnceAndInOrder() throws Exception {
        List<UUID> ids = Stream.generate(() -> new UUID(random.nextLong(), random.nextLong()))
                .limit(IDS)
                .toList();
        List<UUID> idOf = new ArrayList<>();
        try (SpillFiles<Integer> files = new SpillFiles<>(
                directory,
                (number, out) -> {
                    writes++;
                    out.writeInt(number);
                },
                in -> in.readInt())) {
            for (int i = 0; i < RECORDS; i++) {
                int number = i;
                // One segment has more than can be held, and can't be parted.
                UUID id = i % 10 == 0 ? ids.get(0) : ids.get(random.nextInt(IDS));
                idOf.add(id);
                files.add(id.hashCode(), number);
                written.computeIfAbsent(id, unused -> new ArrayList<>()).add(number);
            }
            files.forEachPiece(HELD, piece -> {
                pieces++;
                assertThat(directory).as("what a killed command would leave").isEmptyDirectory();
                Map<UUID, List<Integer>> met = new HashMap<>();
                piece.forEach(number -> met.computeIfAbsent(idOf.get(number), unused -> new ArrayList<>())
                        .add(number));
                met.forEach((id, numbers) ->
                        assertThat(read.put(id, numbers)).as("elsewhere, too").isNull());
            });
        }

        assertThat(writes)
                .as("the records of a single id are not split again and again")
                .isLessThan(RECORDS * 2 + RECORDS / 4);
        assertThat(read).isEqualTo(written);
        assertThat(pieces).isGreaterThan(64 * 2);
        try (Stream<Path> left = Files.list(directory)) {
            assertThat(left).isEmpty();
        }
    }
}
