package dev.shelfmark.audit;

import java.time.Instant;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The totals of the selected segments of a partition or a topic.
 *
 * @param segments the number of segments
 * @param bytes the sum of their {@link Segment#sizeInBytes}
 * @param newBytes the part of {@code bytes} in finished segments that were uploaded in the 24 hours before the call.
 *     Deletions during that time are not subtracted
 * @param startOffset the lowest offset in these segments; empty if there are none
 * @param endOffset the highest offset in these segments; empty if there are none
 * @param oldest the earliest {@link Segment#maxTimestamp}; empty if none is known. The oldest record may be older than this
 * @param newest the latest {@link Segment#maxTimestamp}; empty if none is known
 */
public record Totals(
        long segments,
        long bytes,
        long newBytes,
        OptionalLong startOffset,
        OptionalLong endOffset,
        Optional<Instant> oldest,
        Optional<Instant> newest) {}
