package dev.shelfmark.store;

import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** An entry in a partition's history. */
public sealed interface StateChange {

    /**
     * Returns the partition's version after the change. Versions order the changes. A gap means that a change was not
     * recorded.
     */
    long version();

    /** Returns the broker that reported the change. */
    int brokerId();

    /**
     * Returns the time of the update by the reporting broker's clock, in milliseconds since 1970; for display, never
     * for ordering.
     */
    long eventTimestampMs();

    /**
     * A change to a segment.
     *
     * @param segmentId the segment
     * @param from the state before, or null if the segment was unknown. Equal to {@code to} if a repeated update
     *     changed something else
     * @param to the state after
     * @param reason why the segment was deleted, or {@code WRITTEN_AGAIN} for a replayed change; null for an ordinary
     *     upload, or if the reason is not known
     */
    record OfSegment(
            long version,
            UUID segmentId,
            @Nullable SegmentState from,
            SegmentState to,
            int brokerId,
            long eventTimestampMs,
            @Nullable StateChangeReason reason)
            implements StateChange {

        /** A change without a reason. */
        public OfSegment(
                long version,
                UUID segmentId,
                @Nullable SegmentState from,
                SegmentState to,
                int brokerId,
                long eventTimestampMs) {
            this(version, segmentId, from, to, brokerId, eventTimestampMs, null);
        }

        public OfSegment {
            Objects.requireNonNull(segmentId, "segmentId");
            Objects.requireNonNull(to, "to");
        }
    }

    /**
     * A step in the deletion of the whole partition.
     *
     * @param from the state before
     * @param to the state after
     */
    record OfPartition(long version, PartitionDeletion from, PartitionDeletion to, int brokerId, long eventTimestampMs)
            implements StateChange {
        public OfPartition {
            Objects.requireNonNull(from, "from");
            Objects.requireNonNull(to, "to");
        }
    }
}
