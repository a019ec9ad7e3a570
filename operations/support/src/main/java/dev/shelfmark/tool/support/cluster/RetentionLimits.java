package dev.shelfmark.tool.support.cluster;

import dev.shelfmark.store.SegmentRecord;
import java.time.Instant;

/**
 * A topic's total retention limits. A negative value means unlimited.
 *
 * @param ms the value of {@code retention.ms}
 * @param bytes the value of {@code retention.bytes}
 */
public record RetentionLimits(long ms, long bytes) {

    /**
     * Returns whether Kafka would delete a log's oldest segment. Size-based retention only deletes a segment if at
     * least {@code retention.bytes} would remain.
     *
     * @param bytesWithout the size of the log without that segment
     */
    public boolean deletes(SegmentRecord oldest, long bytesWithout, Instant now) {
        boolean tooBig = bytes >= 0 && bytesWithout >= bytes;
        boolean tooOld = ms >= 0 && oldest.maxTimestampMs() <= now.toEpochMilli() - ms;
        return tooBig || tooOld;
    }
}
