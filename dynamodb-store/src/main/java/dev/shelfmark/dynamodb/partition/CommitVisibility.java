package dev.shelfmark.dynamodb.partition;

import dev.shelfmark.dynamodb.items.HighestItem;
import dev.shelfmark.dynamodb.items.Item;
import dev.shelfmark.dynamodb.items.ItemKeys;
import dev.shelfmark.dynamodb.items.SegmentItem;
import dev.shelfmark.dynamodb.items.SummaryItem;
import dev.shelfmark.store.SegmentRecord;
import java.util.HashSet;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;

/**
 * Checks whether a commit is fully visible, by comparing the index of changes with a summary that was read just before.
 *
 * <p>For example, if the summary says that its commit wrote two live segments and one item of highest offsets, the
 * index must show exactly those three items, and nothing from a later commit. The caller must read the index from the
 * version on which the commit was based, or from an earlier one.
 */
final class CommitVisibility {

    private final SummaryItem summary;
    private final Consumer<SegmentRecord> segments;
    private final NavigableMap<Integer, Long> raised = new TreeMap<>();
    private final Set<UUID> deleted = new HashSet<>();
    /** A set rather than a count, because an item that moves up in the index during the query may be found twice. */
    private final Set<UUID> live = new HashSet<>();

    private final Set<String> highest = new HashSet<>();
    private boolean later;
    private long removedAt;

    /**
     * Begins a read that is compared with the given summary.
     *
     * @param segments receives each segment as it is read
     */
    CommitVisibility(SummaryItem summary, Consumer<SegmentRecord> segments) {
        this.summary = summary;
        this.segments = segments;
    }

    void add(Item item) {
        long version = item.number(ItemKeys.VERSION);
        later |= version > summary.version();
        boolean ofLastCommit = version > summary.from();
        if (SegmentItem.is(item)) {
            SegmentRecord segment = SegmentItem.parse(item);
            if (ofLastCommit) {
                (segment.state().live() ? live : deleted).add(segment.segmentId());
            }
            segments.accept(segment);
        } else {
            HighestItem.mergeInto(raised, item);
            if (item.sortKey().equals(ItemKeys.REMOVED)) {
                removedAt = version;
            }
            if (ofLastCommit) {
                highest.add(item.sortKey());
            }
        }
    }

    long version() {
        return summary.version();
    }

    NavigableMap<Integer, Long> raised() {
        return raised;
    }

    /** The version of the last change that removed records; 0 if there is none among the changes. */
    long removedAt() {
        return removedAt;
    }

    boolean countsAgree() {
        return !later && live.size() == summary.live() && highest.size() == summary.highest();
    }

    /** The segments deleted by the last commit that were not among the changes. */
    Set<UUID> unseenDeletions() {
        Set<UUID> unseen = new HashSet<>(summary.deleted());
        unseen.removeAll(deleted);
        return unseen;
    }
}
