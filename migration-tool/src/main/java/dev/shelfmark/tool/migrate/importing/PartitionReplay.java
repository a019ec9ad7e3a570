package dev.shelfmark.tool.migrate.importing;

import dev.shelfmark.catalogue.rules.MetadataEvent.AddSegment;
import dev.shelfmark.catalogue.rules.MetadataEvent.UpdateSegment;
import dev.shelfmark.catalogue.rules.PartitionUpdate;
import dev.shelfmark.catalogue.rules.WriteOutcome;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionHead;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.admin.PartitionLoad;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import dev.shelfmark.tool.kafka.SkipReason;
import dev.shelfmark.tool.kafka.TopicEvent;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;

/**
 * Applies events to one partition by the catalogue's rules. Like Kafka's cache, it drops a segment as soon as its
 * deletion has finished, and keeps the highest offsets. So the result does not depend on how the events are divided
 * into loads.
 */
final class PartitionReplay {

    private final CatalogueStore store;
    private final PartitionKey key;
    private final List<TopicEvent.Change> events;
    private final PartitionHead base;
    private final Map<UUID, SegmentRecord> stored = new HashMap<>();
    private final Map<UUID, SegmentRecord> current;

    /**
     * In the order of the events, which is nearly that of offsets and versions, so that inserts go to the right end of
     * the indexes.
     */
    private final Set<UUID> touched = new LinkedHashSet<>();

    private PartitionHead head;
    private PartitionUpdate update;

    /** Reads the partition's head, and only those segments that the events name. */
    PartitionReplay(CatalogueStore store, PartitionKey key, List<TopicEvent.Change> events) {
        this.store = store;
        this.key = key;
        this.events = events;
        this.base = readNamed();
        this.current = new HashMap<>(stored);
        this.head = base;
        this.update = new PartitionUpdate(head, current::get);
    }

    /** Applies the events in order. Returns the resulting load, or empty if they change nothing. Call it once. */
    Optional<PartitionLoad> fold(int source, SkippedEvents skipped) {
        for (TopicEvent.Change change : events) {
            WriteOutcome outcome = apply(change);
            if (outcome instanceof WriteOutcome.Ignored ignored) {
                skipped.add(change.record(), change.partition(), SkipReason.DELETION_OF_UNKNOWN, ignored.reason());
            } else if (outcome instanceof WriteOutcome.Refused refused) {
                skipped.add(change.record(), change.partition(), reason(change, refused), refused.reason());
            }
        }
        settle();
        long next = events.get(events.size() - 1).record().offset() + 1;
        return head.version() > base.version() ? Optional.of(load(source, next)) : Optional.empty();
    }

    private WriteOutcome apply(TopicEvent.Change change) {
        WriteOutcome outcome = update.apply(change.partition().topic(), change.event());
        boolean forgets = change.event() instanceof UpdateSegment event
                && event.state() == SegmentState.DELETE_SEGMENT_FINISHED
                && outcome instanceof WriteOutcome.Done;
        if (forgets) {
            settle();
        }
        return outcome;
    }

    /** Applies what the rules have decided so far, and starts a new update from the result. */
    private void settle() {
        update.commit().ifPresent(commit -> commit.segments().forEach(this::settle));
        head = update.head();
        update = new PartitionUpdate(head, current::get);
    }

    private void settle(SegmentRecord segment) {
        UUID id = segment.segmentId();
        touched.add(id);
        if (segment.state().live()) {
            current.put(id, segment);
        } else {
            current.remove(id);
        }
    }

    private PartitionLoad load(int source, long nextOffset) {
        List<SegmentRecord> added = new ArrayList<>();
        List<SegmentRecord> replaced = new ArrayList<>();
        Set<UUID> removed = new HashSet<>();
        for (UUID id : touched) {
            SegmentRecord now = current.get(id);
            if (now == null && stored.containsKey(id)) {
                removed.add(id);
            } else if (now != null) {
                (stored.containsKey(id) ? replaced : added).add(now);
            }
        }
        return new PartitionLoad(key, base.version(), raised(), added, replaced, removed, source, nextOffset);
    }

    private PartitionHead raised() {
        NavigableMap<Integer, Long> raised = new TreeMap<>(head.highestOffsets());
        raised.entrySet().removeAll(base.highestOffsets().entrySet());
        return new PartitionHead(
                head.version(), head.topicName(), head.liveSegments(), head.maxOffsetSpan(), head.deletion(), raised);
    }

    /** The id of the segment that an event is about; empty for an event about the whole partition. */
    static Optional<UUID> segmentId(TopicEvent.Change change) {
        if (change.event() instanceof AddSegment add) {
            return Optional.of(add.segment().segmentId());
        }
        return change.event() instanceof UpdateSegment update ? Optional.of(update.segmentId()) : Optional.empty();
    }

    private PartitionHead readNamed() {
        List<UUID> all = events.stream()
                .flatMap(change -> segmentId(change).stream())
                .distinct()
                .toList();
        int most = store.maxSegmentsPerCommit();
        PartitionHead first = read(all.subList(0, Math.min(most, all.size())));
        for (int from = most; first.version() > 0 && from < all.size(); from += most) {
            PartitionHead again = read(all.subList(from, Math.min(all.size(), from + most)));
            if (again.version() != first.version()) {
                throw ToolFailure.refused("partition " + key + " is being changed by someone else during the "
                        + "import; find out who writes to this catalogue, then run the same command again");
            }
        }
        return first;
    }

    private PartitionHead read(List<UUID> ids) {
        return store.read(
                key, new Selection.ById(Set.copyOf(ids)), segment -> stored.put(segment.segmentId(), segment));
    }

    private static SkipReason reason(TopicEvent.Change change, WriteOutcome.Refused refused) {
        boolean finished =
                change.event() instanceof UpdateSegment update && update.state() == SegmentState.COPY_SEGMENT_FINISHED;
        return refused.missing() && finished ? SkipReason.FINISHED_WITHOUT_START : SkipReason.ILLEGAL_TRANSITION;
    }
}
