package dev.shelfmark.tool.inspect;

import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/** Totals of segments, in memory of fixed size. */
public final class SegmentTotals {

    private final long grownSinceMs;
    private final long[] byState = new long[SegmentState.values().length];
    private long segments;
    private long bytes;
    private long startOffset = Long.MAX_VALUE;
    private long endOffset = -1;
    private long oldestMs = Long.MAX_VALUE;
    private long newestMs = -1;
    private long grownBytes;

    /** @param now segments that finished in the 24 hours before it count as growth */
    public SegmentTotals(Instant now) {
        this.grownSinceMs = now.minus(Duration.ofDays(1)).toEpochMilli();
    }

    public void add(SegmentRecord segment) {
        segments++;
        bytes += segment.sizeInBytes();
        byState[segment.state().code()]++;
        startOffset = Math.min(startOffset, segment.startOffset());
        endOffset = Math.max(endOffset, segment.endOffset());
        if (segment.maxTimestampMs() >= 0) {
            oldestMs = Math.min(oldestMs, segment.maxTimestampMs());
            newestMs = Math.max(newestMs, segment.maxTimestampMs());
        }
        if (segment.state() == SegmentState.COPY_SEGMENT_FINISHED && segment.eventTimestampMs() >= grownSinceMs) {
            grownBytes += segment.sizeInBytes();
        }
    }

    public long segments() {
        return segments;
    }

    /** The total size of the log segment files, in bytes. */
    public long bytes() {
        return bytes;
    }

    public long in(SegmentState state) {
        return byState[state.code()];
    }

    /** The lowest start offset, or null if there are no segments. */
    public @Nullable Long startOffset() {
        return segments == 0 ? null : startOffset;
    }

    /** The highest end offset, or null if there are no segments. */
    public @Nullable Long endOffset() {
        return segments == 0 ? null : endOffset;
    }

    /** The lowest of the segments' greatest timestamps, or null if none is known. */
    public @Nullable Instant oldest() {
        return newestMs < 0 ? null : Instant.ofEpochMilli(oldestMs);
    }

    /** The greatest timestamp, or null if none is known. */
    public @Nullable Instant newest() {
        return newestMs < 0 ? null : Instant.ofEpochMilli(newestMs);
    }

    public long grownBytes() {
        return grownBytes;
    }
}
