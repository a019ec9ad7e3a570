package dev.shelfmark.store.admin;

import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import java.util.List;

/**
 * A partition without the long middle of its log, read at one version. Uploads and deletions happen at the two ends, so
 * an excerpt shows their progress, however many segments the partition has.
 *
 * <table>
 *   <caption>The segments of an excerpt</caption>
 *   <tr><th>state</th><th>included</th></tr>
 *   <tr><td>COPY_SEGMENT_STARTED, DELETE_SEGMENT_STARTED</td><td>all</td></tr>
 *   <tr><td>COPY_SEGMENT_FINISHED</td><td>those that start up to {@code omittedAfter}, or from {@code omittedBefore}</td></tr>
 *   <tr><td>DELETE_SEGMENT_FINISHED</td><td>those that start from {@code omittedBefore}, such as failed uploads; and
 *       the last {@link #MARGIN} that start up to {@code omittedAfter}, which have expired most recently</td></tr>
 *   <tr><td>any</td><td>the {@link #MARGIN} segments with the highest versions</td></tr>
 * </table>
 *
 * <p>For example, finished segments start at 0, 100, ..., 9900, and the request has the offsets 0 and 9000. The excerpt
 * then contains the segments from 0 to 400 and from 8600 to 9900.
 *
 * @param summary the summary with all highest offsets
 * @param segments each segment once, in any order
 * @param omittedAfter the highest start offset among the first {@link #MARGIN} finished segments that start after
 *     {@link Request#upTo}, or that offset itself if there are none
 * @param omittedBefore the lowest start offset among the last {@link #MARGIN} finished segments that start before
 *     {@link Request#from}, or -1 if there are none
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
    public record Request(PartitionKey key, long upTo, long from) {}

    public Excerpt {
        segments = List.copyOf(segments);
    }

    /** Returns whether a range of offsets, both inclusive, lies entirely in the part of the log that was not read. */
    public boolean omits(long firstOffset, long lastOffset) {
        return omittedAfter < firstOffset && lastOffset < omittedBefore;
    }
}
