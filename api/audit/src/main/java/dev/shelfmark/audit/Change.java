package dev.shelfmark.audit;

import java.time.Instant;
import java.util.Optional;

/**
 * An entry of a partition's history: a change of a segment's state, or a step in the deletion of the whole partition.
 *
 * @param partition the partition
 * @param version the partition's version after the change. Order a partition's changes by their versions, and not by
 *     their times. A version can have 19 digits, so write it as a string if JavaScript is to read it
 * @param recordedAt when the change was committed, by the database's clock on PostgreSQL, or the broker's on DynamoDB
 * @param changedAt when the broker reported the change, by its own clock; empty if it gave no time
 * @param brokerId the broker that made the change; negative if {@code shelfmark repair} made it, or if it is unknown
 * @param segmentId the segment that changed; empty if the change is about the whole partition
 * @param segment that segment as it is now, from which you can get its offsets, for example; empty if the change is
 *     about the whole partition, if the segment's row has been purged, or if an unreadable row of the partition was
 *     reported
 * @param from the previous state; empty if the segment was new, or the partition was not being deleted
 * @param to the new state
 * @param reason why the change was made; empty for an ordinary upload, and if the reason is unknown
 */
public record Change(
        Partition partition,
        long version,
        Instant recordedAt,
        Optional<Instant> changedAt,
        int brokerId,
        Optional<String> segmentId,
        Optional<Segment> segment,
        Optional<State> from,
        State to,
        Optional<Reason> reason) {

    /** The state of a segment or of a partition's deletion, before or after a change. */
    public enum State {
        /** See {@link Segment.State#COPY_SEGMENT_STARTED}. */
        COPY_SEGMENT_STARTED,
        /** See {@link Segment.State#COPY_SEGMENT_FINISHED}. */
        COPY_SEGMENT_FINISHED,
        /** See {@link Segment.State#DELETE_SEGMENT_STARTED}. */
        DELETE_SEGMENT_STARTED,
        /** See {@link Segment.State#DELETE_SEGMENT_FINISHED}. */
        DELETE_SEGMENT_FINISHED,
        /** The first of Kafka's three steps in deleting a partition, which current brokers do not report. */
        DELETE_PARTITION_MARKED,
        /** The second step in deleting a partition. */
        DELETE_PARTITION_STARTED,
        /** The last step in deleting a partition. */
        DELETE_PARTITION_FINISHED
    }

    /** Why a segment changed, as far as Kafka lets a plugin know. */
    public enum Reason {
        /** Retention, {@code kafka-delete-records.sh} or an unclean election. Kafka does not say which of these it was. */
        EXPIRATION,
        /** The topic was deleted, or its tiering was turned off with {@code remote.log.delete.on.disable}. */
        TOPIC_DELETION,
        /** The database lost the change in a failover, and a broker replayed it from its journal. */
        WRITTEN_AGAIN
    }
}
