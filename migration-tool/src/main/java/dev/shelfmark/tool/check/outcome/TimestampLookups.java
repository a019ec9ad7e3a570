package dev.shelfmark.tool.check.outcome;

import dev.shelfmark.tool.support.kafka.Brokers;
import java.time.Duration;
import java.time.Instant;
import org.apache.kafka.common.TopicPartition;

/**
 * Looks up timestamps among the records of one partition that wait for their upload.
 *
 * <p>A round sees only a partition's ends, so a tiered segment in between may hold a record from the future. The leader
 * then reads that segment for every lookup. We cannot know that in advance, but we stop asking when we see signs of it.
 */
public final class TimestampLookups {

    private static final Duration PAUSE_AFTER_TIERED_RECORD = Duration.ofDays(1);

    /** The leader may be stuck in a remote read, or may merely have been restarting. */
    private static final Duration PAUSE_AFTER_NO_ANSWER = Duration.ofHours(1);

    private Instant pausedUntil = Instant.MIN;

    /**
     * Returns the offset of the first record at or after a timestamp, or -1 if that is unknown or the record is tiered.
     *
     * @param nextOffset the first offset that has not been uploaded
     */
    public long firstOffsetSince(
            Brokers brokers, TopicPartition partition, long timestampMs, long nextOffset, Instant now) {
        if (now.isBefore(pausedUntil)) {
            return -1;
        }
        long offset = brokers.firstOffsetSince(partition, timestampMs);
        if (offset >= nextOffset) {
            return offset;
        }
        pausedUntil = now.plus(offset < 0 ? PAUSE_AFTER_NO_ANSWER : PAUSE_AFTER_TIERED_RECORD);
        return -1;
    }
}
