package dev.shelfmark.store.admin;

import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import java.util.List;

/**
 * A partition without the long middle of its log, read at one version. Uploads and deletions happen at the two ends, so
 * an excerpt shows their progress, however many segments the partition has.
 *
 * <p>An excerpt includes at least the following segments:
 *
 * <ul>
 *   <li>the live ones that start up to {@code omittedAfter}, or from {@code omittedBefore};
 *   <li>the {@link #MARGIN} ones with the highest versions;
 *   <li>if the latest changes show that uploads are failing, the attempts since the last success, as far as they fit;
 *   <li>if one of its segments is being deleted, the segment that has expired most recently.
 * </ul>
 *
 * <p>A store should add the unfinished uploads and deletions in the middle of the log if it can find them cheaply.
 *
 * <p>For example, finished segments start at 0, 100, ..., 9900, and the request has the offsets 0 and 9000. The excerpt
 * then contains the segments from 0 to 400 and from 8600 to 9900.
 *
 * @param summary the summary with all highest offsets
 * @param segments each segment once, in any order
 * @param omittedAfter far enough to include {@link #MARGIN} finished segments that start after {@link Request#upTo}, or
 *     all of them if there are fewer
 * @param omittedBefore far enough to include {@link #MARGIN} finished segments that start before {@link Request#from},
 *     or all of them if there are fewer
 */
public record Excerpt(PartitionSummary summary, List<SegmentRecord> segments, long omittedAfter, long omittedBefore) {

    /** How many extra finished segments an excerpt includes at each end, beyond those that the caller asked for. */
    public static final int MARGIN = 4;

    /**
     * The ends of a partition that a caller needs.
     *
     * @param key the partition
     * @param upTo include the segments that start at or before this offset, for example the log start offset; -1 for
     *     none
     * @param from include the segments that start at or after this offset, for example the first offset on the leader's
     *     disk; {@link Long#MAX_VALUE} for none
     */
    public record Request(PartitionKey key, long upTo, long from) {

        /**
         * Asks for a partition whose topic is deleted or no longer tiered. Its live segments are leftovers in any state, so
         * a store may count them all towards the margins, and needs to include only the {@link #MARGIN} latest changes.
         */
        public static Request ofLeftovers(PartitionKey key) {
            return new Request(key, Long.MIN_VALUE, Long.MAX_VALUE);
        }

        /** Whether this request came from {@link #ofLeftovers}. */
        public boolean isOfLeftovers() {
            return upTo == Long.MIN_VALUE;
        }
    }

    public Excerpt {
        segments = List.copyOf(segments);
    }

    /** Returns whether a range of offsets, both inclusive, lies entirely in the part of the log that was not read. */
    public boolean omits(long firstOffset, long lastOffset) {
        return omittedAfter < firstOffset && lastOffset < omittedBefore;
    }
}
