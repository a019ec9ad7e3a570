package dev.shelfmark.catalogue.rules;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_STARTED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_STARTED;

import dev.shelfmark.catalogue.rules.MetadataEvent.AddSegment;
import dev.shelfmark.catalogue.rules.MetadataEvent.UpdateSegment;
import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.TextualId;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Decides which changes to a segment are legal, and computes the resulting record. All methods are pure functions.
 *
 * <p>The transitions are those of Kafka's {@code RemoteLogSegmentState.isValidTransition}. Kafka's own manager drops an
 * illegal change and reports success. We report success only if what RemoteLogManager does next is harmless:
 * <table>
 * <caption>Illegal updates</caption>
 * <tr><th>update</th><th>state of the segment</th><th>outcome</th><th>reason</th></tr>
 * <tr><td>add</td><td>COPY_SEGMENT_FINISHED or later</td><td>refused</td><td>nothing is uploaded yet, and the next
 *     attempt uses another id</td></tr>
 * <tr><td>COPY_SEGMENT_FINISHED</td><td>unknown, in deletion or deleted</td><td>refused</td><td>after a success the
 *     broker counts the offsets as tiered and deletes its local copy</td></tr>
 * <tr><td>DELETE_*</td><td>unknown or deleted</td><td>ignored</td><td>a segment with several epochs is deleted once per
 *     epoch, and a failure would end the partition's retention cycle</td></tr>
 * <tr><td>DELETE_SEGMENT_FINISHED</td><td>not in deletion</td><td>refused</td><td>the segment must stay listed until
 *     Kafka deletes it again, starting with DELETE_SEGMENT_STARTED</td></tr>
 * </table>
 */
public final class SegmentLifecycle {

    private SegmentLifecycle() {}

    /** The record to write (empty if nothing changes) and the outcome to report. */
    public record Decision(Optional<SegmentRecord> next, WriteOutcome outcome) {

        private static Decision put(SegmentRecord next) {
            return new Decision(Optional.of(next), new WriteOutcome.Done(true));
        }

        private static Decision unchanged() {
            return new Decision(Optional.empty(), new WriteOutcome.Done(false));
        }

        private static Decision ignored(UUID segmentId, @Nullable SegmentState from, SegmentState to) {
            return new Decision(Optional.empty(), new WriteOutcome.Ignored(transition(segmentId, from, to)));
        }

        private static Decision refused(UUID segmentId, @Nullable SegmentState from, SegmentState to) {
            return new Decision(
                    Optional.empty(), new WriteOutcome.Refused(from == null, transition(segmentId, from, to)));
        }

        private static String transition(UUID segmentId, @Nullable SegmentState from, SegmentState to) {
            return "segment " + TextualId.of(segmentId) + " cannot go from " + (from == null ? "(unknown)" : from)
                    + " to " + to;
        }
    }

    /** Whether a segment may go from one state to another. Null stands for an unknown segment. */
    public static boolean isValidTransition(@Nullable SegmentState from, SegmentState to) {
        if (from == null) {
            return to == COPY_SEGMENT_STARTED;
        }
        return switch (from) {
            case COPY_SEGMENT_STARTED -> to != DELETE_SEGMENT_FINISHED;
            case COPY_SEGMENT_FINISHED -> to == COPY_SEGMENT_FINISHED || to == DELETE_SEGMENT_STARTED;
            case DELETE_SEGMENT_STARTED -> to == DELETE_SEGMENT_STARTED || to == DELETE_SEGMENT_FINISHED;
            case DELETE_SEGMENT_FINISHED -> to == DELETE_SEGMENT_FINISHED;
        };
    }

    /** Whether a partition's deletion may go from one state to another. */
    public static boolean isValidTransition(PartitionDeletion from, PartitionDeletion to) {
        return to == from
                || switch (from) {
                    case NONE -> to == PartitionDeletion.DELETE_PARTITION_MARKED;
                    case DELETE_PARTITION_MARKED -> to == PartitionDeletion.DELETE_PARTITION_STARTED;
                    case DELETE_PARTITION_STARTED -> to == PartitionDeletion.DELETE_PARTITION_FINISHED;
                    case DELETE_PARTITION_FINISHED, ALL_SEGMENTS_IN_DELETION -> false;
                };
    }

    /**
     * Applies the start of an upload. If the event is repeated before the upload has finished, the repeat replaces
     * every field.
     *
     * @param current the segment's record, or null if it is unknown
     * @param version the version to give the record if it changes
     */
    public static Decision decide(@Nullable SegmentRecord current, AddSegment event, long version) {
        SegmentRecord added = event.segment();
        if (!isValidTransition(current == null ? null : current.state(), COPY_SEGMENT_STARTED)) {
            return Decision.refused(added.segmentId(), current == null ? null : current.state(), COPY_SEGMENT_STARTED);
        }
        return putIfDifferent(
                current, added.toBuilder().version(version).finishedVersion(0).build());
    }

    /**
     * Applies an update. A repeated COPY_SEGMENT_FINISHED keeps the {@code finishedVersion}.
     *
     * @param current the segment's record, or null if it is unknown
     * @param version the version to give the record if it changes
     */
    public static Decision decide(@Nullable SegmentRecord current, UpdateSegment event, long version) {
        SegmentState target = event.state();
        if (current == null || !isValidTransition(current.state(), target)) {
            SegmentState from = current == null ? null : current.state();
            boolean late = target != COPY_SEGMENT_FINISHED && (from == null || from == DELETE_SEGMENT_FINISHED);
            return late
                    ? Decision.ignored(event.segmentId(), from, target)
                    : Decision.refused(event.segmentId(), from, target);
        }
        if (current.state() == DELETE_SEGMENT_FINISHED) {
            // The update is a repeat. Leave the record unchanged, because it may be about to be purged.
            return Decision.unchanged();
        }
        boolean finishedNow = target == COPY_SEGMENT_FINISHED && current.finishedVersion() == 0;
        return putIfDifferent(
                current,
                current.toBuilder()
                        .state(target)
                        .customMetadata(event.customMetadata())
                        .brokerId(event.brokerId())
                        .eventTimestampMs(event.eventTimestampMs())
                        .version(version)
                        .finishedVersion(finishedNow ? version : current.finishedVersion())
                        .build());
    }

    private static Decision putIfDifferent(@Nullable SegmentRecord current, SegmentRecord next) {
        return current != null && equalsIgnoringVersion(current, next) ? Decision.unchanged() : Decision.put(next);
    }

    private static boolean equalsIgnoringVersion(SegmentRecord current, SegmentRecord next) {
        return current.state() == next.state()
                && next.equals(current.toBuilder().version(next.version()).build());
    }
}
