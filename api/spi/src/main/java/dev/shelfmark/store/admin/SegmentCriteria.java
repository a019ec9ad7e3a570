package dev.shelfmark.store.admin;

import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import java.util.Set;

/**
 * Selects segments by the values in their records. Times are in milliseconds since 1970. All bounds are inclusive, so
 * {@link Long#MIN_VALUE} and {@link Long#MAX_VALUE} mean that there is no limit.
 *
 * @param states the states to include
 * @param minEventTimestampMs the lower limit for the time of the segment's last change
 * @param maxEventTimestampMs the upper limit for the time of the segment's last change
 * @param maxTimestampMs the upper limit for the timestamp of the segment's newest record
 * @param minEndOffset the lower limit for the segment's end offset. For example, pass the log start offset to leave out
 *     the segments that no consumer can read
 */
public record SegmentCriteria(
        Set<SegmentState> states,
        long minEventTimestampMs,
        long maxEventTimestampMs,
        long maxTimestampMs,
        long minEndOffset) {

    public SegmentCriteria {
        states = Set.copyOf(states);
    }

    /** Selects all segments in these states. */
    public static SegmentCriteria inStates(Set<SegmentState> states) {
        return new SegmentCriteria(states, Long.MIN_VALUE, Long.MAX_VALUE, Long.MAX_VALUE, Long.MIN_VALUE);
    }

    /** Whether a segment meets all criteria. */
    public boolean selects(SegmentRecord segment) {
        return states.contains(segment.state())
                && segment.eventTimestampMs() >= minEventTimestampMs
                && segment.eventTimestampMs() <= maxEventTimestampMs
                && segment.maxTimestampMs() <= maxTimestampMs
                && segment.endOffset() >= minEndOffset;
    }
}
