package dev.shelfmark.store.admin;

import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.admin.CatalogueListing.Page;
import org.jspecify.annotations.Nullable;

/**
 * The rows that {@link CatalogueListing#prefetch} has read for one partition. Any part may be null, in which case the
 * caller reads it on demand. Callers rely on each part being at least as new as the parts before it, so a part may be
 * present only if all earlier parts are complete.
 *
 * @param live the first page of the live segments
 * @param deleted the first page of the deleted segments
 * @param summary the summary with all highest offsets
 */
public record Prefetched(
        @Nullable Page<SegmentRecord> live,
        @Nullable Page<SegmentRecord> deleted,
        @Nullable PartitionSummary summary) {

    /** No prefetched rows, so the caller reads everything on demand. */
    public static final Prefetched NOTHING = new Prefetched(null, null, null);

    /** The parts that a caller will ask for. A store may read more. */
    public enum Scope {
        /** The live segments. */
        LIVE_SEGMENTS,
        /** The live segments, then the deleted ones. */
        ALL_SEGMENTS,
        /** All segments, then the summary. */
        SEGMENTS_AND_SUMMARY
    }

    public Prefetched {
        if ((deleted != null && !isComplete(live)) || (summary != null && !isComplete(deleted))) {
            throw new IllegalArgumentException("a prefetched part would be older than pages that come before it");
        }
    }

    private static boolean isComplete(@Nullable Page<SegmentRecord> page) {
        return page != null && page.next() == null;
    }

    /** Returns how many segments and summaries were read. */
    public int rows() {
        return rowsOf(live) + rowsOf(deleted) + (summary == null ? 0 : 1);
    }

    private static int rowsOf(@Nullable Page<SegmentRecord> page) {
        return page == null ? 0 : page.items().size();
    }
}
