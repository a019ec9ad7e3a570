package dev.shelfmark.audit.internal;

import dev.shelfmark.store.CommitId;
import dev.shelfmark.store.Generations;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.store.admin.RecordedChange;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.LongPredicate;
import java.util.stream.Stream;

/**
 * Reads one partition's history from a cursor up to the version at which the partition was listed, and looks for gaps.
 *
 * <p>Each entry raises the version by one, so a version without an entry is suspicious. However, some commits record
 * nothing: the beginning of a {@linkplain Generations generation}, the removal of the deletion mark, and a correction of
 * the highest offsets or the summary. We therefore accept versions without entries if all of this holds:
 *
 * <ol>
 *   <li>They lead to the first version of a generation, or the entry before them is still there. Entries expire oldest
 *       first, so in the second case nothing has expired.
 *   <li>No segment's row says that it was changed or finished at one of these versions.
 *   <li>The entries explain the partition's number of live segments.
 * </ol>
 *
 * <p>A first import does change rows without entries, so it is recognised by the rows' times instead.
 */
final class PartitionFeed {

    private final CatalogueRows rows;
    private final ListedPartition partition;
    private final Cursor cursor;
    private final Optional<Instant> importedBefore;

    /**
     * @param importedBefore the time of the cluster's last change of state, if a first import may have run since the cursor was made
     */
    PartitionFeed(CatalogueRows rows, ListedPartition partition, Cursor cursor, Optional<Instant> importedBefore) {
        this.rows = rows;
        this.partition = partition;
        this.cursor = cursor;
        this.importedBefore = importedBefore;
    }

    enum Gap {
        MISSING("changes have expired, or were not recorded"),
        WENT_BACK("the database has lost changes that were already read"),
        REMOVED("the catalogue no longer has the partition");

        final String text;

        Gap(String text) {
            this.text = text;
        }
    }

    /**
     * Either changes or a gap.
     *
     * @param next the cursor after the changes, or the one that accepts the gap
     */
    record Step(List<RecordedChange> changes, Cursor next, Optional<Gap> gap) {}

    /** Returns the cursor after a partition's newest change. */
    static Cursor newest(CatalogueRows rows, ListedPartition partition) {
        Cursor start = Cursor.before(partition);
        return entries(rows, partition, partition.version() - 1)
                .findFirst()
                .map(start::after)
                .orElse(start)
                .at(partition);
    }

    /** Returns the entries after a version. Those after the listed version are left to the next poll. */
    private static Stream<RecordedChange> entries(CatalogueRows rows, ListedPartition partition, long after) {
        return LazyStreams.of(rows.historyAfter(partition.key(), after))
                .dropWhile(entry -> version(entry) <= after)
                .takeWhile(entry -> version(entry) <= partition.version());
    }

    private static long version(RecordedChange entry) {
        return entry.change().version();
    }

    /** Reads about {@code limit} changes at most. */
    Step read(int limit) {
        if (partition.version() <= cursor.version()) {
            return cursor.commit().matches(partition.lastCommit())
                    ? new Step(List.of(), cursor, Optional.empty())
                    : wentBack();
        }
        // Begin with the last entry that we have passed, to see whether it is still the same.
        Cursor.Entry last = cursor.lastEntry();
        long after = last.equals(Cursor.Entry.NONE) ? cursor.version() : last.version() - 1;
        List<Cursor.Entry> passed = new ArrayList<>();
        List<RecordedChange> changes = new ArrayList<>();
        entries(rows, partition, after).limit(limit + 1L).forEach(entry -> {
            if (version(entry) <= cursor.version()) {
                passed.add(Cursor.Entry.of(entry));
            } else {
                changes.add(entry);
            }
        });
        if (passed.isEmpty() ? hasLostLastEntry(changes) : !endsWith(passed, last)) {
            return wentBack();
        }
        return follow(changes, !passed.isEmpty(), passed.size() + changes.size() <= limit);
    }

    /** A broker's login can insert a second entry of the same version, so there may be more than one. */
    private static boolean endsWith(List<Cursor.Entry> passed, Cursor.Entry last) {
        return passed.contains(last) && passed.stream().allMatch(entry -> entry.version() == last.version());
    }

    /** The last entry is gone. It has not expired, but was lost, if an older one is still there. */
    private boolean hasLostLastEntry(List<RecordedChange> changes) {
        boolean continues = !changes.isEmpty() && version(changes.get(0)) == cursor.version() + 1;
        return !continues
                && !cursor.lastEntry().equals(Cursor.Entry.NONE)
                && cursor.gapsAcceptedUpTo() <= cursor.version()
                && entries(rows, partition, 0)
                        .findFirst()
                        .filter(oldest -> version(oldest) < cursor.lastEntry().version())
                        .isPresent();
    }

    private Step follow(List<RecordedChange> changes, boolean hasLastEntry, boolean areAll) {
        Cursor next = cursor;
        boolean hasEntryBefore = hasLastEntry;
        for (RecordedChange change : changes) {
            Optional<Cursor> skipped = skip(next, version(change) - 1, hasEntryBefore);
            if (skipped.isEmpty()) {
                return missing();
            }
            next = skipped.get().after(change);
            hasEntryBefore = true;
        }
        if (!areAll) {
            // The remaining entries may expire before the next poll, and nobody has accepted that.
            return new Step(changes, next.acceptingNoGaps(), Optional.empty());
        }
        return skip(next, partition.version(), hasEntryBefore)
                .filter(end -> end.liveSegments() == Cursor.UNKNOWN || end.liveSegments() == partition.liveSegments())
                .map(end -> new Step(changes, end.at(partition), Optional.empty()))
                .orElseGet(this::missing);
    }

    /** Judges the versions without entries from a cursor up to {@code last}. Returns empty if they are a gap. */
    private Optional<Cursor> skip(Cursor from, long last, boolean hasEntryBefore) {
        long after = Math.max(from.version(), from.gapsAcceptedUpTo());
        if (last <= after) {
            return Optional.of(from);
        }
        LongPredicate isSkipped = version -> version > after && version <= last;
        if (importedBefore.isPresent()) {
            // Only an import leaves no stamp, so we need not read all its rows.
            boolean wasImport = partition.stamp() == CommitId.NO_STAMP
                    || !rows.anyChangedSince(
                            partition.key(), after, row -> isSkipped.test(row.version()) && !isImported(row));
            return wasImport ? Optional.of(from.acceptingGapsUpTo(last)) : Optional.empty();
        }
        boolean changedNoSegment = (hasEntryBefore || last == Generations.firstVersionOf(last))
                && !rows.anyChangedSince(
                        partition.key(),
                        after,
                        row -> isSkipped.test(row.version()) || isSkipped.test(row.finishedVersion()));
        return changedNoSegment ? Optional.of(from) : Optional.empty();
    }

    private boolean isImported(SegmentRecord row) {
        return row.eventTimestampMs() <= importedBefore.orElseThrow().toEpochMilli();
    }

    private Step missing() {
        return new Step(List.of(), cursor.acceptingGapsUpTo(partition.version()), Optional.of(Gap.MISSING));
    }

    /** Versions no longer tell which entries are new, so we continue with the first that is younger than our last one. */
    private Step wentBack() {
        Cursor next = entries(rows, partition, 0)
                .filter(entry -> version(entry) > cursor.version()
                        || entry.recordedAt().isAfter(cursor.lastEntry().recordedAt()))
                .findFirst()
                .map(first -> new Cursor(
                        partition.topicName(),
                        new CommitId(version(first) - 1, CommitId.NO_STAMP),
                        Cursor.UNKNOWN,
                        Cursor.Entry.NONE,
                        partition.version()))
                .orElseGet(() -> newest(rows, partition));
        return new Step(List.of(), next, Optional.of(Gap.WENT_BACK));
    }
}
