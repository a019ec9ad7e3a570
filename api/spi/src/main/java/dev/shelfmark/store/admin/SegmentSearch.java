package dev.shelfmark.store.admin;

import dev.shelfmark.store.SegmentRecord;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * What {@link CatalogueListing#search} looks for. A segment must meet all conditions.
 *
 * @param criteria the conditions that totals have too
 * @param minTimestampMs the lower limit, inclusive, for the timestamp of the segment's newest record, in milliseconds since
 *     1970; {@link Long#MIN_VALUE} for none
 * @param segmentId the only segment to select, or null for any
 */
public record SegmentSearch(
        SegmentCriteria criteria,
        long minTimestampMs,
        @Nullable UUID segmentId) {

    /** Whether a segment meets all conditions. */
    public boolean selects(SegmentRecord segment) {
        return criteria.selects(segment)
                && segment.maxTimestampMs() >= minTimestampMs
                && (segmentId == null || segmentId.equals(segment.segmentId()));
    }
}
