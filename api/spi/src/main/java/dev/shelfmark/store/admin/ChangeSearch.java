package dev.shelfmark.store.admin;

import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.StateChange.OfSegment;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * What {@link CatalogueListing#searchHistory} looks for. A change must meet all conditions. A step in the deletion of a
 * whole partition has neither a segment nor a segment's state, so a condition on either excludes it.
 *
 * @param sinceMs the earliest time of recording, in milliseconds since 1970; {@link Long#MIN_VALUE} for any
 * @param states the states to which a change may have led; empty for any change
 * @param segmentId the only segment whose changes to select, or null for any change
 */
public record ChangeSearch(
        long sinceMs, Set<SegmentState> states, @Nullable UUID segmentId) {

    public ChangeSearch {
        states = Set.copyOf(states);
    }

    /** Whether a change meets all conditions. */
    public boolean selects(RecordedChange recorded) {
        if (recorded.recordedAt().toEpochMilli() < sinceMs) {
            return false;
        }
        if (recorded.change() instanceof OfSegment change) {
            return (states.isEmpty() || states.contains(change.to()))
                    && (segmentId == null || segmentId.equals(change.segmentId()));
        }
        return states.isEmpty() && segmentId == null;
    }
}
