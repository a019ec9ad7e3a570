package dev.shelfmark.tool.check.outcome;

import dev.shelfmark.tool.support.kafka.Brokers;
import java.time.Duration;
import java.time.Instant;
import org.apache.kafka.clients.admin.ListOffsetsResult.ListOffsetsResultInfo;
import org.apache.kafka.common.TopicPartition;

/**
 * Asks a leader for the first offset after a given time, to learn which records are old enough to be uploaded.
 *
 * <p>The leader normally answers from its disk. However, if a tiered segment holds a record that is dated in the future,
 * that record matches first, and every lookup becomes a read from the bucket. A quick check may not have seen that
 * segment's row, so we pause the partition's lookups once an answer is a tiered offset, or does not arrive.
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
        long offset = brokers.firstRecordSince(partition, timestampMs)
                .map(ListOffsetsResultInfo::offset)
                .orElse(-1L);
        if (offset >= nextOffset) {
            return offset;
        }
        pausedUntil = now.plus(offset < 0 ? PAUSE_AFTER_NO_ANSWER : PAUSE_AFTER_TIERED_RECORD);
        return -1;
    }
}
