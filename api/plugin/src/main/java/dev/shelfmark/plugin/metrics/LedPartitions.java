package dev.shelfmark.plugin.metrics;

import dev.shelfmark.retry.Ticker;
import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the sizes and the pending uploads of the partitions that this broker leads. It only observes Kafka's calls,
 * and never asks the store. Only the current leader reports a partition, so a sum over all brokers counts each
 * partition once.
 */
public final class LedPartitions implements LedPartitionsMXBean {

    private static final int MAX_TOPICS = 500;
    private static final int MAX_UPLOADS = 20;
    private static final long USUAL_UPLOAD_SECONDS = 20;

    private final Map<TopicIdPartition, Led> led = new ConcurrentHashMap<>();
    private final Ticker ticker;

    private static final class Led {
        /** -1 until Kafka has listed the partition. */
        volatile long bytes = -1;

        volatile @Nullable Long uploadingSinceNanos;
    }

    public LedPartitions(Ticker ticker) {
        this.ticker = ticker;
    }

    /**
     * Starts tracking partitions. Those that this broker already leads keep their figures, because Kafka keeps their
     * tasks running.
     */
    public void onBecomeLeader(Set<TopicIdPartition> partitions) {
        partitions.forEach(partition -> led.putIfAbsent(partition, new Led()));
    }

    public void onResignation(Set<TopicIdPartition> partitions) {
        partitions.forEach(led::remove);
    }

    /**
     * Records an upload attempt. The clock starts with the first attempt, so an upload that keeps failing shows up just
     * like one that hangs.
     */
    public void onUploadStarted(TopicIdPartition partition) {
        Led known = led.get(partition);
        if (known != null && known.uploadingSinceNanos == null) {
            known.uploadingSinceNanos = ticker.nanoTime();
        }
    }

    public void onUploadFinished(TopicIdPartition partition) {
        Led known = led.get(partition);
        if (known != null) {
            known.uploadingSinceNanos = null;
        }
    }

    /**
     * Returns the same segments, and notes their size once the caller has read them all. Kafka's retention reads the
     * whole list when the broker becomes leader, and every 30 seconds from then on.
     */
    public Iterator<RemoteLogSegmentMetadata> trackSize(
            TopicIdPartition partition, Iterator<RemoteLogSegmentMetadata> segments) {
        Led known = led.get(partition);
        if (known == null) {
            return segments;
        }
        return new Iterator<>() {
            private long bytes;

            @Override
            public boolean hasNext() {
                boolean more = segments.hasNext();
                if (!more) {
                    known.bytes = bytes;
                }
                return more;
            }

            @Override
            public RemoteLogSegmentMetadata next() {
                RemoteLogSegmentMetadata segment = segments.next();
                if (segment.state() == RemoteLogSegmentState.COPY_SEGMENT_FINISHED) {
                    bytes += segment.segmentSizeInBytes();
                }
                return segment;
            }
        };
    }

    @Override
    public Map<String, Long> getRemoteBytes() {
        Map<String, Long> topics = new HashMap<>();
        led.forEach((partition, known) -> {
            if (known.bytes >= 0) {
                topics.merge(partition.topic(), known.bytes, Long::sum);
            }
        });
        Map<String, Long> shown = largest(topics, MAX_TOPICS);
        topics.keySet().removeAll(shown.keySet());
        topics.values().forEach(bytes -> shown.merge("(other)", bytes, Long::sum));
        return shown;
    }

    @Override
    public Map<String, Long> getUploadPendingSeconds() {
        Map<String, Long> pending = new HashMap<>();
        led.forEach((partition, known) -> {
            Long since = known.uploadingSinceNanos;
            long seconds = since == null ? 0 : TimeUnit.NANOSECONDS.toSeconds(ticker.nanoTime() - since);
            if (seconds > USUAL_UPLOAD_SECONDS) {
                pending.put(partition.topicPartition().toString(), seconds);
            }
        });
        return largest(pending, MAX_UPLOADS);
    }

    private static Map<String, Long> largest(Map<String, Long> values, int limit) {
        Map<String, Long> largest = new HashMap<>();
        values.entrySet().stream()
                .sorted(Map.Entry.<String, Long>comparingByValue().reversed())
                .limit(limit)
                .forEach(entry -> largest.put(entry.getKey(), entry.getValue()));
        return largest;
    }
}
