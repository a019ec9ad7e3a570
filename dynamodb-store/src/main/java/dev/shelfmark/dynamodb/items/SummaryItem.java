package dev.shelfmark.dynamodb.items;

import dev.shelfmark.store.CommitId;
import dev.shelfmark.store.PartitionCommit;
import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.HashSet;
import java.util.NavigableMap;
import java.util.Set;
import java.util.UUID;

/**
 * The item that stores a partition's summary. It also stores the <em>extent</em> of the last commit, that is, how many
 * items the commit wrote and which segments it deleted. While DynamoDB applies a transaction, the items become visible
 * one by one. With the extent, a reader that sees this summary can check whether it also sees the rest of the commit.
 *
 * <pre>
 * pk                 "partition#lkc-1/AAAAAAAAAAAAAAAAAAAAAQ-7"
 * sk                 "#SUMMARY"
 * currentVersion     12       not named "version", to keep the summary out of the index "changes"
 * stamp              8301776920311254417; absent if the commit had none
 * topicName          "orders"
 * liveSegments       9
 * maxOffsetSpan      999
 * deletion           "NONE"
 * lastCommit         "1b4e28ba-2fa1-11d2-883f-0016d3cca427", the id of the commit
 * lastCommitFrom     11       the version on which the commit was based
 * lastCommitLive     1        how many live segments it wrote
 * lastCommitHighest  1        how many HIGHEST# items it wrote, including HIGHEST#removed
 * lastCommitDeleted  the ids of the segments that it deleted or removed, 16 bytes each; absent if there are none
 * </pre>
 *
 * @param summary the partition's summary. Its highest offsets are not stored here, but in items of their own
 * @param lastCommit the id of the commit that wrote this summary
 * @param from the version on which the commit was based
 * @param live how many live segments the commit wrote
 * @param highest how many {@link HighestItem}s the commit wrote, counting {@link ItemKeys#REMOVED} as one of them
 * @param deleted the segments that the commit set to DELETE_SEGMENT_FINISHED, or whose items it removed
 */
public record SummaryItem(
        PartitionSummary summary, String lastCommit, long from, int live, int highest, Set<UUID> deleted) {

    /** The summary of a partition that was never written. */
    public static final SummaryItem NEW = new SummaryItem(PartitionSummary.NEW, "", 0, 0, 0, Set.of());

    private static final String CURRENT_VERSION = "currentVersion";
    private static final String STAMP = "stamp";
    private static final String TOPIC_NAME = "topicName";
    private static final String LIVE_SEGMENTS = "liveSegments";
    private static final String MAX_OFFSET_SPAN = "maxOffsetSpan";
    private static final String DELETION = "deletion";
    private static final String LAST_COMMIT = "lastCommit";
    private static final String FROM = "lastCommitFrom";
    private static final String LIVE = "lastCommitLive";
    private static final String HIGHEST = "lastCommitHighest";
    private static final String DELETED = "lastCommitDeleted";

    /** Returns the summary that a commit writes, with the commit's extent. */
    public static SummaryItem after(PartitionCommit commit, Set<UUID> removed, String commitId, int highestItems) {
        Set<UUID> live = new HashSet<>();
        Set<UUID> gone = new HashSet<>(removed);
        for (SegmentRecord segment : commit.segments()) {
            if (segment.version() > commit.summary().version()) {
                throw new IllegalArgumentException("a segment of version " + segment.version()
                        + " in a change that makes version " + commit.summary().version());
            } else if (segment.version() > commit.expectedVersion()) {
                (segment.state().live() ? live : gone).add(segment.segmentId());
            }
        }
        return new SummaryItem(commit.summary(), commitId, commit.expectedVersion(), live.size(), highestItems, gone);
    }

    /** Returns the partition's version. */
    public long version() {
        return summary.version();
    }

    /** Encodes the summary under this partition key. */
    public Item toItem(String partition) {
        return Item.of(partition, ItemKeys.SUMMARY)
                .with(CURRENT_VERSION, summary.version())
                .with(STAMP, summary.stamp() == CommitId.NO_STAMP ? null : summary.stamp())
                .with(TOPIC_NAME, summary.topicName())
                .with(LIVE_SEGMENTS, summary.liveSegments())
                .with(MAX_OFFSET_SPAN, summary.maxOffsetSpan())
                .with(DELETION, summary.deletion())
                .with(LAST_COMMIT, lastCommit)
                .with(FROM, from)
                .with(LIVE, live)
                .with(HIGHEST, highest)
                .with(DELETED, deleted.isEmpty() ? null : concatenated(deleted));
    }

    /** Decodes a summary. A malformed item is reported as corrupt. */
    public static SummaryItem parse(Item item) {
        PartitionSummary summary = item.parse(() -> new PartitionSummary(
                item.number(CURRENT_VERSION),
                item.text(TOPIC_NAME),
                item.number(LIVE_SEGMENTS),
                item.number(MAX_OFFSET_SPAN),
                item.constant(DELETION, PartitionDeletion.class),
                Collections.emptyNavigableMap(),
                item.has(STAMP) ? item.number(STAMP) : CommitId.NO_STAMP));
        return new SummaryItem(
                summary,
                item.text(LAST_COMMIT),
                item.number(FROM),
                item.integer(LIVE),
                item.integer(HIGHEST),
                item.bytes(DELETED).map(bytes -> split(item, bytes)).orElse(Set.of()));
    }

    /** Returns a copy of this summary with an empty extent, so that readers skip the check of the last commit. */
    public SummaryItem withoutExtent() {
        return new SummaryItem(summary, lastCommit, version(), 0, 0, Set.of());
    }

    /** Returns the summary, completed with the highest offsets that were read from other items. */
    public PartitionSummary toSummary(NavigableMap<Integer, Long> highestOffsets) {
        return summary.with(version(), highestOffsets);
    }

    private static byte[] concatenated(Set<UUID> ids) {
        ByteBuffer bytes = ByteBuffer.allocate(ids.size() * 2 * Long.BYTES);
        ids.forEach(id -> bytes.putLong(id.getMostSignificantBits()).putLong(id.getLeastSignificantBits()));
        return bytes.array();
    }

    private static Set<UUID> split(Item item, byte[] bytes) {
        if (bytes.length % (2 * Long.BYTES) != 0) {
            throw item.corrupt(DELETED, "does not hold ids of 16 bytes", null);
        }
        Set<UUID> ids = new HashSet<>();
        for (ByteBuffer rest = ByteBuffer.wrap(bytes); rest.hasRemaining(); ) {
            ids.add(new UUID(rest.getLong(), rest.getLong()));
        }
        return ids;
    }
}
