package dev.shelfmark.store.admin;

import dev.shelfmark.store.SegmentRecord;

/**
 * The totals of a set of segments. Times are in milliseconds since 1970.
 *
 * @param segments the number of segments
 * @param bytes the size of their log segment files
 * @param startOffset the lowest start offset, or -1 if there are no segments
 * @param endOffset the highest end offset, or -1 if there are no segments
 * @param oldestMs the lowest non-negative {@link SegmentRecord#maxTimestampMs}, or -1 if there is none
 * @param newestMs the highest non-negative {@link SegmentRecord#maxTimestampMs}, or -1 if there is none
 * @param newBytes the part of {@code bytes} in finished segments that last changed at or after a given time
 */
public record SegmentSum(
        long segments, long bytes, long startOffset, long endOffset, long oldestMs, long newestMs, long newBytes) {

    /** The sum of no segments. */
    public static final SegmentSum ZERO = new SegmentSum(0, 0, -1, -1, -1, -1, 0);

    /**
     * Returns the totals for a single segment.
     *
     * @param newSinceMs the time from which an upload counts towards {@link #newBytes}
     */
    public static SegmentSum of(SegmentRecord segment, long newSinceMs) {
        long timestampMs = Math.max(-1, segment.maxTimestampMs());
        boolean isNew = segment.finished() && segment.eventTimestampMs() >= newSinceMs;
        return new SegmentSum(
                1,
                segment.sizeInBytes(),
                segment.startOffset(),
                segment.endOffset(),
                timestampMs,
                timestampMs,
                isNew ? segment.sizeInBytes() : 0);
    }

    /** Returns the combined totals of this sum and the other. */
    public SegmentSum plus(SegmentSum other) {
        return new SegmentSum(
                segments + other.segments,
                bytes + other.bytes,
                lowestKnown(startOffset, other.startOffset),
                Math.max(endOffset, other.endOffset),
                lowestKnown(oldestMs, other.oldestMs),
                Math.max(newestMs, other.newestMs),
                newBytes + other.newBytes);
    }

    private static long lowestKnown(long one, long other) {
        return one < 0 || other < 0 ? Math.max(one, other) : Math.min(one, other);
    }
}
