package dev.shelfmark.dynamodb.partition;

import dev.shelfmark.dynamodb.items.Item;
import dev.shelfmark.dynamodb.items.ItemKeys;
import dev.shelfmark.dynamodb.items.SegmentItem;
import dev.shelfmark.dynamodb.items.SummaryItem;
import dev.shelfmark.store.SegmentRecord;
import java.util.HashSet;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;

/**
 * Checks whether all items of a partition's last commit are visible yet. The caller reads the summary, and then passes
 * in the items from the index {@code changes}, which this class compares with the summary.
 *
 * <p>For example, if the summary says that its commit wrote two live segments and one highest-offsets item, the index
 * must show exactly those three items, and nothing from a later commit. The caller must read the index from the version
 * on which the commit was based, or from an earlier one.
 */
final class CommitVisibility {

    private final SummaryItem summary;
    private final Consumer<SegmentRecord> segments;

    /** From all commits that the query covers. */
    private final HighestOffsets highest = new HighestOffsets();

    // What the index has shown of the last commit. These are sets rather than counts, because an item that moves up in
    // the index during the query may be found twice.
    private final Set<UUID> seenLive = new HashSet<>();
    private final Set<UUID> seenDeleted = new HashSet<>();
    private final Set<String> seenHighest = new HashSet<>();

    private boolean sawLaterCommit;
    private long removedAt;

    /**
     * Creates a check of the commit that wrote the given summary.
     *
     * @param segments receives each segment as it is read
     */
    CommitVisibility(SummaryItem summary, Consumer<SegmentRecord> segments) {
        this.summary = summary;
        this.segments = segments;
    }

    void add(Item item) {
        long version = item.number(ItemKeys.VERSION);
        sawLaterCommit |= version > summary.version();
        boolean ofLastCommit = version > summary.from();
        if (SegmentItem.is(item)) {
            SegmentRecord segment = SegmentItem.parse(item);
            if (ofLastCommit) {
                (segment.state().live() ? seenLive : seenDeleted).add(segment.segmentId());
            }
            segments.accept(segment);
        } else {
            highest.add(item);
            if (item.sortKey().equals(ItemKeys.REMOVED)) {
                removedAt = version;
            }
            if (ofLastCommit) {
                seenHighest.add(item.sortKey());
            }
        }
    }

    long version() {
        return summary.version();
    }

    HighestOffsets highest() {
        return highest;
    }

    /**
     * Returns the version at which an import last removed segments, or 0 if the items that were read show no removal.
     */
    long removedAt() {
        return removedAt;
    }

    boolean countsAgree() {
        return !sawLaterCommit && seenLive.size() == summary.live() && seenHighest.size() == summary.highest();
    }

    /** Returns the segments that the last commit deleted, but whose deletion did not appear in the index. */
    Set<UUID> unseenDeletions() {
        Set<UUID> unseen = new HashSet<>(summary.deleted());
        unseen.removeAll(seenDeleted);
        return unseen;
    }
}
