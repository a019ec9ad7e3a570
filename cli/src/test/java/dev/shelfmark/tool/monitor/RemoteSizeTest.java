package dev.shelfmark.tool.monitor;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_STARTED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_STARTED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.SegmentRecord;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The monitor adds a partition up once, and must then stay exact by following its changes. */
final class RemoteSizeTest extends WatchedTopic {

    RemoteSizeTest(@TempDir Path directory) throws IOException {
        super(directory);
    }

    @ParameterizedTest
    @EnumSource
    void theSizeStaysExactThroughUploadsFailuresAndDeletions(Manager manager) {
        Random random = new Random(1);
        partition.tier(60);
        watch(manager, " --full-check-interval 1000h");
        int deleted = 0;
        for (int round = 0; round < 40; round++) {
            if (random.nextInt(3) == 0) {
                SegmentRecord failed = segment(partition.end, partition.end + 99);
                partition.report(failed, COPY_SEGMENT_STARTED);
                if (random.nextBoolean()) {
                    partition.report(failed, DELETE_SEGMENT_STARTED, DELETE_SEGMENT_FINISHED);
                }
            }
            // As many uploads as deletions leave the number of segments unchanged.
            for (int changes = random.nextInt(12); changes > 0; changes--) {
                partition.size = 1 + random.nextInt(SEGMENT);
                partition.tier(1);
                partition.delete(deleted++);
            }
            partition.startAt(100L * deleted);
            pass(Duration.ofHours(6));

            assertThat(gauge("topic_remote_size_bytes", TOPIC))
                    .as("in round %d", round)
                    .contains(partition.segments.stream()
                            .skip(deleted)
                            .mapToDouble(SegmentRecord::sizeInBytes)
                            .sum());
        }
    }

    @Test
    void aDeletedCopyNoLongerExcusesAPartitionAboveItsLimit() {
        partition.configure("retention.bytes=" + 40 * SEGMENT);
        partition.tier(40);
        SegmentRecord copy = segment(50, 149).toBuilder().sizeInBytes(SEGMENT).build();
        partition.report(copy, COPY_SEGMENT_STARTED, COPY_SEGMENT_FINISHED);
        watch(Manager.SHELFMARK, " --full-check-interval 1000h");
        rounds(4);
        assertThat(findings()).isEmpty();

        partition.report(copy, DELETE_SEGMENT_STARTED, DELETE_SEGMENT_FINISHED);
        partition.tier(1);
        rounds(4);

        assertThat(findings()).containsExactly("OVERDUE_RETENTION orders");
    }
}
