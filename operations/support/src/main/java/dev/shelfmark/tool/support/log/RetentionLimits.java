package dev.shelfmark.tool.support.log;

import dev.shelfmark.tool.support.kafka.TopicInfo;
import java.time.Instant;

/**
 * A topic's total retention limits, with the comparisons by which Kafka deletes tiered segments. A negative value means unlimited.
 *
 * @param ms the value of {@code retention.ms}
 * @param bytes the value of {@code retention.bytes}
 */
public record RetentionLimits(long ms, long bytes) {

    public static RetentionLimits of(TopicInfo topic) {
        return new RetentionLimits(topic.retentionMs(), topic.retentionBytes());
    }

    /**
     * Returns whether Kafka would delete a log's oldest segment.
     *
     * @param newestMs the newest timestamp in that segment
     * @param bytesWithout the size of the log without that segment
     */
    public boolean deletes(long newestMs, long bytesWithout, Instant now) {
        return isReachedBy(bytesWithout) || hasExpired(newestMs, now);
    }

    /** Whether a log of this size is large enough for Kafka to delete every segment that precedes it. */
    public boolean isReachedBy(long logBytes) {
        return bytes >= 0 && logBytes >= bytes;
    }

    /**
     * Whether a timestamp is older than {@code retention.ms}. Kafka 4.4 keeps a segment of exactly that age, which older
     * versions delete a millisecond earlier.
     */
    public boolean hasExpired(long timestampMs, Instant now) {
        return ms >= 0 && timestampMs < now.toEpochMilli() - ms;
    }
}
