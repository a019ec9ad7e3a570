package dev.shelfmark.tool.migrate.importing;

import dev.shelfmark.catalogue.rules.MetadataEvent.AddSegment;
import dev.shelfmark.catalogue.rules.MetadataEvent.UpdateSegment;
import dev.shelfmark.catalogue.rules.WriteOutcome;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionHead;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.admin.BulkLoader.Progress;
import dev.shelfmark.store.admin.PartitionLoad;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import dev.shelfmark.tool.kafka.SkipReason;
import dev.shelfmark.tool.kafka.TopicEvent;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/** Applies events to one partition by the catalogue's rules. Reads only the segments that the events name. */
final class PartitionReplay {

    private final CatalogueStore store;
    private final SkippedEvents skipped;
    private final PartitionKey key;

    PartitionReplay(CatalogueStore store, SkippedEvents skipped, PartitionKey key) {
        this.store = store;
        this.skipped = skipped;
        this.key = key;
    }

    /** Applies the events in order. Returns the resulting load, or empty if they change nothing. */
    Optional<PartitionLoad> fold(int source, List<TopicEvent.Change> events) {
        Map<UUID, SegmentRecord> stored = new HashMap<>();
        PartitionHead base = read(segmentIds(events), stored);
        ReplayState state = new ReplayState(base, stored);
        for (TopicEvent.Change change : events) {

            WriteOutcome outcome = state.apply(change);
            dropped(change, outcome)
                    .ifPresent(reason -> skipped.add(change.record(), change.partition(), reason, detail(outcome)));
        }
        if (!state.changed()) {
            return Optional.empty();
        }

        long next = events.get(events.size() - 1).record().offset() + 1;
        return Optional.of(state.load(key, source, new Progress(next)));
    }

    private static Set<UUID> segmentIds(List<TopicEvent.Change> events) {
        Set<UUID> ids = new HashSet<>();
        events.forEach(change -> segmentId(change).ifPresent(ids::add));
        return ids;
    }

    /** The id of the segment that an event is about; empty for an event about the whole partition. */
    static Optional<UUID> segmentId(TopicEvent.Change change) {
        if (change.event() instanceof AddSegment add) {
            return Optional.of(add.segment().segmentId());
        }
        return change.event() instanceof UpdateSegment update ? Optional.of(update.segmentId()) : Optional.empty();
    }

    private PartitionHead read(Set<UUID> ids, Map<UUID, SegmentRecord> stored) {
        List<UUID> all = new ArrayList<>(ids);
        int most = store.maxSegmentsPerCommit();
        PartitionHead head = read(all.subList(0, Math.min(most, all.size())), stored);
        for (int from = most; head.version() > 0 && from < all.size(); from += most) {
            PartitionHead again = read(all.subList(from, Math.min(all.size(), from + most)), stored);
            if (again.version() != head.version()) {
                throw ToolFailure.refused("partition " + key + " is being changed by someone else during the "
                        + "import; find out who writes to this catalogue, then run the same command again");
            }
        }
        return head;
    }

    private PartitionHead read(List<UUID> ids, Map<UUID, SegmentRecord> stored) {
        return store.read(
                key, new Selection.ById(Set.copyOf(ids)), segment -> stored.put(segment.segmentId(), segment));
    }

    private static Optional<SkipReason> dropped(TopicEvent.Change change, WriteOutcome outcome) {
        if (outcome instanceof WriteOutcome.Done) {
            return Optional.empty();
        } else if (outcome instanceof WriteOutcome.Ignored) {
            return Optional.of(SkipReason.DELETION_OF_UNKNOWN);
        }
        boolean missing = ((WriteOutcome.Refused) outcome).missing();
        boolean finished =
                change.event() instanceof UpdateSegment update && update.state() == SegmentState.COPY_SEGMENT_FINISHED;
        return Optional.of(missing && finished ? SkipReason.FINISHED_WITHOUT_START : SkipReason.ILLEGAL_TRANSITION);
    }

    private static String detail(WriteOutcome outcome) {
        if (outcome instanceof WriteOutcome.Refused refused) {
            return refused.reason();
        }
        return outcome instanceof WriteOutcome.Ignored ignored ? ignored.reason() : "";
    }
}
