package dev.shelfmark.plugin.broker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.PartitionKey;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentId;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The log on disk begins at offset 15, and one segment is being deleted. */
final class LogStartProtectionTest {

    private static final TopicIdPartition ORDERS = new TopicIdPartition(Uuid.randomUuid(), 0, "orders");

    private final LocalLogs logs = new LocalLogs() {
        @Override
        public EpochOffset lastRemoteOffset(String topic, PartitionKey key) {
            return EpochOffset.NONE;
        }

        @Override
        public Set<Path> folders(String topic, PartitionKey key) {
            return Set.of();
        }

        @Override
        public LogStart logStart(String topic, PartitionKey key) {
            return new LogStart(0, 0, 15, false);
        }
    };

    private final LogStartProtection protection = new LogStartProtection("cluster", logs, () -> {});

    @ParameterizedTest
    @CsvSource({
        "DELETE_SEGMENT_STARTED, 12, 21, true",
        "COPY_SEGMENT_STARTED, 18, 21, true",
        "COPY_SEGMENT_STARTED, 18, 9, false",
        "COPY_SEGMENT_STARTED, 15, 21, false",
        "COPY_SEGMENT_FINISHED, 18, 21, false"
    })
    void whatADeletionHasLeftIsHiddenUnlessItMayBeTheStartOfTheLog(
            RemoteLogSegmentState state, long start, long inDeletion, boolean isHidden) {
        RemoteLogSegmentMetadata one = segment(state, start);
        RemoteLogSegmentMetadata other = segment(RemoteLogSegmentState.DELETE_SEGMENT_STARTED, inDeletion);

        for (var left : List.of(List.of(one, other), List.of(other, one))) {
            assertThat(protection.mustHide(ORDERS, 0, left.iterator())).isEqualTo(isHidden);
        }
    }

    private static RemoteLogSegmentMetadata segment(RemoteLogSegmentState state, long start) {
        return new RemoteLogSegmentMetadata(
                RemoteLogSegmentId.generateNew(ORDERS),
                start,
                start + 2,
                0,
                1,
                0,
                100,
                Optional.empty(),
                state,
                Map.of(0, start));
    }
}
