package dev.shelfmark.dynamodb.partition;

import dev.shelfmark.dynamodb.connection.Call;
import dev.shelfmark.dynamodb.connection.DynamoDbTable;
import dev.shelfmark.dynamodb.items.HighestItem;
import dev.shelfmark.dynamodb.items.Item;
import dev.shelfmark.dynamodb.items.ItemKeys;
import dev.shelfmark.dynamodb.items.ItemKeys.Index;
import dev.shelfmark.dynamodb.items.Query;
import dev.shelfmark.dynamodb.items.SegmentItem;
import dev.shelfmark.dynamodb.items.SummaryItem;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StoreException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Reads a consistent snapshot of a partition, although DynamoDB returns its items one after another.
 *
 * <p>While a transaction is being applied, its items become visible one by one, so a reader may see the new summary
 * with an old segment, or the reverse. We therefore accept a read only when {@link CommitVisibility} shows all of the
 * last commit, and nothing of a later one. Only the last commit needs this check, because each commit is based on a
 * read that was checked in the same way, or on the acknowledgement of the previous commit.
 *
 * <ul>
 *   <li>A read of all segments, or of the changes since a version, streams the segments to the caller. It then reads
 *       the index {@code changes} repeatedly, until it finds the latest commit fully visible. No change is missed,
 *       because a change always moves a segment to a higher version in that index, and we read in ascending order.
 *       However, we cannot take back a segment that the caller has received, so the read fails if an import removes
 *       such a segment.
 *   <li>A read of a few segments, such as a lookup, simply starts again if the partition has changed in the meantime.
 * </ul>
 */
public final class PartitionReader {

    /**
     * A transaction is applied within milliseconds. If one is still incomplete after this many reads, either it is
     * stuck, or the table was restored from a backup that contains only part of it.
     */
    private static final int MAX_READS = 12;

    private final DynamoDbTable table;
    private final PartitionKey key;
    private final String partition;
    private final FullyVisibleVersions known;
    private final Deadline deadline;

    /** The versions of the last summary that was read, and of the newest highest offsets, for an error. */
    private long summaryVersion;

    private long highestVersion;

    public PartitionReader(DynamoDbTable table, FullyVisibleVersions known, PartitionKey key, Deadline deadline) {
        this.table = table;
        this.known = known;
        this.key = key;
        this.partition = ItemKeys.partition(key);
        this.deadline = deadline;
    }

    /** Passes the selected segments to the consumer, and returns the partition's summary. */
    public PartitionSummary read(Selection selection, Consumer<SegmentRecord> segments) {
        if (selection instanceof Selection.ChangedSince changed) {
            return readChangedSince(changed.version(), segments);
        } else if (selection instanceof Selection.All) {
            return readAll(segments);
        } else if (selection instanceof Selection.SummaryOnly) {
            return readSummaryOnly();
        } else if (selection instanceof Selection.ById byId && byId.segmentIds().isEmpty()) {
            return fullyVisibleSummary();
        } else if (selection instanceof Selection.ById byId) {
            return readSelection(selection, unused -> byId(byId.segmentIds()), segments);
        } else if (selection instanceof Selection.Holding holding) {
            return readSelection(selection, summary -> holding(summary, holding), segments);
        } else if (selection instanceof Selection.Overlapping range) {
            return readSelection(
                    selection,
                    summary -> overlapping(summary, Index.FINISHED, range.firstOffset(), range.lastOffset()),
                    segments);
        } else if (selection instanceof Selection.WithTxnIndex page) {
            return readSelection(selection, summary -> withTxnIndex(summary, page), segments);
        }
        throw new IllegalArgumentException("unknown selection " + selection);
    }

    private PartitionSummary readChangedSince(long version, Consumer<SegmentRecord> segments) {
        SummaryItem summary = readSummary();
        if (summary.version() <= version) {
            return summary.summary();
        }
        long since = Math.min(version, summary.from());
        Set<UUID> staleSegments = new HashSet<>();
        Consumer<SegmentRecord> noted = trackingDeleted(summary.deleted(), staleSegments, segments);
        Consumer<SegmentRecord> newer = segment -> {
            if (segment.version() > version) {
                noted.accept(segment);
            }
        };
        PartitionSummary changed = followChanges(summary, since, new HighestOffsets(), newer, staleSegments);
        if (changed.storedOffsets().isEmpty()) {
            return changed;
        }
        // An item that has not changed may hold a higher offset for one of these epochs, so we need all items.
        SummaryAndHighest all = readSummaryAndHighest();
        return all.fullyVisible() && all.summary().version() == changed.version()
                ? all.toSummary()
                : followChanges(summary, since, all.highest(), newer, staleSegments);
    }

    private PartitionSummary readAll(Consumer<SegmentRecord> segments) {
        SummaryAndHighest start = readSummaryAndHighest();
        if (start.summary().version() == 0) {
            // Return any highest offsets even without a summary, so that the caller can tell a lost summary from a new
            // partition.
            return start.toSummary();
        }
        Set<UUID> staleSegments = new HashSet<>();
        Consumer<SegmentRecord> noted = trackingDeleted(start.summary().deleted(), staleSegments, segments);
        Query live = new Query(partition).index(Index.LIVE);
        call("read.all").query(live, item -> noted.accept(SegmentItem.parse(item)));
        return followChanges(start.summary(), start.summary().from(), start.highest(), noted, staleSegments);
    }

    private PartitionSummary readSummaryOnly() {
        for (int reads = 0; reads < MAX_READS; reads++) {
            pauseBeforeNext(reads);
            SummaryAndHighest seen = readSummaryAndHighest();
            if (seen.fullyVisible()) {
                return seen.toSummary();
            }
        }
        throw stillBeingApplied();
    }

    /**
     * Reads a summary whose commit is fully visible. A later commit proves that the earlier one is complete, so the
     * read succeeds even if the partition is written to continuously.
     */
    private PartitionSummary fullyVisibleSummary() {
        SummaryAndHighest seen = readSummaryAndHighest();
        if (seen.summary().version() == 0) {
            return seen.toSummary();
        }
        for (int reads = 1; reads <= MAX_READS; reads++) {
            CommitVisibility changes =
                    readChanges(seen.summary(), seen.summary().from(), unused -> {});
            if (isFullyVisible(changes)) {
                seen.highest().addAll(changes.highest());
                return seen.toSummary();
            }
            pauseBeforeNext(reads);
            SummaryAndHighest next = readSummaryAndHighest();
            if (seen.fullyVisible() && next.summary().version() > seen.summary().version()) {
                return seen.toSummary();
            }
            seen = next;
        }
        throw stillBeingApplied();
    }

    /**
     * Returns a consumer that passes each segment on, and also adds the segment's id to {@code staleSegments} if the id
     * is in {@code deleted}, the set of segments that the last commit deleted.
     */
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
     * Passes changes to the consumer until it has a consistent snapshot of the partition, and returns that snapshot's
     * summary.
     *
     * @param staleSegments the segments that the consumer has received, and that the commit in {@code start} deleted
     */
    private PartitionSummary followChanges(
            SummaryItem start,
            long since,
            HighestOffsets highest,
            Consumer<SegmentRecord> segments,
            Set<UUID> staleSegments) {
        SummaryItem summary = start;
        for (int reads = 0; reads < MAX_READS; reads++) {
            if (reads > 0) {
                pauseBeforeNext(reads);
                summary = readSummary();
            }
            CommitVisibility changes = readChanges(summary, since, segments);
            highest.addAll(changes.highest());
            if (isFullyVisible(changes)) {
                Set<UUID> gone = changes.unseenDeletions();
                boolean ofStart = changes.version() == start.version();
                if (changes.removedAt() > start.version()
                        || (ofStart ? gone.stream().anyMatch(staleSegments::contains) : !gone.isEmpty())) {
                    throw removedMeanwhile();
                }
                return summary.toSummary(highest.byEpoch());
            }
        }
        throw stillBeingApplied();
    }

    /** Reads the summary and a few segments, and starts again if the partition changed between the reads. */
    private PartitionSummary readSelection(
            Selection selection, Function<SummaryItem, List<Item>> select, Consumer<SegmentRecord> segments) {
        for (int reads = 0; reads < MAX_READS; reads++) {
            pauseBeforeNext(reads);
            SummaryAndHighest start = readSummaryAndHighest();
            if (start.summary().version() == 0) {
                return start.toSummary();
            }
            List<SegmentRecord> selected = select.apply(start.summary()).stream()
                    .map(SegmentItem::parse)
                    .toList();
            List<SegmentRecord> committed = new ArrayList<>();
            CommitVisibility changes =
                    readChanges(start.summary(), start.summary().from(), committed::add);
            if (isFullyVisible(changes) && reflects(selection, selected, committed, changes.unseenDeletions())) {
                start.highest().addAll(changes.highest());
                selected.forEach(segments);
                return start.toSummary();
            }
        }
        throw stillBeingApplied();
    }

    /**
     * Whether the selected segments reflect all of the last commit. We read them before we checked that the commit is
     * fully visible, so part of the commit may have become visible only after that read.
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

    private List<Item> holding(SummaryItem summary, Selection.Holding selection) {
        Index index = selection.finishedOnly() ? Index.FINISHED : Index.LIVE;
        return overlapping(summary, index, selection.offset(), selection.offset());
    }

    private List<Item> overlapping(SummaryItem summary, Index index, long firstOffset, long lastOffset) {
        if (lastOffset < 0) {
            return List.of();
        }
        String first =
                ItemKeys.before(Math.max(0, firstOffset) - summary.summary().maxOffsetSpan());
        Query query = new Query(partition)
                .index(index)
                .where("#" + index.sortKey + " BETWEEN ? AND ?", first, ItemKeys.after(lastOffset))
                .filter("#endOffset >= ?", firstOffset);
        return call("read.holding").list(query);
    }

    private List<Item> withTxnIndex(SummaryItem summary, Selection.WithTxnIndex page) {
        String first = ItemKeys.before(page.offset() - summary.summary().maxOffsetSpan());
        String after = page.after() == null
                ? first
                : ItemKeys.position(page.after().startOffset(), page.after().segmentId());
        Query query = new Query(partition)
                .index(Index.TXN)
                .where("#txnPosition > ?", first.compareTo(after) > 0 ? first : after)
                .filter("#endOffset >= ?", page.offset());
        return call("read.txn-index").first(page.limit(), query);
    }

    private SummaryItem readSummary() {
        return call("read.summary")
                .get(partition, ItemKeys.SUMMARY)
                .map(item -> known.withoutVisibleExtent(key, SummaryItem.parse(item)))
                .orElse(SummaryItem.NEW);
    }

    /**
     * A summary and all highest offsets. Although they come from one query, they may belong to different versions.
     *
     * @param summary the summary; {@link SummaryItem#NEW} if there is none
     * @param highest the highest offsets, to which later queries may add
     * @param fullyVisible whether the highest offsets are those at the summary's version
     */
    private record SummaryAndHighest(SummaryItem summary, HighestOffsets highest, boolean fullyVisible) {
        PartitionSummary toSummary() {
            return summary.toSummary(highest.byEpoch());
        }
    }

    private SummaryAndHighest readSummaryAndHighest() {
        SummaryItem summary = SummaryItem.NEW;
        HighestOffsets highest = new HighestOffsets();
        int ofLastCommit = 0;
        boolean later = false;
        // The summary sorts first.
        for (Item item : call("read.summary").list(new Query(partition).where("sk < ?", ItemKeys.SEGMENT_PREFIX))) {
            if (HighestItem.is(item)) {
                long version = item.number(ItemKeys.VERSION);
                later |= version > summary.version();
                highestVersion = Math.max(highestVersion, version);
                if (version > summary.from()) {
                    ofLastCommit++;
                }
                highest.add(item);
            } else if (item.sortKey().equals(ItemKeys.SUMMARY)) {
                summary = known.withoutVisibleExtent(key, SummaryItem.parse(item));
            }
        }
        summaryVersion = summary.version();
        return new SummaryAndHighest(summary, highest, !later && ofLastCommit == summary.highest());
    }

    private CommitVisibility readChanges(SummaryItem summary, long since, Consumer<SegmentRecord> segments) {
        CommitVisibility changes = new CommitVisibility(summary, segments);
        Query query = new Query(partition).index(Index.CHANGES).where("#version > ?", since);
        call("read.changes").query(query, changes::add);
        return changes;
    }

    /**
     * Whether all of the last commit is visible. If one of its deletions is missing from the index, we look the segment
     * up by id. A missing item has been purged or removed by an import, whereas an existing item means that the
     * deletion is not visible yet.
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
                        + ": the last commit is only partly visible. Either it is still being applied, or the table was restored to a moment in the middle of that commit. If this error persists, see docs/guides/dynamodb.md#restore-the-table",
                summaryVersion,
                Math.max(summaryVersion, highestVersion));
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
