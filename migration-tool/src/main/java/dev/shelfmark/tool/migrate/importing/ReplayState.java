package dev.shelfmark.tool.migrate.importing;

import dev.shelfmark.catalogue.rules.MetadataEvent.UpdateSegment;
import dev.shelfmark.catalogue.rules.PartitionUpdate;
import dev.shelfmark.catalogue.rules.WriteOutcome;
import dev.shelfmark.store.PartitionHead;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.admin.BulkLoader.Progress;
import dev.shelfmark.store.admin.PartitionLoad;
import dev.shelfmark.tool.kafka.TopicEvent;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;

/**
 * The state of a partition while events are applied to it. Like Kafka's cache, it drops a segment as soon as its
 * deletion has finished, and keeps the highest offsets. So the result does not depend on how the events are divided
 * into loads.
 */
final class ReplayState {

    private final PartitionHead base;
    private final Map<UUID, SegmentRecord> stored;
    private final Map<UUID, SegmentRecord> current;

    /**
     * In the order of the events, which is nearly that of offsets and versions, so that inserts go to the right end of
     * the indexes.
     */
    private final Set<UUID> touched = new LinkedHashSet<>();

    private PartitionHead head;
    private PartitionUpdate update;

    /**
     * Starts from the partition's state in the store.
     *
     * @param stored the stored segments that the events name
     */
    ReplayState(PartitionHead base, Map<UUID, SegmentRecord> stored) {
        this.base = base;
        this.stored = stored;
        this.current = new HashMap<>(stored);

        this.head = base;
        this.update = new PartitionUpdate(head, current::get);
    }

    WriteOutcome apply(TopicEvent.Change change) {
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

    boolean changed() {
        settle();
        return head.version() > base.version();
    }

    PartitionLoad load(PartitionKey key, int source, Progress progress) {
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
        return new PartitionLoad(key, base.version(), raised(), added, replaced, removed, source, progress);
    }

    private PartitionHead raised() {
        NavigableMap<Integer, Long> raised = new TreeMap<>(head.highestOffsets());
        raised.entrySet().removeAll(base.highestOffsets().entrySet());
        return new PartitionHead(
                head.version(), head.topicName(), head.liveSegments(), head.maxOffsetSpan(), head.deletion(), raised);
    }
}
