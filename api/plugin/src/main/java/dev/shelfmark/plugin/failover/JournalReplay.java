package dev.shelfmark.plugin.failover;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_STARTED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_STARTED;

import dev.shelfmark.catalogue.BoundedReads;
import dev.shelfmark.catalogue.CheckedServer;
import dev.shelfmark.catalogue.Trail;
import dev.shelfmark.catalogue.rules.DeletionMark;
import dev.shelfmark.catalogue.rules.MetadataEvent;
import dev.shelfmark.catalogue.rules.PartitionUpdate;
import dev.shelfmark.plugin.config.PluginEnvironment;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.CommitResult;
import dev.shelfmark.store.Generations;
import dev.shelfmark.store.PartitionCommit;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StateChangeReason;
import dev.shelfmark.store.StoreException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Commits the journal's entries again after the database has lost them.
 *
 * <p>For example, the journal has the uploads of offsets 100 to 199 and 200 to 299. If the catalogue ends at offset 199, only the
 * second upload is replayed. If the catalogue ends at offset 49, nothing is replayed, because the new rows would hide the fact
 * that offsets 50 to 99 are missing.
 *
 * <p>Every commit is conditional on the state that it is based on, so a replay can be interrupted and repeated at any
 * point. Each method throws a {@link StoreException} if the store fails or another writer commits first. Not
 * thread-safe, except for {@link #changesReplayed}.
 */
final class JournalReplay {

    /**
     * How many commits we spend on lifting a deletion mark before we turn to other partitions. On DynamoDB this takes
     * about 20 s.
     */
    private static final int COMMITS_AT_ONCE = 20;

    private final CatalogueStore store;
    private final CheckedServer checkedServer;
    private final Journal journal;
    private final Assignments assignments;
    private final int brokerId;
    private final BooleanSupplier mayCommit;
    private final PluginEnvironment environment;
    private final AtomicLong changesReplayed = new AtomicLong();

    /** @param mayCommit asked before each commit, because a large deletion takes minutes */
    JournalReplay(
            BoundedReads reads,
            Journal journal,
            Assignments assignments,
            int brokerId,
            BooleanSupplier mayCommit,
            PluginEnvironment environment) {
        this.store = reads.store();
        this.checkedServer = reads.checkedServer();
        this.brokerId = brokerId;
        this.mayCommit = mayCommit;
        this.journal = journal;
        this.assignments = assignments;
        this.environment = environment;
    }

    PartitionSummary readSummary(PartitionKey key) {
        return read(key, new Selection.ById(Set.of()), new HashMap<>());
    }

    private PartitionSummary read(PartitionKey key, Selection selection, Map<UUID, SegmentRecord> into) {
        return checkedServer.read(() -> store.read(key, selection, row -> into.put(row.segmentId(), row)));
    }

    /**
     * Replays uploads until the catalogue has reached the watermark, or no further entry can be applied. Returns the
     * resulting summary.
     */
    PartitionSummary replayUploads(PartitionKey key, Watermark watermark, PartitionSummary start) {
        List<JournalEntry.Uploads> entries = journal.uploads(key);
        PartitionSummary summary = start;
        while (!watermark.isReachedBy(summary)) {
            Batch batch = nextBatch(entries, summary);
            if (batch.highestOffsets().equals(summary.storedOffsets())) {
                break;
            }
            summary = commitAgain(key, updateFor(key, batch, summary));
        }
        return summary;
    }

    /**
     * What one commit replays.
     *
     * @param highestOffsets all of the partition's highest offsets after that commit
     */
    private record Batch(List<SegmentRecord> segments, Map<Integer, Long> highestOffsets) {}

    /**
     * Selects the rows for the next commit. We use an entry only if the catalogue has all offsets before it, so that we
     * never cover up a gap. We skip rows below the catalogue's highest offsets, so that we never bring back a segment
     * that has since been deleted.
     */
    private Batch nextBatch(List<JournalEntry.Uploads> entries, PartitionSummary summary) {
        Batch batch = new Batch(new ArrayList<>(), new TreeMap<>(summary.storedOffsets()));
        Map<Integer, Long> highest = batch.highestOffsets();
        for (JournalEntry.Uploads entry : entries) {
            Watermark end = entry.watermark();
            boolean isOfThisHistory = end.minVersion() <= summary.version() && !end.isVoidAt(summary.version());
            if (!isOfThisHistory
                    || Watermark.reach(highest, end.offsets())
                    || !Watermark.reach(highest, entry.from())) {
                continue;
            }
            for (SegmentRecord segment : entry.segments()) {
                if (Watermark.reach(highest, endOffsets(segment))) {
                    continue;
                }
                if (batch.segments().size() == store.maxSegmentsPerCommit()) {
                    return batch;
                }
                batch.segments().add(segment);
                endOffsets(segment).forEach((epoch, offset) -> highest.merge(epoch, offset, Math::max));
            }
            end.offsets().forEach((epoch, offset) -> highest.merge(epoch, offset, Math::max));
        }
        return batch;
    }

    private static Map<Integer, Long> endOffsets(SegmentRecord segment) {
        return segment.epochRanges().stream()
                .collect(Collectors.toMap(SegmentRecord.EpochRange::epoch, SegmentRecord.EpochRange::end));
    }

    private PartitionUpdate updateFor(PartitionKey key, Batch batch, PartitionSummary summary) {
        Set<UUID> ids = batch.segments().stream().map(SegmentRecord::segmentId).collect(Collectors.toSet());
        Map<UUID, SegmentRecord> stored = new HashMap<>();
        read(key, new Selection.ById(ids), stored);
        // If the partition has changed since its summary was read, the commit fails.
        PartitionUpdate update = new PartitionUpdate(summary, stored::get);
        String topic = topicName(key, summary);
        for (SegmentRecord segment : batch.segments()) {
            if (!stored.containsKey(segment.segmentId())) {
                update.apply(
                        topic,
                        new MetadataEvent.AddSegment(
                                segment.toBuilder().state(COPY_SEGMENT_STARTED).build()));
            }
            // If retention has since deleted the segment, this event is refused, but the highest offsets are still
            // raised.
            update.apply(topic, event(segment, COPY_SEGMENT_FINISHED, segment.eventTimestampMs()));
        }
        update.raiseHighestOffsets(topic, batch.highestOffsets());
        return update;
    }

    /** Writes DELETE_SEGMENT_STARTED into the next few batches of rows, and removes the mark once no rows are left. */
    void liftMark(PartitionKey key, PartitionSummary marked) {
        DeletionMark.lift(
                marked,
                readAll(key, marked),
                brokerId,
                store.maxSegmentsPerCommit(),
                COMMITS_AT_ONCE,
                update -> commit(key, update));
    }

    /**
     * Replays this broker's deletion of a whole partition, and returns the resulting summary.
     *
     * <p>We delete only the segments that the journal names, because tiering may have been turned on again, and another
     * leader may have uploaded since. In that case we do not restore the generation that the deletion began.
     */
    PartitionSummary replayDeletions(PartitionKey key, PartitionSummary start) {
        if (start.version() == 0 && !assignments.isAssigned(key)) {
            // There is nothing to delete, and the summary of a deleted topic must not come back after its removal.
            return start;
        }
        // Skip deletions from earlier generations, because a repair or a completed deletion has superseded them.
        List<JournalEntry.Deletions> entries = journal.deletions(key).stream()
                .filter(entry -> entry.generation() >= Generations.of(start.version()))
                .toList();
        Optional<JournalEntry.Deletions> end =
                entries.stream().filter(JournalEntry.Deletions::endsTiering).reduce((earlier, later) -> later);
        if (entries.isEmpty() || (start.liveSegments() == 0 && end.isEmpty())) {
            return start;
        }
        Map<UUID, SegmentRecord> stored = readAll(key, start);
        long firstOffset = end.map(last -> firstOffset(entries, last)).orElse(0L);
        PartitionSummary summary =
                commitInBatches(key, start, stored, lostDeletions(entries, firstOffset, stored.values()));
        if (end.isPresent()
                && stored.values().stream().allMatch(row -> row.state().inDeletion())) {
            PartitionUpdate update = new PartitionUpdate(summary, stored::get);
            update.withdrawOffsets(end.get().watermark().minVersion());
            summary = commitAgain(key, update);
        }
        return summary;
    }

    /**
     * Returns the partition's first offset when its tiering ended. Retention had already deleted everything below that
     * offset.
     */
    private static long firstOffset(List<JournalEntry.Deletions> entries, JournalEntry.Deletions end) {
        return entries.stream()
                .filter(entry -> entry.equals(end) || entry.states().containsValue(DELETE_SEGMENT_STARTED))
                .mapToLong(JournalEntry.Deletions::firstOffset)
                .min()
                .orElseThrow();
    }

    /** Reads a partition's live segments. Throws if the partition has changed since {@code expected} was read. */
    private Map<UUID, SegmentRecord> readAll(PartitionKey key, PartitionSummary expected) {
        Map<UUID, SegmentRecord> stored = new LinkedHashMap<>();
        if (!read(key, new Selection.All(), stored).lastCommit().matches(expected.lastCommit())) {
            throw conflict(key);
        }
        return stored;
    }

    /**
     * Commits the events in batches, without splitting any segment's events across commits, and keeps {@code stored}
     * current. Returns the resulting summary.
     */
    private PartitionSummary commitInBatches(
            PartitionKey key,
            PartitionSummary start,
            Map<UUID, SegmentRecord> stored,
            List<List<MetadataEvent>> eventsBySegment) {
        PartitionSummary summary = start;
        for (int from = 0; from < eventsBySegment.size(); from += store.maxSegmentsPerCommit()) {
            PartitionUpdate update = new PartitionUpdate(summary, stored::get);
            String topic = topicName(key, summary);
            eventsBySegment
                    .subList(from, Math.min(eventsBySegment.size(), from + store.maxSegmentsPerCommit()))
                    .forEach(events -> events.forEach(event -> update.apply(topic, event)));
            summary = commitAgain(key, update);
            update.segments().forEach(row -> stored.put(row.segmentId(), row));
        }
        return summary;
    }

    /** For each row whose deletion was lost, returns the events that delete it again. */
    private List<List<MetadataEvent>> lostDeletions(
            List<JournalEntry.Deletions> entries, long firstOffset, Collection<SegmentRecord> rows) {
        Map<UUID, SegmentState> states = new HashMap<>();
        entries.forEach(entry -> states.putAll(entry.states()));
        long now = environment.clock().millis();
        List<List<MetadataEvent>> lost = new ArrayList<>();
        // Start with the highest offsets, so that an interrupted replay keeps the row that tells Kafka where the log
        // starts.
        for (SegmentRecord row : rows.stream()
                .sorted(Comparator.comparingLong(SegmentRecord::startOffset).reversed())
                .toList()) {
            SegmentState state = row.endOffset() < firstOffset
                    ? DELETE_SEGMENT_FINISHED
                    : states.getOrDefault(row.segmentId(), row.state());
            if (state.compareTo(row.state()) > 0) {
                lost.add(Stream.of(DELETE_SEGMENT_STARTED, state)
                        .distinct()
                        .map(step -> event(row, step, now))
                        .toList());
            }
        }
        return lost;
    }

    private static MetadataEvent event(SegmentRecord segment, SegmentState state, long timestampMs) {
        return new MetadataEvent.UpdateSegment(
                segment.segmentId(),
                state,
                segment.customMetadata(),
                segment.brokerId(),
                timestampMs,
                StateChangeReason.WRITTEN_AGAIN);
    }

    private String topicName(PartitionKey key, PartitionSummary summary) {
        return assignments.isAssigned(key) ? assignments.topicNameOf(key) : summary.topicName();
    }

    /** Commits replayed changes and counts them for the metrics. Returns the summary after the commit. */
    private PartitionSummary commitAgain(PartitionKey key, PartitionUpdate update) {
        PartitionSummary summary = commit(key, update);
        update.commit()
                .ifPresent(commit -> changesReplayed.addAndGet(commit.changes().size()));
        return summary;
    }

    private PartitionSummary commit(PartitionKey key, PartitionUpdate update) {
        Optional<PartitionCommit> change = update.commit();
        if (change.isEmpty()) {
            return update.base();
        }
        PartitionCommit commit = change.get().stamped(environment.ticker().jitter());
        if (!mayCommit.getAsBoolean()) {
            throw new StoreException.Unavailable("this broker may no longer write to partition " + key, null);
        }
        checkedServer.require();
        if (store.commit(key, commit) instanceof CommitResult.VersionConflict) {
            throw conflict(key);
        }
        Trail.committed(key, update);
        return commit.summary().after(update.base());
    }

    private static StoreException conflict(PartitionKey key) {
        return new StoreException.Unavailable(
                "another writer has changed partition " + key + " during its replay", null);
    }

    long changesReplayed() {
        return changesReplayed.get();
    }
}
