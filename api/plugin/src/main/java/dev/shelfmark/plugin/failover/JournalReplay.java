package dev.shelfmark.plugin.failover;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_STARTED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_STARTED;

import dev.shelfmark.catalogue.StoreTrust;
import dev.shelfmark.catalogue.rules.MetadataEvent;
import dev.shelfmark.catalogue.rules.PartitionUpdate;
import dev.shelfmark.plugin.config.PluginEnvironment;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.CommitResult;
import dev.shelfmark.store.Generations;
import dev.shelfmark.store.PartitionCommit;
import dev.shelfmark.store.PartitionHead;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StateChangeReason;
import dev.shelfmark.store.StoreException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Writes those entries of the journal to the catalogue that it has lost. Every commit is conditional on the state that it was
 * decided on, so a replay can be interrupted and repeated at any point. Each method throws a {@link StoreException} if the
 * store fails or another writer comes first. Not thread-safe, except for {@link #changesReplayed}.
 */
final class JournalReplay {

    private final CatalogueStore store;
    private final StoreTrust trust;
    private final Journal journal;
    private final Assignments assignments;
    private final PluginEnvironment environment;
    private final AtomicLong changesReplayed = new AtomicLong();

    JournalReplay(
            CatalogueStore store,
            StoreTrust trust,
            Journal journal,
            Assignments assignments,
            PluginEnvironment environment) {
        this.store = store;
        this.trust = trust;
        this.journal = journal;
        this.assignments = assignments;
        this.environment = environment;
    }

    PartitionHead readHead(PartitionKey key) {
        return read(key, new Selection.ById(Set.of()), new HashMap<>());
    }

    private PartitionHead read(PartitionKey key, Selection selection, Map<UUID, SegmentRecord> into) {
        return trust.read(() -> store.read(key, selection, row -> into.put(row.segmentId(), row)));
    }

    /** Replays uploads until the catalogue has reached the watermark, or no entry helps. Returns the head afterwards. */
    PartitionHead replayUploads(PartitionKey key, Watermark watermark, PartitionHead start) {
        List<JournalEntry.Uploads> entries = journal.uploads(key);
        PartitionHead head = start;
        while (!watermark.isReachedBy(head)) {
            Batch batch = nextBatch(entries, head);
            if (batch.highestOffsets().equals(head.storedOffsets())) {
                break;
            }
            head = commit(key, updateFor(key, batch, head));
        }
        return head;
    }

    /**
     * What one commit replays.
     *
     * @param highestOffsets all highest offsets of the partition after it
     */
    private record Batch(List<SegmentRecord> segments, Map<Integer, Long> highestOffsets) {}

    /**
     * An entry is taken only if the catalogue has reached its start, so no hole is covered up. A row is taken only if the
     * catalogue has not passed it, so nothing comes back that was deleted since.
     */
    private Batch nextBatch(List<JournalEntry.Uploads> entries, PartitionHead head) {
        Batch batch = new Batch(new ArrayList<>(), new TreeMap<>(head.storedOffsets()));
        Map<Integer, Long> highest = batch.highestOffsets();
        for (JournalEntry.Uploads entry : entries) {
            Watermark end = entry.watermark();
            boolean isOfThisHistory = end.minVersion() <= head.version() && !end.isVoidAt(head.version());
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

    private PartitionUpdate updateFor(PartitionKey key, Batch batch, PartitionHead head) {
        Set<UUID> ids = batch.segments().stream().map(SegmentRecord::segmentId).collect(Collectors.toSet());
        Map<UUID, SegmentRecord> stored = new HashMap<>();
        read(key, new Selection.ById(ids), stored);
        // If the partition has changed since its head was read, the commit fails on that head.
        PartitionUpdate update = new PartitionUpdate(head, stored::get);
        String topic = topicName(key, head);
        for (SegmentRecord segment : batch.segments()) {
            if (!stored.containsKey(segment.segmentId())) {
                update.apply(
                        topic,
                        new MetadataEvent.AddSegment(
                                segment.toBuilder().state(COPY_SEGMENT_STARTED).build()));
            }
            // This is refused for a segment that retention has deleted meanwhile. Its offsets count all the same.
            update.apply(topic, event(segment, COPY_SEGMENT_FINISHED, segment.eventTimestampMs()));
        }
        update.raiseHighestOffsets(topic, batch.highestOffsets());
        return update;
    }

    /**
     * Deletes again what this broker has deleted with a whole partition. Returns the head afterwards.
     *
     * <p>It names the segments, because tiering may be on again and another leader may have uploaded since. In that case the
     * partition stays below the generation that the deletion had begun.
     */
    PartitionHead replayDeletions(PartitionKey key, PartitionHead start) {
        List<JournalEntry.Deletions> entries = journal.deletions(key).stream()
                .filter(entry -> entry.generation() >= Generations.of(start.version()))
                .toList();
        if (entries.isEmpty()) {
            return start;
        }
        Map<UUID, SegmentRecord> stored = new HashMap<>();
        PartitionHead head = read(key, new Selection.All(), stored);
        if (!head.lastCommit().matches(start.lastCommit())) {
            throw conflict(key);
        }
        List<List<MetadataEvent>> lost = lostDeletions(entries, stored.values());
        for (int from = 0; from < lost.size(); from += store.maxSegmentsPerCommit()) {
            PartitionUpdate update = new PartitionUpdate(head, stored::get);
            String topic = topicName(key, head);
            lost.subList(from, Math.min(lost.size(), from + store.maxSegmentsPerCommit()))
                    .forEach(events -> events.forEach(event -> update.apply(topic, event)));
            head = commit(key, update);
        }
        JournalEntry.Deletions last = entries.get(entries.size() - 1);
        if (last.isLast() && head.liveSegments() == 0) {
            PartitionUpdate update = new PartitionUpdate(head, stored::get);
            update.withdrawOffsets(last.watermark().minVersion());
            head = commit(key, update);
        }
        return head;
    }

    /** Returns, for each row whose deletion is lost, the reports that repeat it. */
    private List<List<MetadataEvent>> lostDeletions(
            List<JournalEntry.Deletions> entries, Collection<SegmentRecord> rows) {
        Map<UUID, SegmentState> states = new HashMap<>();
        entries.forEach(entry -> states.putAll(entry.states()));
        // A deletion that has left nothing also shows that retention had deleted all before its first segment.
        long firstOffset = entries.get(entries.size() - 1).isLast()
                ? entries.stream()
                        .mapToLong(JournalEntry.Deletions::firstOffset)
                        .min()
                        .orElseThrow()
                : 0;
        long now = environment.clock().millis();
        List<List<MetadataEvent>> lost = new ArrayList<>();
        for (SegmentRecord row : rows) {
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

    private String topicName(PartitionKey key, PartitionHead head) {
        return assignments.isAssigned(key) ? assignments.topicNameOf(key) : head.topicName();
    }

    /** Returns the head after the commit. */
    private PartitionHead commit(PartitionKey key, PartitionUpdate update) {
        Optional<PartitionCommit> change = update.commit();
        if (change.isEmpty()) {
            return update.base();
        }
        PartitionCommit commit = change.get().stamped(environment.ticker().jitter());
        trust.require();
        if (store.commit(key, commit) instanceof CommitResult.VersionConflict) {
            throw conflict(key);
        }
        changesReplayed.addAndGet(commit.changes().size());
        return commit.head().after(update.base());
    }

    private static StoreException conflict(PartitionKey key) {
        return new StoreException.Unavailable(
                "another writer has changed partition " + key + " during its replay", null);
    }

    /** Returns how many changes of segments this process has replayed. */
    long changesReplayed() {
        return changesReplayed.get();
    }
}
