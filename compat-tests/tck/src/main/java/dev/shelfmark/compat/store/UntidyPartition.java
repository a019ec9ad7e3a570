package dev.shelfmark.compat.store;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.store.TestPartition.Snapshot;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.Generations;
import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.PartitionCommit;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StateChange;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.CatalogueListing.Kept;
import dev.shelfmark.store.admin.Excerpt;
import dev.shelfmark.store.admin.Pages;
import dev.shelfmark.store.admin.RecordedChange;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Writes a random partition to a store, and keeps a plain list of the same rows with which to compare the store's
 * answers. The same seed always gives the same partition.
 *
 * <p>The partition is untidy on purpose. Similar segments come in runs, so that a filter empties whole pages. Segments
 * share their start offsets, and one of them is so long that a search has to begin far before its matches. Offsets,
 * versions and sums of sizes do not fit into 32 bits.
 */
public final class UntidyPartition {

    /** Where the log begins, how many offsets a segment has at most, and how many in six repeat a start offset. */
    private record Scale(long first, long length, int repeats) {}

    /** Long segments, a log that crosses 2^31, one whose offsets gain a digit, and offsets that no double can hold. */
    private static final List<Scale> SCALES = List.of(
            new Scale(0, 9_000_000_000L, 1),
            new Scale((1L << 31) - 50, 10, 4),
            new Scale(1_000_000_000_000L - 150, 10, 1),
            new Scale((1L << 62) + 1, 10, 3));

    private static final int SEGMENTS = 70;
    private static final int LAST_COMMIT = 8;
    private static final int QUESTIONS = 20;
    private static final long NOW_MS = 1_800_000_000_000L;

    private final Random random;
    private final TestPartition partition;
    private final Map<UUID, SegmentRecord> rows = new LinkedHashMap<>();
    private final List<PartitionCommit> commits = new ArrayList<>();
    private PartitionSummary summary = PartitionSummary.NEW;

    private UntidyPartition(CatalogueStore store, String clusterId, int seed) {
        random = new Random(seed * 0x9E37_79B9_7F4A_7C15L);
        partition = new TestPartition(store, new PartitionKey(clusterId, randomId(), seed));
        long version = seed % 2 == 0 ? (1L << 32) - 40 : Generations.firstVersion(NOW_MS / 1_000) + 1;
        apply(new PartitionCommit(0, summary.with(version, new TreeMap<>()), List.of(), List.of()));
        List<SegmentRecord> log = log(SCALES.get(seed % SCALES.size()));
        write(log.subList(LAST_COMMIT, log.size()), 1);
        write(
                some(15, rows(row -> row.state().live())).stream()
                        .map(row -> Segments.in(SegmentState.ofCode(row.state().code() + 1), row))
                        .toList(),
                1);
        // A store may have to check each read against the last commit, so that one has segments from all over the log.
        write(log.subList(0, LAST_COMMIT), LAST_COMMIT);
    }

    /** Writes partitions with the seeds from 0 to {@code count - 1}. Four of them have every scale of offsets. */
    public static List<UntidyPartition> write(CatalogueStore store, String clusterId, int count) {
        return IntStream.range(0, count)
                .mapToObj(seed -> new UntidyPartition(store, clusterId, seed))
                .toList();
    }

    private List<SegmentRecord> log(Scale scale) {
        List<SegmentRecord> log = new ArrayList<>();
        int longOne = random.nextInt(SEGMENTS / 3);
        long start = scale.first();
        while (log.size() < SEGMENTS) {
            SegmentState state = random.nextBoolean() ? COPY_SEGMENT_FINISHED : any(List.of(SegmentState.values()));
            boolean txnIndexEmpty = random.nextInt(3) == 0;
            for (int run = 1 + random.nextInt(8); run > 0; run--) {
                long end = start + random.nextLong(scale.length());
                log.add(segment(start, log.size() == longOne ? start + 12 * scale.length() : end)
                        .state(state)
                        .txnIndexEmpty(txnIndexEmpty)
                        .build());
                start = random.nextInt(6) < scale.repeats() ? start : end + 1 + random.nextInt(4) / 3;
            }
        }
        // Stores must not rely on the order in which the rows arrive.
        Collections.shuffle(log, random);
        return log;
    }

    private SegmentRecord.Builder segment(long start, long end) {
        int epoch = random.nextInt(200);
        LeaderEpochs epochs = random.nextInt(4) == 0
                ? LeaderEpochs.of(new int[] {epoch, epoch + 1}, new long[] {start, end})
                : LeaderEpochs.of(epoch, start);
        return SegmentRecord.builder(randomId(), start, end, epochs)
                .sizeInBytes(Integer.MAX_VALUE - random.nextInt(1_000))
                .maxTimestampMs(random.nextInt(5) == 0 ? -1 : NOW_MS + random.nextInt(50))
                .eventTimestampMs(NOW_MS + random.nextInt(50))
                .brokerId(random.nextInt(9));
    }

    private void write(List<SegmentRecord> changes, int leastPerCommit) {
        for (int from = 0; from < changes.size(); ) {
            int size = Math.min(
                    leastPerCommit + random.nextInt(16), partition.store().maxSegmentsPerCommit());
            int to = Math.min(changes.size(), from + size);
            SegmentRecord last = changes.get(to - 1);
            int epoch = last.leaderEpochs().lastEpoch();
            boolean raises = last.endOffset() > summary.highestOffsets().getOrDefault(epoch, -1L);
            apply(partition.next(
                    raises ? Map.of(epoch, last.endOffset()) : Map.of(),
                    changes.subList(from, to).toArray(SegmentRecord[]::new)));
            from = to;
        }
    }

    private void apply(PartitionCommit commit) {
        partition.apply(commit);
        commits.add(commit);
        commit.segments().forEach(row -> rows.put(row.segmentId(), row));
        summary = commit.summary().after(summary);
    }

    PartitionKey key() {
        return partition.key();
    }

    PartitionSummary summary() {
        return summary;
    }

    /** Returns the rows that meet a condition, by start offset and id. */
    List<SegmentRecord> rows(Predicate<SegmentRecord> condition) {
        return rows.values().stream()
                .filter(condition)
                .sorted(ReadingContract.BY_POSITION)
                .toList();
    }

    List<SegmentRecord> rows(Kept kept) {
        return rows(row -> row.state().live() == (kept == Kept.LIVE));
    }

    /** Returns an offset at the edge of a segment, or just outside it. */
    long anyOffset() {
        SegmentRecord row = anyRow();
        return Math.max(
                0, any(List.of(row.startOffset() - 1, row.startOffset(), row.endOffset(), row.endOffset() + 1)));
    }

    SegmentRecord anyRow() {
        return any(List.copyOf(rows.values()));
    }

    Selection.Overlapping anyRange() {
        long one = anyOffset();
        long other = random.nextBoolean() ? one + random.nextInt(20) : anyOffset();
        return new Selection.Overlapping(Math.min(one, other), Math.max(one, other));
    }

    List<SegmentRecord> rowsIn(Selection.Overlapping range) {
        return rows(row ->
                row.finished() && row.startOffset() <= range.lastOffset() && range.firstOffset() <= row.endOffset());
    }

    /**
     * Asserts that every kind of selection returns what a filter over the plain list does.
     *
     * @param readers is asked for a store before each read
     */
    public void assertSelections(Supplier<CatalogueStore> readers) {
        Function<Selection, Snapshot> reader =
                selection -> partition.through(readers.get()).read(selection);
        assertSelects(reader, new Selection.SummaryOnly(), List.of());
        assertSelects(reader, new Selection.All(), rows(Kept.LIVE));
        for (int i = 0; i < QUESTIONS; i++) {
            long offset = anyOffset();
            Predicate<SegmentRecord> holds = row -> row.startOffset() <= offset && offset <= row.endOffset();
            assertSelects(
                    reader,
                    new Selection.Holding(offset),
                    rows(holds.and(row -> row.state().live())));
            assertSelects(reader, new Selection.Holding(offset, true), rows(holds.and(SegmentRecord::finished)));
            Selection.Overlapping range = anyRange();
            assertSelects(reader, range, rowsIn(range));
            assertPageWithTxnIndex(reader, offset, null);
            assertPageWithTxnIndex(reader, anyOffset(), anyRow());
        }
        for (PartitionCommit commit : some(4, commits)) {
            assertChangesSince(reader, commit.summary().version() - random.nextInt(2));
            List<SegmentRecord> wanted = some(commit.segments().size(), List.copyOf(rows.values()));
            assertSelects(
                    reader,
                    new Selection.ById(
                            wanted.stream().map(SegmentRecord::segmentId).collect(Collectors.toSet())),
                    wanted);
        }
    }

    private List<SegmentRecord> assertSelects(
            Function<Selection, Snapshot> reader, Selection selection, List<SegmentRecord> expected) {
        Snapshot read = reader.apply(selection);
        assertThat(read.segments()).as("%s of %s", selection, this).containsExactlyInAnyOrderElementsOf(expected);
        assertThat(read.summary()).as("%s of %s", selection, this).isEqualTo(summary);
        return read.segments();
    }

    private void assertPageWithTxnIndex(
            Function<Selection, Snapshot> reader, long offset, @Nullable SegmentRecord after) {
        List<SegmentRecord> matches = rows(row -> row.finished()
                && !row.txnIndexEmpty()
                && row.endOffset() >= offset
                && (after == null || ReadingContract.BY_POSITION.compare(row, after) > 0));
        int limit = any(limitsFor(matches.size()));
        Selection page = new Selection.WithTxnIndex(
                offset, limit, after == null ? null : new Selection.Position(after.startOffset(), after.segmentId()));
        assertThat(assertSelects(reader, page, matches.stream().limit(limit).toList()))
                .isSortedAccordingTo(ReadingContract.BY_POSITION);
    }

    private void assertChangesSince(Function<Selection, Snapshot> reader, long version) {
        Snapshot read = reader.apply(new Selection.ChangedSince(version));
        assertThat(read.segments())
                .as("changes of %s since %d", this, version)
                .containsExactlyInAnyOrderElementsOf(rows(row -> row.version() > version));
        PartitionSummary known = commits.stream()
                .map(PartitionCommit::summary)
                .filter(next -> next.version() <= version)
                .reduce(PartitionSummary.NEW, (before, next) -> next.after(before));
        assertThat(read.summary().after(known)).isEqualTo(summary);
    }

    /** Asserts that the segments and the history are listed completely, wherever the pages end. */
    public void assertListings(CatalogueListing listing) {
        List<SegmentRecord> live = rows(Kept.LIVE);
        for (int limit : limitsFor(live.size())) {
            assertThat(StoreContract.segments(listing, key(), Kept.LIVE, limit))
                    .as("%s in pages of %d", this, limit)
                    .isEqualTo(live);
        }
        List<SegmentRecord> deleted = rows(Kept.DELETED);
        for (int limit : limitsFor(deleted.size())) {
            assertThat(Pages.of(after -> listing.segments(key(), Kept.DELETED, after, limit)))
                    .as("%s in pages of %d", this, limit)
                    .containsExactlyInAnyOrderElementsOf(deleted);
        }
        List<StateChange> history =
                commits.stream().flatMap(commit -> commit.changes().stream()).toList();
        for (int limit : List.of(3 + random.nextInt(9), history.size())) {
            assertThat(StoreContract.history(listing, key(), limit))
                    .as("%s in pages of %d", this, limit)
                    .isEqualTo(history);
        }
        long version = any(history).version();
        String position = listing.historyPosition(version);
        assertThat(Pages.of(after -> listing.history(key(), after == null ? position : after, 16)))
                .map(RecordedChange::change)
                .filteredOn(change -> change.version() > version)
                .isEqualTo(history.stream()
                        .filter(change -> change.version() > version)
                        .toList());
    }

    /** Asserts that excerpts have what {@link Excerpt} promises for both ends, unless the store declines them. */
    public void assertExcerpts(CatalogueListing listing) {
        for (int i = 0; i < QUESTIONS / 2; i++) {
            // Requests near the two ends leave a middle to omit.
            List<SegmentRecord> all = rows(row -> true);
            Excerpt.Request request = new Excerpt.Request(
                    key(),
                    any(all.subList(0, SEGMENTS / 3)).startOffset() - random.nextInt(2),
                    any(all.subList(SEGMENTS * 2 / 3, all.size())).startOffset() + random.nextInt(2));
            listing.excerpts(List.of(request)).get(0).ifPresent(excerpt -> assertExcerpt(request, excerpt));
        }
    }

    private void assertExcerpt(Excerpt.Request request, Excerpt excerpt) {
        Predicate<SegmentRecord> isOmitted = row -> excerpt.omits(row.startOffset(), row.startOffset());
        assertThat(excerpt.summary()).isEqualTo(summary);
        assertThat(excerpt.segments())
                .as("%s", request)
                .doesNotHaveDuplicates()
                .isSubsetOf(rows.values())
                .containsAll(rows(isOmitted.negate().and(row -> row.state().live())))
                .containsAll(rows(row -> row.version() > summary.version() - Excerpt.MARGIN));

        // Only what lies beyond both margins may be omitted, or shares its start offset with such a segment.
        List<SegmentRecord> middle =
                rows(row -> row.finished() && request.upTo() < row.startOffset() && row.startOffset() < request.from());
        if (middle.size() > Excerpt.MARGIN) {
            long afterFirstMargin = middle.get(Excerpt.MARGIN).startOffset();
            long beforeLastMargin =
                    middle.get(middle.size() - 1 - Excerpt.MARGIN).startOffset();
            middle = middle.stream()
                    .filter(row -> afterFirstMargin <= row.startOffset() && row.startOffset() <= beforeLastMargin)
                    .toList();
        }
        assertThat(rows(isOmitted.and(SegmentRecord::finished)))
                .as("%s", request)
                .isSubsetOf(middle);
    }

    /** Returns tiny limits, and those with which a page ends just before, at and just after the last row. */
    private static List<Integer> limitsFor(int count) {
        return IntStream.of(1, 2, count - 1, count, count + 1)
                .filter(limit -> limit > 0)
                .distinct()
                .boxed()
                .toList();
    }

    private UUID randomId() {
        return new UUID(random.nextLong(), random.nextLong());
    }

    private <T> T any(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private <T> List<T> some(int count, List<T> choices) {
        List<T> shuffled = new ArrayList<>(choices);
        Collections.shuffle(shuffled, random);
        return shuffled.subList(0, count);
    }

    @Override
    public String toString() {
        return "seed " + key().partition();
    }
}
