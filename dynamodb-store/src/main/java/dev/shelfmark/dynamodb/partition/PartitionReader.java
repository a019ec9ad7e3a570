package dev.shelfmark.dynamodb.partition;

import dev.shelfmark.dynamodb.connection.Call;
import dev.shelfmark.dynamodb.connection.DynamoDbTable;
import dev.shelfmark.dynamodb.items.HeadItem;
import dev.shelfmark.dynamodb.items.HighestItem;
import dev.shelfmark.dynamodb.items.Item;
import dev.shelfmark.dynamodb.items.ItemKeys;
import dev.shelfmark.dynamodb.items.ItemKeys.Index;
import dev.shelfmark.dynamodb.items.Query;
import dev.shelfmark.dynamodb.items.SegmentItem;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.PartitionHead;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StoreException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Reads a partition as it was at one version, although its items are read one after another.
 *
 * <p>DynamoDB shows a transaction's items one by one while it is being applied: a reader may see the new summary and an
 * old segment, or the reverse. So a read counts only after {@link CommitVisibility} has shown that all of the last
 * commit is visible, and nothing of a later one. Earlier commits are always fully visible. Each commit is decided on a
 * read that was checked in this way, or on the acknowledgement of the previous commit, so only the last one can still
 * be in progress.
 *
 * <ul>
 *   <li>A read of all segments, or of the changes since a version, passes on what it finds, and then follows the
 *       changes until one version is fully visible. A segment only moves up in the index of changes, which is read
 *       upwards, so none is missed. If a record was passed on and then removed, it cannot be taken back, and the read
 *       fails.
 *   <li>A small selection is read again if anything changed meanwhile.
 * </ul>
 */
public final class PartitionReader {

    /**
     * A transaction is applied within milliseconds. If one is still incomplete after this many reads, it is stuck, or a
     * backup contains only part of it.
     */
    private static final int MAX_READS = 12;

    private final DynamoDbTable table;
    private final PartitionKey key;
    private final String partition;
    private final FullyVisibleVersions known;
    private final Deadline deadline;

    public PartitionReader(DynamoDbTable table, FullyVisibleVersions known, PartitionKey key, Deadline deadline) {
        this.table = table;
        this.known = known;
        this.key = key;
        this.partition = ItemKeys.partition(key);
        this.deadline = deadline;
    }

    /** Passes on the selected segments, and returns the partition's summary. */
    public PartitionHead read(Selection selection, Consumer<SegmentRecord> segments) {
        if (selection instanceof Selection.ChangedSince changed) {
            return readChangedSince(changed.version(), segments);
        } else if (selection instanceof Selection.All) {
            return readAll(segments);
        } else if (selection instanceof Selection.HeadOnly) {
            return readHeadOnly();
        } else if (selection instanceof Selection.ById byId && byId.segmentIds().isEmpty()) {
            return fullyVisibleHead();
        } else if (selection instanceof Selection.ById byId) {
            return readSelection(selection, unused -> byId(byId.segmentIds()), segments);
        } else if (selection instanceof Selection.Holding holding) {
            return readSelection(selection, head -> holding(head, holding), segments);
        } else if (selection instanceof Selection.Overlapping range) {
            return readSelection(
                    selection,
                    head -> overlapping(head, Index.FINISHED, range.firstOffset(), range.lastOffset()),
                    segments);
        } else if (selection instanceof Selection.WithTxnIndex page) {
            return readSelection(selection, head -> withTxnIndex(head, page), segments);
        }
        throw new IllegalArgumentException("unknown selection " + selection);
    }

    private PartitionHead readChangedSince(long version, Consumer<SegmentRecord> segments) {
        HeadItem head = readHead();
        if (head.version() <= version) {
            return head.head();
        }
        long since = Math.min(version, head.from());
        Set<UUID> staleSegments = new HashSet<>();
        Consumer<SegmentRecord> noted = trackingDeleted(head.deleted(), staleSegments, segments);
        return followChanges(
                head,
                since,
                new TreeMap<>(),
                segment -> {
                    if (segment.version() > version) {
                        noted.accept(segment);
                    }
                },
                staleSegments);
    }

    private PartitionHead readAll(Consumer<SegmentRecord> segments) {
        HeadAndHighest start = readHeadAndHighest();
        if (start.head().version() == 0) {
            // Highest offsets that have outlived their summary tell the caller that the partition is not new.
            return start.head().toHead(start.highest());
        }
        Set<UUID> staleSegments = new HashSet<>();
        Consumer<SegmentRecord> noted = trackingDeleted(start.head().deleted(), staleSegments, segments);
        Query live = new Query(partition).index(Index.LIVE);
        call("read.all").query(live, item -> noted.accept(SegmentItem.parse(item)));
        return followChanges(start.head(), start.head().from(), start.highest(), noted, staleSegments);
    }

    private PartitionHead readHeadOnly() {
        for (int reads = 0; reads < MAX_READS; reads++) {
            pauseBeforeNext(reads);
            HeadAndHighest seen = readHeadAndHighest();
            if (seen.fullyVisible()) {
                return seen.head().toHead(seen.highest());
            }
        }
        throw stillBeingApplied();
    }

    /**
     * Reads a summary whose commit is fully visible. A later commit proves that too, so the read also succeeds on a
     * partition that commits without a pause.
     */
    private PartitionHead fullyVisibleHead() {
        HeadAndHighest seen = readHeadAndHighest();
        if (seen.head().version() == 0) {
            return seen.head().toHead(seen.highest());
        }
        for (int reads = 1; reads <= MAX_READS; reads++) {
            CommitVisibility changes = readChanges(seen.head(), seen.head().from(), unused -> {});
            if (isFullyVisible(changes)) {
                NavigableMap<Integer, Long> highest = seen.highest();
                changes.raised().forEach((epoch, offset) -> highest.merge(epoch, offset, HighestItem::afterChange));
                return seen.head().toHead(highest);
            }
            pauseBeforeNext(reads);
            HeadAndHighest next = readHeadAndHighest();
            if (seen.fullyVisible() && next.head().version() > seen.head().version()) {
                return seen.head().toHead(seen.highest());
            }
            seen = next;
        }
        throw stillBeingApplied();
    }

    /** Passes segments on, and notes in {@code staleSegments} those whose deletion by the summary's commit was not visible yet. */
    private static Consumer<SegmentRecord> trackingDeleted(
            Set<UUID> deleted, Set<UUID> staleSegments, Consumer<SegmentRecord> segments) {
        return segment -> {
            if (deleted.contains(segment.segmentId())) {
                staleSegments.add(segment.segmentId());
            }
            segments.accept(segment);
        };
    }

    /**
     * Passes on changes until they show the partition at one version.
     *
     * @param staleSegments the segments that were passed on although the commit of {@code start} deleted them
     */
    private PartitionHead followChanges(
            HeadItem start,
            long since,
            NavigableMap<Integer, Long> highest,
            Consumer<SegmentRecord> segments,
            Set<UUID> staleSegments) {
        HeadItem head = start;
        for (int reads = 0; reads < MAX_READS; reads++) {
            if (reads > 0) {
                pauseBeforeNext(reads);
                head = readHead();
            }
            CommitVisibility changes = readChanges(head, since, segments);
            changes.raised().forEach((epoch, offset) -> highest.merge(epoch, offset, HighestItem::afterChange));
            if (isFullyVisible(changes)) {
                Set<UUID> gone = changes.unseenDeletions();
                boolean ofStart = changes.version() == start.version();
                if (changes.removedAt() > start.version()
                        || (ofStart ? gone.stream().anyMatch(staleSegments::contains) : !gone.isEmpty())) {
                    throw removedMeanwhile();
                }
                return head.toHead(highest);
            }
        }
        throw stillBeingApplied();
    }

    /** Reads the summary and a small selection again until nothing changed in between. */
    private PartitionHead readSelection(
            Selection selection, Function<HeadItem, List<Item>> select, Consumer<SegmentRecord> segments) {
        for (int reads = 0; reads < MAX_READS; reads++) {
            pauseBeforeNext(reads);
            HeadAndHighest start = readHeadAndHighest();
            if (start.head().version() == 0) {
                return start.head().toHead(start.highest());
            }
            List<SegmentRecord> selected =
                    select.apply(start.head()).stream().map(SegmentItem::parse).toList();
            List<SegmentRecord> committed = new ArrayList<>();
            CommitVisibility changes = readChanges(start.head(), start.head().from(), committed::add);
            if (isFullyVisible(changes) && reflects(selection, selected, committed, changes.unseenDeletions())) {
                changes.raised()
                        .forEach((epoch, offset) -> start.highest().merge(epoch, offset, HighestItem::afterChange));
                selected.forEach(segments);
                return start.head().toHead(start.highest());
            }
        }
        throw stillBeingApplied();
    }

    /**
     * Whether a selection shows what the last commit wrote and removed. The selection was read before the commit was
     * found to be fully visible, so part of the commit may have appeared in between.
     */
    private static boolean reflects(
            Selection selection, List<SegmentRecord> selected, List<SegmentRecord> committed, Set<UUID> removed) {
        Map<UUID, Long> versions = new HashMap<>();
        selected.forEach(segment -> versions.put(segment.segmentId(), segment.version()));
        for (SegmentRecord segment : committed) {
            Long version = versions.get(segment.segmentId());
            if (version == null ? isSelected(segment, selection, selected) : version != segment.version()) {
                return false;
            }
        }
        return Collections.disjoint(removed, versions.keySet());
    }

    private static boolean isSelected(SegmentRecord segment, Selection selection, List<SegmentRecord> selected) {
        if (selection instanceof Selection.Holding holding) {
            return segment.holds(holding.offset())
                    && (holding.finishedOnly()
                            ? segment.finished()
                            : segment.state().live());
        } else if (selection instanceof Selection.Overlapping range) {
            return range.selects(segment);
        } else if (selection instanceof Selection.WithTxnIndex page) {
            boolean inPage = (page.after() == null || position(segment).compareTo(page.after()) > 0)
                    && (selected.size() < page.limit()
                            || position(segment).compareTo(position(selected.get(selected.size() - 1))) < 0);
            return inPage && segment.finished() && !segment.txnIndexEmpty() && segment.endOffset() >= page.offset();
        }
        return ((Selection.ById) selection).segmentIds().contains(segment.segmentId());
    }

    private static Selection.Position position(SegmentRecord segment) {
        return new Selection.Position(segment.startOffset(), segment.segmentId());
    }

    private List<Item> byId(Set<UUID> ids) {
        return call("read.ids")
                .batch(ids.stream()
                        .map(id -> ItemKeys.of(partition, ItemKeys.segment(id)))
                        .toList());
    }

    private List<Item> holding(HeadItem head, Selection.Holding selection) {
        Index index = selection.finishedOnly() ? Index.FINISHED : Index.LIVE;
        return overlapping(head, index, selection.offset(), selection.offset());
    }

    private List<Item> overlapping(HeadItem head, Index index, long firstOffset, long lastOffset) {
        if (lastOffset < 0) {
            return List.of();
        }
        String first = ItemKeys.before(Math.max(0, firstOffset) - head.head().maxOffsetSpan());
        Query query = new Query(partition)
                .index(index)
                .where("#" + index.sortKey + " BETWEEN ? AND ?", first, ItemKeys.after(lastOffset))
                .filter("#endOffset >= ?", firstOffset);
        return call("read.holding").list(query);
    }

    private List<Item> withTxnIndex(HeadItem head, Selection.WithTxnIndex page) {
        String first = ItemKeys.before(page.offset() - head.head().maxOffsetSpan());
        String after = page.after() == null
                ? first
                : ItemKeys.position(page.after().startOffset(), page.after().segmentId());
        Query query = new Query(partition)
                .index(Index.TXN)
                .where("#txnPosition > ?", first.compareTo(after) > 0 ? first : after)
                .filter("#endOffset >= ?", page.offset());
        return call("read.txn-index").first(page.limit(), query);
    }

    private HeadItem readHead() {
        return call("read.head")
                .get(partition, ItemKeys.HEAD)
                .map(item -> known.withoutVisibleExtent(key, HeadItem.parse(item)))
                .orElse(HeadItem.NEW);
    }

    /**
     * A summary and all highest offsets. They were read by one query, which does not mean at one version.
     *
     * @param head the summary; {@link HeadItem#NEW} if there is none
     * @param highest the highest offsets by epoch, in a map that may be changed
     * @param fullyVisible whether the highest offsets are those at the summary's version
     */
    private record HeadAndHighest(HeadItem head, NavigableMap<Integer, Long> highest, boolean fullyVisible) {}

    private HeadAndHighest readHeadAndHighest() {
        HeadItem head = HeadItem.NEW;
        NavigableMap<Integer, Long> highest = new TreeMap<>();
        int ofLastCommit = 0;
        boolean later = false;
        // The summary sorts first.
        for (Item item : call("read.head").list(new Query(partition).where("sk < ?", ItemKeys.SEGMENT_PREFIX))) {
            if (HighestItem.is(item)) {
                long version = item.number(ItemKeys.VERSION);
                later |= version > head.version();
                if (version > head.from()) {
                    ofLastCommit++;
                }
                HighestItem.mergeInto(highest, item);
            } else if (item.sortKey().equals(ItemKeys.HEAD)) {
                head = known.withoutVisibleExtent(key, HeadItem.parse(item));
            }
        }
        return new HeadAndHighest(head, highest, !later && ofLastCommit == head.highest());
    }

    private CommitVisibility readChanges(HeadItem head, long since, Consumer<SegmentRecord> segments) {
        CommitVisibility changes = new CommitVisibility(head, segments);
        Query query = new Query(partition).index(Index.CHANGES).where("#version > ?", since);
        call("read.changes").query(query, changes::add);
        return changes;
    }

    /**
     * Whether all of the last commit is visible. If a deletion is missing among the changes, the segment has either
     * been purged, and does not exist, or its deletion is not visible yet, and it still exists.
     */
    private boolean isFullyVisible(CommitVisibility changes) {
        Set<UUID> unseen = changes.unseenDeletions();
        boolean fullyVisible =
                changes.countsAgree() && (unseen.isEmpty() || byId(unseen).isEmpty());
        if (fullyVisible) {
            known.add(key, changes.version());
        }
        return fullyVisible;
    }

    private void pauseBeforeNext(int reads) {
        if (reads > 0 && !table.pause(deadline, reads)) {
            throw stillBeingApplied();
        }
    }

    private StoreException.Unavailable stillBeingApplied() {
        return new StoreException.PartialCommit(
                "read of " + key + " in DynamoDB table " + table.name()
                        + ": the last commit is only partly visible. Either it is still being applied, or the table was restored to a moment in the middle of that commit. If this error persists, see \"Restoring\" in docs/guides/dynamodb.md");
    }

    private StoreException.Unavailable removedMeanwhile() {
        return new StoreException.Unavailable(
                "read of " + key + " in DynamoDB table " + table.name()
                        + ": records were removed while it was read; read it again",
                null);
    }

    private Call call(String operation) {
        return table.reading(operation, "read of " + key, deadline);
    }
}
