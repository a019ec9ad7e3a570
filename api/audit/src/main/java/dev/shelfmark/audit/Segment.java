package dev.shelfmark.audit;

import dev.shelfmark.store.SegmentRecord;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * A log segment in remote storage. Each upload attempt has its own id, so several segments of a partition can have
 * the same offsets, for example after a failed upload or a leader change.
 *
 * @param partition the partition
 * @param id the segment's id, which storage plugins use in the keys of its objects
 * @param startOffset the first offset
 * @param endOffset the last offset
 * @param state the stage of its upload or deletion
 * @param sizeInBytes the size of Kafka's log segment file, without indexes and before the storage plugin compresses it
 * @param maxTimestamp the timestamp of its newest record, which Kafka uses to apply {@code retention.ms}; empty if it
 *     is unknown. Producers set the timestamps, unless the topic has {@code message.timestamp.type=LogAppendTime}
 * @param leaderEpochs the leader epochs of its records in ascending order; at least one
 * @param txnIndexEmpty true if the segment is known to contain no aborted transactions
 * @param customMetadata what the storage plugin stored with the segment, in its own format; empty if it stored
 *     nothing. The bytes may include encryption keys, so take care where you print them
 * @param brokerId the broker that made the last change; negative if {@code shelfmark repair} changed the segment's state.
 *     A row that was restored from the bucket names the broker that uploaded the segment
 * @param changedAt the time of the last change, by the clock of that broker or of the repair. For a row that was
 *     restored from the bucket, this is the time at which the objects were written
 * @param version the partition's {@linkplain Change#version version} at the last change
 * @param finishedVersion the partition's version when the upload finished, or 0 if the upload never finished
 */
public record Segment(
        Partition partition,
        String id,
        long startOffset,
        long endOffset,
        State state,
        long sizeInBytes,
        Optional<Instant> maxTimestamp,
        List<LeaderEpoch> leaderEpochs,
        boolean txnIndexEmpty,
        Optional<ByteBuffer> customMetadata,
        int brokerId,
        Instant changedAt,
        long version,
        long finishedVersion) {

    /** Creates a segment with a copy of the list of epochs. */
    public Segment {
        leaderEpochs = List.copyOf(leaderEpochs);
    }

    /** Returns the storage plugin's metadata in a new read-only buffer, so that reading it does not change this segment. */
    @Override
    public Optional<ByteBuffer> customMetadata() {
        return customMetadata.map(ByteBuffer::asReadOnlyBuffer);
    }

    /**
     * Whether this is no segment, but the record of a gap that an operator has given up with {@code shelfmark repair}.
     * It has the gap's offsets and leader epochs, and {@link #changedAt} says when they were given up. Its state is
     * {@link State#DELETE_SEGMENT_FINISHED}, its {@link #brokerId} is -4, and it is not purged while the gap lasts. When
     * a repair ends the record, the broker id becomes -5, and only {@link #standsForGap} remains true.
     */
    public boolean isGivenUpGap() {
        return state == State.DELETE_SEGMENT_FINISHED && brokerId == SegmentRecord.GIVEN_UP_GAP;
    }

    /**
     * Whether this is the record of a {@linkplain #isGivenUpGap given-up gap}, even if a repair has ended it. Such a record
     * has never had objects, and counts in no {@link Totals}, so leave it out when you count deleted segments yourself.
     */
    public boolean standsForGap() {
        return isGivenUpGap() || (state == State.DELETE_SEGMENT_FINISHED && brokerId == SegmentRecord.ENDED_GAP);
    }

    /** The states of a segment, with Kafka's names. */
    public enum State {
        /** The upload has begun. Some objects may exist, but the segment cannot be read. */
        COPY_SEGMENT_STARTED,
        /** The upload is complete. Brokers read only segments in this state. */
        COPY_SEGMENT_FINISHED,
        /** The deletion has begun. The segment cannot be read, but its objects may still exist. */
        DELETE_SEGMENT_STARTED,
        /** The objects are deleted. The row stays for {@code deleted.segments.retention.ms}, which is 7 days by default. */
        DELETE_SEGMENT_FINISHED
    }

    /**
     * The offsets of one leader epoch within a segment.
     *
     * @param epoch the leader epoch
     * @param startOffset the epoch's first offset in the segment
     * @param endOffset the epoch's last offset in the segment, which is below {@code startOffset} if the epoch is empty
     */
    public record LeaderEpoch(int epoch, long startOffset, long endOffset) {

        /** Whether the epoch's leader wrote no records into the segment. */
        public boolean isEmpty() {
            return endOffset < startOffset;
        }
    }
}
