package dev.shelfmark.tool.migrate;

import dev.shelfmark.catalogue.rules.MetadataEvent;
import dev.shelfmark.catalogue.rules.MetadataEvent.AddSegment;
import dev.shelfmark.catalogue.rules.MetadataEvent.UpdateSegment;
import dev.shelfmark.catalogue.rules.PartitionUpdate;
import dev.shelfmark.catalogue.rules.WriteOutcome;
import dev.shelfmark.store.CustomMetadata;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.admin.BulkLoader;
import dev.shelfmark.store.admin.PartitionLoad;
import dev.shelfmark.tool.migrate.SkippedEvents.Reason;
import dev.shelfmark.tool.support.kafka.MetadataRecord;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import org.apache.kafka.common.TopicIdPartition;
import org.jspecify.annotations.Nullable;

/**
 * Turns one partition's events from the metadata topic into a load (a batch of changes that the store writes together),
 * using the catalogue's rules. Like Kafka's cache, it drops a segment as soon as its deletion has finished, and keeps
 * the highest offsets. So the result does not depend on how the events are divided into loads.
 */
final class PartitionReplay {

    /** A change to a tiered partition, together with the metadata topic's record that it came from. */
    record Event(MetadataRecord record, TopicIdPartition partition, MetadataEvent change) {

        /** Whether the event is an update that moves a segment to the given state. */
        boolean reports(SegmentState state) {
            return change instanceof UpdateSegment update && update.state() == state;
        }
    }

    private final PartitionKey key;
    private final List<Event> events = new ArrayList<>();
    private final PartitionSummary base;
    private final PartitionUpdate update;

    /** The stored rows of the segments that the events refer to, except those in {@link #deleted}. */
    private final Map<UUID, SegmentRecord> stored = new HashMap<>();

    /** The stored segments that these events have finished deleting. */
    private final Set<UUID> deleted = new HashSet<>();

    /** Takes as many of the pending events as fit into one load, and reads the state to which they apply. */
    PartitionReplay(ImportedSegments imported, BulkLoader loader, PartitionKey key, Queue<Event> pending) {
        this.key = key;
        Set<UUID> named = take(pending, loader.maxSegmentsPerLoad(), loader.maxBytesPerLoad());
        this.base = imported.read(key, named, segment -> stored.put(segment.segmentId(), segment));
        this.update = new PartitionUpdate(base, stored::get);
    }

    /**
     * Moves events from the queue until the load is full, and returns the ids of their segments. We overestimate the
     * load's size by counting a segment's metadata once for each of its events.
     */
    private Set<UUID> take(Queue<Event> pending, int mostSegments, long mostBytes) {
        Set<UUID> named = new HashSet<>();
        long bytes = 0;
        while (!pending.isEmpty()) {
            UUID id = null;
            if (pending.element().change() instanceof AddSegment add) {
                SegmentRecord segment = add.segment();
                id = segment.segmentId();
                bytes += size(segment.customMetadata());
                bytes += (long) BulkLoader.EPOCH_BYTES * segment.leaderEpochs().size();
            } else if (pending.element().change() instanceof UpdateSegment change) {
                id = change.segmentId();
                bytes += size(change.customMetadata());
            }
            if (id != null) {
                if ((named.size() == mostSegments && !named.contains(id)) || (bytes > mostBytes && !events.isEmpty())) {
                    break;
                }
                named.add(id);
            }
            events.add(pending.remove());
        }
        return named;
    }

    private static long size(@Nullable CustomMetadata metadata) {
        return metadata == null ? 0 : metadata.size();
    }

    /**
     * Applies the events in order. Returns the resulting load, or empty if they change nothing. Call it once.
     *
     * @param dropped receives each segment whose deletion has finished
     */
    Optional<PartitionLoad> fold(SkippedEvents skipped, Consumer<SegmentRecord> dropped) {
        for (Event event : events) {
            apply(event, skipped, dropped);
        }
        return update.changesSomething() ? Optional.of(load()) : Optional.empty();
    }

    private void apply(Event event, SkippedEvents skipped, Consumer<SegmentRecord> dropped) {
        WriteOutcome outcome = update.apply(event.partition().topic(), event.change());
        if (outcome instanceof WriteOutcome.Ignored ignored) {
            skipped.add(event.record(), event.partition(), Reason.DELETION_OF_UNKNOWN, ignored.reason());
        } else if (outcome instanceof WriteOutcome.Refused refused) {
            boolean withoutStart = refused.missing() && event.reports(SegmentState.COPY_SEGMENT_FINISHED);
            Reason reason = withoutStart ? Reason.FINISHED_WITHOUT_START : Reason.ILLEGAL_TRANSITION;
            skipped.add(event.record(), event.partition(), reason, refused.reason());
        } else if (outcome instanceof WriteOutcome.Done done
                && done.changed()
                && event.change() instanceof UpdateSegment change
                && change.state() == SegmentState.DELETE_SEGMENT_FINISHED) {
            dropped.accept(drop(change.segmentId()));
        }
    }

    /** Forgets a deleted segment, so that later events treat it as unknown, and returns its final row. */
    private SegmentRecord drop(UUID segmentId) {
        if (stored.remove(segmentId) != null) {
            deleted.add(segmentId);
        }
        return Objects.requireNonNull(update.forget(segmentId));
    }

    private PartitionLoad load() {
        List<SegmentRecord> added = new ArrayList<>();
        List<SegmentRecord> replaced = new ArrayList<>();
        Set<UUID> removed = new HashSet<>(deleted);
        // Keep the order of the events. It is close to the order of offsets and versions, so most inserts go to the end
        // of the database's indexes.
        for (SegmentRecord segment : update.segments()) {
            boolean addedAgain = removed.remove(segment.segmentId());
            if (addedAgain || stored.containsKey(segment.segmentId())) {
                replaced.add(segment);
            } else {
                added.add(segment);
            }
        }
        PartitionSummary summary = raised(update.summary());
        MetadataRecord last = events.get(events.size() - 1).record();
        return new PartitionLoad(
                key, base.version(), summary, added, replaced, removed, last.partition(), last.offset() + 1);
    }

    private PartitionSummary raised(PartitionSummary summary) {
        NavigableMap<Integer, Long> raised = new TreeMap<>(summary.storedOffsets());
        raised.entrySet().removeAll(base.storedOffsets().entrySet());
        return summary.with(summary.version(), raised);
    }
}
