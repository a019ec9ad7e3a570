package dev.shelfmark.plugin.failover;

import dev.shelfmark.catalogue.BoundedReads;
import dev.shelfmark.catalogue.KnownSegments;
import dev.shelfmark.catalogue.rules.DeletionMark;
import dev.shelfmark.catalogue.rules.PartitionUpdate;
import dev.shelfmark.store.Generations;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StoreException;
import java.time.Clock;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * A write-ahead log: before Kafka learns that offsets are tiered, this class syncs their rows to the journal. If a
 * method throws a {@link StoreException}, Kafka must not be given the answer. Thread-safe.
 */
final class JournalWriter {

    /**
     * How many recent rows we journal when we first see a partition. A new replica needs some, because it may become
     * the leader at once and have to replay them.
     */
    private static final int ROWS_AT_FIRST_SIGHT = 50;

    /**
     * The maximum number of rows in one entry, so that a replica that was offline for a long time does not evict other
     * partitions' entries.
     */
    private static final int MAX_ROWS = 1_000;

    private final Journal journal;
    private final BoundedReads reads;
    private final Function<PartitionKey, Optional<KnownSegments>> inMemory;
    private final Clock clock;

    /** @param inMemory returns the rows that need not be read from the store */
    JournalWriter(
            Journal journal,
            BoundedReads reads,
            Function<PartitionKey, Optional<KnownSegments>> inMemory,
            Clock clock) {
        this.journal = journal;
        this.reads = reads;
        this.inMemory = inMemory;
        this.clock = clock;
    }

    /** Called before Kafka learns that an epoch is tiered up to an offset. */
    void beforeAnswering(PartitionKey key, int epoch, long offset) {
        Watermark current = journal.watermark(key);
        if (!current.covers(epoch, offset)) {
            journal.append(key, readUploads(key, watermarkUpTo(epoch, current), epoch, offset));
        }
        journal.awaitSync(key);
    }

    /** Called before Kafka learns that a segment is in the remote tier. */
    void beforeAnswering(PartitionKey key, SegmentRecord segment) {
        beforeAnswering(key, lastEpochOf(segment), segment.endOffset());
    }

    /** Called before Kafka learns that its updates are recorded. */
    void beforeAcknowledging(PartitionKey key, PartitionUpdate update) {
        for (SegmentRecord upload : update.finishedUploads()) {
            journalUpload(key, upload, update.base());
        }
        if (!update.partitionDeletions().isEmpty()) {
            journal.append(key, deletions(update));
        }
        journal.awaitSync(key);
    }

    /** An upload usually starts right after the watermark, so we can journal it without reading any other rows. */
    private void journalUpload(PartitionKey key, SegmentRecord upload, PartitionSummary summary) {
        int epoch = lastEpochOf(upload);
        Map<Integer, Long> from = watermarkUpTo(epoch, journal.watermark(key));
        if (upload.holds(offsetOf(from) + 1)) {
            Watermark next = Watermark.of(summary.version(), epoch, upload.endOffset(), clock.instant());
            journal.append(key, new JournalEntry.Uploads(next, from, List.of(upload)));
        } else {
            beforeAnswering(key, upload);
        }
    }

    private static int lastEpochOf(SegmentRecord segment) {
        List<SegmentRecord.EpochRange> ranges = segment.epochRanges();
        return ranges.isEmpty()
                ? segment.leaderEpochs().lastEpoch()
                : ranges.get(ranges.size() - 1).epoch();
    }

    /**
     * Returns the watermark entry (epoch and offset) that the given epoch continues from, or an empty map if there is
     * none. The map is also empty if a new epoch follows several earlier ones, because an unclean election may have
     * truncated one of them, and we cannot tell which.
     */
    private static Map<Integer, Long> watermarkUpTo(int epoch, Watermark watermark) {
        Long inSameEpoch = watermark.offsets().get(epoch);
        if (inSameEpoch != null) {
            return Map.of(epoch, inSameEpoch);
        }
        Map<Integer, Long> earlier = watermark.offsets().headMap(epoch, false);
        return earlier.size() == 1 ? Map.copyOf(earlier) : Map.of();
    }

    private static long offsetOf(Map<Integer, Long> previous) {
        return previous.values().stream().findAny().orElse(-1L);
    }

    /**
     * Returns the offset from which the journal will need rows once Kafka is told the summary's latest offset, or empty
     * if it needs none.
     */
    Optional<Long> firstOffsetToJournal(PartitionKey key, PartitionSummary summary) {
        Watermark current = journal.watermark(key);
        return Optional.ofNullable(summary.highestOffsets().lastEntry())
                .filter(latest -> !current.covers(latest.getKey(), latest.getValue()))
                .map(latest ->
                        offsetBeforeRows(watermarkUpTo(latest.getKey(), current), latest.getValue(), () -> summary));
    }

    /**
     * Whether an offset extends the watermark. After an unclean election it may be lower, and we then start over as for
     * a new partition.
     */
    private static boolean continues(Map<Integer, Long> previous, long offset) {
        return !previous.isEmpty() && offsetOf(previous) < offset;
    }

    /**
     * Returns the offset after which an entry's rows begin. That is the watermark, or a recent offset if we are seeing
     * the partition for the first time.
     */
    private static long offsetBeforeRows(Map<Integer, Long> previous, long offset, Supplier<PartitionSummary> summary) {
        if (continues(previous, offset)) {
            return offsetOf(previous);
        }
        long longestRow = summary.get().maxOffsetSpan();
        return longestRow < offset / ROWS_AT_FIRST_SIGHT ? offset - ROWS_AT_FIRST_SIGHT * (longestRow + 1) : -1;
    }

    /** Returns the cached rows, unless they were read before the offset was tiered or in an earlier generation. */
    private Optional<KnownSegments> knownUpTo(PartitionKey key, int epoch, long offset) {
        long minVersion = journal.watermark(key).minVersion();
        return inMemory.apply(key)
                .filter(known -> known.summary().version() >= minVersion)
                .filter(known -> Watermark.reach(known.summary().storedOffsets(), Map.of(epoch, offset)));
    }

    private JournalEntry.Uploads readUploads(PartitionKey key, Map<Integer, Long> previous, int epoch, long offset) {
        boolean continues = continues(previous, offset);
        Optional<KnownSegments> known = knownUpTo(key, epoch, offset);
        long below = offsetBeforeRows(
                previous,
                offset,
                () -> known.map(KnownSegments::summary)
                        .orElseGet(() -> reads.read(key, new Selection.SummaryOnly(), unused -> {})));
        Selection.Overlapping range = new Selection.Overlapping(below, offset);
        Map<UUID, SegmentRecord> found = new HashMap<>();
        Consumer<SegmentRecord> collect = row -> found.put(row.segmentId(), row);
        PartitionSummary summary = known.isPresent() && known.get().covers(range)
                ? known.get().read(range, collect)
                : reads.read(key, range, collect);
        if (DeletionMark.isOn(summary)) {
            throw new StoreException.Unavailable(
                    "the deletion of all segments of partition " + key + " has just begun", null);
        }
        Watermark next = Watermark.of(summary.version(), epoch, offset, clock.instant());
        List<SegmentRecord> rows = found.values().stream()
                .filter(SegmentRecord::finished)
                .sorted(Comparator.comparingLong(SegmentRecord::endOffset))
                .toList();
        if (!next.isReachedBy(summary) && !epochsAt(offset, rows).containsKey(epoch)) {
            throw new StoreException.Unavailable(
                    "the database has just lost commits of partition " + key + ": " + next.describeLoss(summary), null);
        }
        int maxRows = continues ? MAX_ROWS : ROWS_AT_FIRST_SIGHT;
        long boundary =
                rows.size() > maxRows ? rows.get(rows.size() - maxRows - 1).endOffset() : below;
        Map<Integer, Long> from = epochsAt(boundary, rows);
        return new JournalEntry.Uploads(
                next,
                // If no row holds the boundary, retention has deleted everything up to it.
                from.isEmpty() && continues ? previous : from,
                rows.stream()
                        .filter(row -> row.endOffset() > boundary)
                        .sorted(Comparator.comparingLong(SegmentRecord::startOffset))
                        .toList());
    }

    /**
     * Returns the epochs in which some row holds the offset, each mapped to that offset. The result has more than one
     * epoch only after an unclean election.
     */
    private static Map<Integer, Long> epochsAt(long offset, List<SegmentRecord> rows) {
        Map<Integer, Long> offsets = new TreeMap<>();
        rows.stream()
                .flatMap(row -> row.epochRanges().stream())
                .filter(range -> range.start() <= offset && offset <= range.end())
                .forEach(range -> offsets.put(range.epoch(), offset));
        return offsets;
    }

    private static JournalEntry.Deletions deletions(PartitionUpdate update) {
        Map<UUID, SegmentState> states = new LinkedHashMap<>();
        long firstOffset = Long.MAX_VALUE;
        for (SegmentRecord segment : update.partitionDeletions()) {
            states.put(segment.segmentId(), segment.state());
            firstOffset = Math.min(firstOffset, segment.startOffset());
        }
        long generation = Generations.of(update.base().version());
        long version = update.summary().version();
        Watermark begun = Generations.of(version) > generation
                ? Watermark.atVersion(Generations.firstVersionOf(version))
                : Watermark.NONE;
        return new JournalEntry.Deletions(begun, generation, firstOffset, states);
    }
}
