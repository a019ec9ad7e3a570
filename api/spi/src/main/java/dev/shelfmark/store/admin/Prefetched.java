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
 * @param all the first page of {@link CatalogueListing#allSegments}, instead of {@code live} and {@code deleted}. A store
 *     may offer it for {@link Scope#SEGMENTS_AND_SUMMARY} if one pass is cheaper than two
 */
public record Prefetched(
        @Nullable Page<SegmentRecord> live,
        @Nullable Page<SegmentRecord> deleted,
        @Nullable PartitionSummary summary,
        @Nullable Page<SegmentRecord> all) {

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
        if ((deleted != null && !isComplete(live)) || (summary != null && !isComplete(deleted) && !isComplete(all))) {
            throw new IllegalArgumentException("a prefetched part would be older than pages that come before it");
        }
    }

    /** Creates the rows of a store that lists live and deleted segments separately. */
    public Prefetched(
            @Nullable Page<SegmentRecord> live,
            @Nullable Page<SegmentRecord> deleted,
            @Nullable PartitionSummary summary) {
        this(live, deleted, summary, null);
    }

    /** Returns the rows of a store that lists live and deleted segments together. */
    public static Prefetched inOnePass(Page<SegmentRecord> all, @Nullable PartitionSummary summary) {
        return new Prefetched(null, null, summary, all);
    }

    private static boolean isComplete(@Nullable Page<SegmentRecord> page) {
        return page != null && page.next() == null;
    }

    /** Returns how many segments and summaries were read. */
    public int rows() {
        return rowsOf(live) + rowsOf(deleted) + rowsOf(all) + (summary == null ? 0 : 1);
    }

    private static int rowsOf(@Nullable Page<SegmentRecord> page) {
        return page == null ? 0 : page.items().size();
    }
}
