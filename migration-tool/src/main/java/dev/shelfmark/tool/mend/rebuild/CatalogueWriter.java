package dev.shelfmark.tool.mend.rebuild;

import dev.shelfmark.catalogue.CatalogueListener;
import dev.shelfmark.catalogue.CatalogueSettings;
import dev.shelfmark.catalogue.SegmentCatalogue;
import dev.shelfmark.catalogue.rules.MetadataEvent;
import dev.shelfmark.catalogue.rules.WriteOutcome;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.tool.bucket.SegmentDescription;
import dev.shelfmark.tool.cluster.Actor;
import dev.shelfmark.tool.mend.rebuild.plan.PartitionPlan;
import dev.shelfmark.tool.mend.rebuild.plan.PlannedSegment;
import dev.shelfmark.tool.mend.rebuild.plan.SegmentAction;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/** Adds planned segments to the catalogue by the rules that brokers follow: an upload is started, then finished. */
final class CatalogueWriter {

    private static final Duration LIMIT = Duration.ofMinutes(1);
    private static final int EVENTS_PER_SEGMENT = 2;

    private final SegmentCatalogue catalogue;
    private final int segmentsAtOnce;
    private final Clock clock;
    private final Runnable beforeEach;

    /** @param beforeEach called before each commit; may throw to prevent it */
    CatalogueWriter(CatalogueStore store, Clock clock, Runnable beforeEach) {
        this.catalogue =
                new SegmentCatalogue(store, CatalogueSettings.defaults(), CatalogueListener.NONE, Runnable::run);
        // Both events of a segment are in one commit, so that a killed run leaves no unfinished uploads.
        this.segmentsAtOnce = Math.max(1, store.maxSegmentsPerCommit() / EVENTS_PER_SEGMENT);
        this.clock = clock;
        this.beforeEach = beforeEach;
    }

    /**
     * Adds segments of one partition, in order.
     *
     * @return the result for each segment, in the same order
     */
    List<PlannedSegment> write(PartitionKey key, String topic, List<PlannedSegment> changes) {
        List<PlannedSegment> done = new ArrayList<>(changes.size());
        for (int from = 0; from < changes.size(); from += segmentsAtOnce) {
            List<PlannedSegment> batch = changes.subList(from, Math.min(changes.size(), from + segmentsAtOnce));
            List<MetadataEvent> events = new ArrayList<>();
            List<Integer> last = new ArrayList<>();
            for (PlannedSegment change : batch) {
                events.addAll(events(change));
                last.add(events.size() - 1);
            }
            beforeEach.run();
            List<WriteOutcome> outcomes = catalogue.write(key, topic, events, Deadline.in(LIMIT));
            for (int i = 0; i < batch.size(); i++) {
                done.add(judged(batch.get(i), outcomes.get(last.get(i))));
            }
        }
        return done;
    }

    private List<MetadataEvent> events(PlannedSegment change) {
        UUID segmentId = change.found().name().segmentId();
        SegmentDescription description = PartitionPlan.description(change);
        MetadataEvent finished = new MetadataEvent.UpdateSegment(
                segmentId,
                SegmentState.COPY_SEGMENT_FINISHED,
                description.customMetadata(),
                description.brokerId(),
                description.eventMs());
        return switch (change.action()) {
            case ADD -> List.of(new MetadataEvent.AddSegment(description.started(segmentId)), finished);
            case FINISH -> List.of(finished);
            case DELETE -> List.of(deletion(segmentId, SegmentState.DELETE_SEGMENT_STARTED, description));
            case RETIRE ->
                List.of(
                        deletion(segmentId, SegmentState.DELETE_SEGMENT_STARTED, description),
                        deletion(segmentId, SegmentState.DELETE_SEGMENT_FINISHED, description));
            default -> throw new IllegalArgumentException(change.action() + " changes nothing");
        };
    }

    private MetadataEvent deletion(UUID segmentId, SegmentState to, SegmentDescription description) {
        return new MetadataEvent.UpdateSegment(
                segmentId, to, description.customMetadata(), Actor.REPAIR, clock.millis());
    }

    private static PlannedSegment judged(PlannedSegment change, WriteOutcome outcome) {
        return outcome instanceof WriteOutcome.Done
                ? change
                : change.turned(SegmentAction.CHANGED, "the catalogue did not take it: " + outcome);
    }
}
