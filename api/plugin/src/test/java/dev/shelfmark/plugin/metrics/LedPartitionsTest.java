package dev.shelfmark.plugin.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentId;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState;
import org.junit.jupiter.api.Test;

final class LedPartitionsTest {

    private long seconds;
    private final LedPartitions metrics = new LedPartitions(() -> TimeUnit.SECONDS.toNanos(seconds));

    @Test
    void remoteBytesCountFinishedSegmentsOfLedPartitionsOnly() {
        TopicIdPartition moved = led("orders", 100);
        led("orders", 30);
        assertThat(metrics.getRemoteBytes()).isEqualTo(Map.of("orders", 130L));

        metrics.onResignation(Set.of(moved));
        list(moved, 100);
        assertThat(metrics.getRemoteBytes()).isEqualTo(Map.of("orders", 30L));
    }

    @Test
    void remoteBytesExceed32BitsInAPartitionAndInATopic() {
        for (TopicIdPartition partition : List.of(led("orders", 0), led("orders", 0))) {
            list(partition, Integer.MAX_VALUE, Integer.MAX_VALUE, Integer.MAX_VALUE);
        }

        assertThat(metrics.getRemoteBytes()).isEqualTo(Map.of("orders", 6L * Integer.MAX_VALUE));
    }

    @Test
    void theNumberOfSeriesIsBounded() {
        for (int i = 1; i <= 503; i++) {
            metrics.onUploadStarted(led("t" + i, i));
            seconds++;
        }
        assertThat(metrics.getRemoteBytes()).hasSize(501).containsEntry("(other)", 1L + 2 + 3);
        assertThat(metrics.getUploadPendingSeconds()).hasSize(20).containsEntry("t1-0", 503L);
    }

    @Test
    void anUploadIsPendingFromItsFirstAttemptUntilOneFinishes() {
        TopicIdPartition partition = led("orders", 1);
        metrics.onUploadStarted(partition);
        assertThat(metrics.getUploadPendingSeconds()).isEmpty();

        seconds = 700;
        metrics.onBecomeLeader(Set.of(partition));
        metrics.onUploadStarted(partition);
        assertThat(metrics.getUploadPendingSeconds()).isEqualTo(Map.of("orders-0", 700L));

        metrics.onUploadFinished(partition);
        assertThat(metrics.getUploadPendingSeconds()).isEmpty();
    }

    private TopicIdPartition led(String topic, int bytes) {
        TopicIdPartition partition = new TopicIdPartition(Uuid.randomUuid(), 0, topic);
        metrics.onBecomeLeader(Set.of(partition));
        list(partition, bytes);
        return partition;
    }

    private void list(TopicIdPartition partition, int... sizes) {
        List<RemoteLogSegmentMetadata> segments = Stream.of(RemoteLogSegmentState.values())
                .flatMap(state -> IntStream.of(sizes)
                        .mapToObj(bytes -> new RemoteLogSegmentMetadata(
                                RemoteLogSegmentId.generateNew(partition),
                                0,
                                9,
                                1,
                                1,
                                1,
                                bytes,
                                Optional.empty(),
                                state,
                                Map.of(0, 0L))))
                .toList();
        assertThat(metrics.trackSize(partition, segments.iterator()))
                .toIterable()
                .isEqualTo(segments);
    }
}
