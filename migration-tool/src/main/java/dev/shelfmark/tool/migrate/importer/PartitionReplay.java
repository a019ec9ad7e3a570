package dev.shelfmark.tool.migrate.importer;

import com.google.common.collect.Iterators;
import dev.shelfmark.catalogue.rules.MetadataEvent;
import dev.shelfmark.catalogue.rules.MetadataEvent.AddSegment;
import dev.shelfmark.catalogue.rules.MetadataEvent.UpdateSegment;
import dev.shelfmark.catalogue.rules.PartitionUpdate;
import dev.shelfmark.catalogue.rules.WriteOutcome;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.admin.PartitionLoad;
import dev.shelfmark.tool.migrate.importer.SkippedEvents.Reason;
import dev.shelfmark.tool.support.kafka.MetadataRecord;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicIdPartition;
import org.jspecify.annotations.Nullable;

/**
 * Applies one partition's events from the metadata topic in memory, using the catalogue's rules, and returns the
 * difference from the store as a load (a batch of changes that the store writes together). Like Kafka's cache, it drops
 * a segment as soon as its deletion has finished, and keeps the highest offsets. A segment that is added and deleted
 * between two loads is therefore never written.
 */
final class PartitionReplay {

    /** A change to a tiered partition, together with the metadata topic's record that it came from. */
    record Event(MetadataRecord record, TopicIdPartition partition, MetadataEvent change) {

        /** Whether the event is an update that moves a segment to the given state. */
        boolean reports(SegmentState state) {
            return change instanceof UpdateSegment update && update.state() == state;
        }

        /** Returns the segment that the event is about, or null if it is about the whole partition. */
        @Nullable
        UUID segmentId() {
            if (change instanceof AddSegment add) {
                return add.segment().segmentId();
            }
            return change instanceof UpdateSegment update ? update.segmentId() : null;
        }
    }

    private final PartitionKey key;
    private final boolean isFirst;

    /** The summary that the store has once it has written all loads taken so far. */
    private PartitionSummary storedSummary;

    /** The rows that the store has by then, as far as the events refer to them. */
    private final Map<UUID, SegmentRecord> stored;

    /** The live rows that the events have changed since the last load. */
    private final Map<UUID, SegmentRecord> changed = new LinkedHashMap<>();

    /** The stored rows that no longer exist. */
    private final Set<UUID> removed = new HashSet<>();

    private PartitionUpdate update;
    private int source;
    private long nextOffset;

    private PartitionReplay(
            PartitionKey key, PartitionSummary storedSummary, Map<UUID, SegmentRecord> stored, boolean isFirst) {
        this.key = key;
        this.storedSummary = storedSummary;
        this.stored = stored;
        this.isFirst = isFirst;
        this.update = new PartitionUpdate(isFirst ? PartitionSummary.NEW : storedSummary, this::current);
        if (isFirst) {
            removed.addAll(stored.keySet());
        }
    }

    /** Begins with a partition that was never written. */
    static PartitionReplay ofEmpty(PartitionKey key) {
        return new PartitionReplay(key, PartitionSummary.NEW, new HashMap<>(), true);
    }

    /**
     * Begins with what the store has of a partition, which is enough to apply the given events. If someone else changes
     * the partition from now on, the store rejects the next load.
     */
    static PartitionReplay read(CatalogueStore store, PartitionKey key, List<Event> events) {
        Set<UUID> ids =
                events.stream().map(Event::segmentId).filter(Objects::nonNull).collect(Collectors.toSet());
        Iterator<List<UUID>> pages = Iterators.partition(ids.iterator(), store.maxSegmentsPerCommit());
        Map<UUID, SegmentRecord> rows = new HashMap<>();
        Consumer<SegmentRecord> keep = row -> rows.put(row.segmentId(), row);
        PartitionSummary summary =
                store.read(key, new Selection.ById(Set.copyOf(Iterators.getNext(pages, List.of()))), keep);
        if (summary.version() == 0) {
            return ofEmpty(key);
        }
        // Rows that the summary does not count are the parts of a first load that was interrupted (see LoadLimits).
        // We then start again from nothing, and write only what differs from those rows.
        Map<UUID, SegmentRecord> uncounted = summary.liveSegments() == 0 ? liveRows(store, key) : Map.of();
        if (!uncounted.isEmpty()) {
            return new PartitionReplay(key, summary, uncounted, true);
        }
        pages.forEachRemaining(page -> store.read(key, new Selection.ById(Set.copyOf(page)), keep));
        return new PartitionReplay(key, summary, rows, false);
    }

    private static Map<UUID, SegmentRecord> liveRows(CatalogueStore store, PartitionKey key) {
        Map<UUID, SegmentRecord> rows = new HashMap<>();
        store.read(key, new Selection.All(), row -> rows.put(row.segmentId(), row));
        rows.values().removeIf(row -> !row.state().live());
        return rows;
    }

    /**
     * Whether this is the partition's first import. Such a replay depends on nothing in the store, so it can take any
     * number of further events before its load is {@linkplain #takeLoad taken}.
     */
    boolean isFirst() {
        return isFirst;
    }

    /** Returns the number of rows that the next load would write or remove, at most. */
    int size() {
        return changed.size() + removed.size();
    }

    /**
     * Applies events in order. A first import keeps the result in memory and returns no loads. Otherwise the result is
     * returned, in loads that each end between two events, so that an import can resume after any of them.
     *
     * @param dropped receives each segment whose deletion has finished
     */
    List<PartitionLoad> apply(
            List<Event> events, LoadLimits limits, SkippedEvents skipped, Consumer<SegmentRecord> dropped) {
        List<PartitionLoad> loads = new ArrayList<>();
        long bytes = 0;
        for (Event event : events) {
            if (!isFirst) {
                long more = bytesOf(event);
                if (!limits.allow(size() + 1, bytes + more)) {
                    takeLoad().ifPresent(loads::add);
                    bytes = 0;
                }
                bytes += more;
            }
            apply(event, skipped, dropped);
        }
        // An update remembers each of its events, so one update for the whole history would fill the heap.
        update = new PartitionUpdate(update.summary(), this::current);
        if (!isFirst) {
            takeLoad().ifPresent(loads::add);
        }
        return loads;
    }

    /** Returns by how many bytes an event can enlarge a load, at most. */
    private long bytesOf(Event event) {
        if (event.change() instanceof UpdateSegment change) {
            SegmentRecord row = current(change.segmentId());
            return row == null ? 0 : LoadLimits.bytes(row.leaderEpochs(), change.customMetadata());
        }
        return event.change() instanceof AddSegment add ? LoadLimits.bytes(add.segment()) : 0;
    }

    private void apply(Event event, SkippedEvents skipped, Consumer<SegmentRecord> dropped) {
        source = event.record().partition();
        nextOffset = event.record().offset() + 1;
        WriteOutcome outcome = update.apply(event.partition().topic(), event.change());
        if (outcome instanceof WriteOutcome.Ignored ignored) {
            skipped.add(event.record(), event.partition(), Reason.DELETION_OF_UNKNOWN, ignored.reason());
        } else if (outcome instanceof WriteOutcome.Refused refused) {
            boolean withoutStart = refused.missing() && event.reports(SegmentState.COPY_SEGMENT_FINISHED);
            Reason reason = withoutStart ? Reason.FINISHED_WITHOUT_START : Reason.ILLEGAL_TRANSITION;
            skipped.add(event.record(), event.partition(), reason, refused.reason());
        }
        UUID id = event.segmentId();
        SegmentRecord row = id == null ? null : update.forget(id);
        if (row != null) {
            keep(row, dropped);
        }
    }

    /** Keeps a changed row. A deleted segment is forgotten instead, so that later events treat it as unknown. */
    private void keep(SegmentRecord row, Consumer<SegmentRecord> dropped) {
        UUID id = row.segmentId();
        if (row.state().live()) {
            changed.put(id, row);
            removed.remove(id);
        } else {
            changed.remove(id);
            if (stored.containsKey(id)) {
                removed.add(id);
            }
            dropped.accept(row);
        }
    }

    private @Nullable SegmentRecord current(UUID id) {
        return removed.contains(id) ? null : changed.getOrDefault(id, stored.get(id));
    }

    /**
     * Returns what has changed since the last load, or empty if nothing has. The load of a first import can have any
     * size, so the caller must {@linkplain LoadLimits#split split} it.
     */
    Optional<PartitionLoad> takeLoad() {
        PartitionSummary summary = update.summary();
        if (summary.version() == storedSummary.version() && size() == 0) {
            return Optional.empty();
        }
        List<SegmentRecord> added = new ArrayList<>();
        List<SegmentRecord> replaced = new ArrayList<>();
        for (SegmentRecord row : changed.values()) {
            SegmentRecord before = stored.put(row.segmentId(), row);
            if (before == null) {
                added.add(row);
            } else if (!before.equals(row)) {
                replaced.add(row);
            }
        }
        NavigableMap<Integer, Long> raised = new TreeMap<>(summary.storedOffsets());
        raised.entrySet().removeAll(storedSummary.storedOffsets().entrySet());
        // The parts of an interrupted first load have used up versions of their own.
        long version = Math.max(summary.version(), storedSummary.version() + 1);
        PartitionLoad load = new PartitionLoad(
                key,
                storedSummary.version(),
                summary.with(version, raised),
                added,
                replaced,
                removed,
                source,
                nextOffset);
        storedSummary = summary;
        stored.keySet().removeAll(removed);
        changed.clear();
        removed.clear();
        return Optional.of(load);
    }
}
