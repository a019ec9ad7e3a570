package dev.shelfmark.tool.audit;

import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/** Totals of segments, in memory of fixed size. */
public final class SegmentTotals {

    /** The state of the segments that sizes and counts include, here as in the audit views and the metrics. */
    public static final SegmentState COUNTED_STATE = SegmentState.COPY_SEGMENT_FINISHED;

    private final long newSinceMs;

    private long segments;
    private long bytes;
    private long startOffset = Long.MAX_VALUE;
    private long endOffset = -1;
    private long oldestMs = Long.MAX_VALUE;
    private long newestMs = -1;
    private long newBytes;

    /** Starts at zero. Segments that finished in the 24 hours before {@code now} count as new. */
    public SegmentTotals(Instant now) {
        this.newSinceMs = now.minus(Duration.ofDays(1)).toEpochMilli();
    }

    /** Counts a segment, in whatever state. */
    public void add(SegmentRecord segment) {
        segments++;
        bytes += segment.sizeInBytes();

        startOffset = Math.min(startOffset, segment.startOffset());
        endOffset = Math.max(endOffset, segment.endOffset());
        if (segment.maxTimestampMs() >= 0) {
            oldestMs = Math.min(oldestMs, segment.maxTimestampMs());
            newestMs = Math.max(newestMs, segment.maxTimestampMs());
        }
        if (segment.state() == SegmentState.COPY_SEGMENT_FINISHED && segment.eventTimestampMs() >= newSinceMs) {
            newBytes += segment.sizeInBytes();
        }
    }

    /** The number of segments. */
    public long segments() {
        return segments;
    }

    /** The total size of the log segment files, in bytes. */
    public long bytes() {
        return bytes;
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

    /** The part of {@link #bytes} that was uploaded in the last 24 hours. Deletions are not subtracted. */
    public long newBytes() {
        return newBytes;
    }
}
