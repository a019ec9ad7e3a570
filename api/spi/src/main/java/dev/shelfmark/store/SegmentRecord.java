package dev.shelfmark.store;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The metadata of one remote log segment, which corresponds to Kafka's {@code RemoteLogSegmentMetadata}.
 *
 * @param segmentId unique within the partition; the broker creates one for each upload
 * @param startOffset the first offset, from 0
 * @param endOffset the last offset, inclusive; not below {@code startOffset}
 * @param leaderEpochs the leader epochs whose records the segment holds
 * @param state the segment's state
 * @param maxTimestampMs the highest record timestamp in milliseconds since 1970, or -1
 * @param sizeInBytes the size of the log segment's file
 * @param txnIndexEmpty true only if the segment is known to have no aborted transactions
 * @param customMetadata the RemoteStorageManager's bytes, or null
 * @param brokerId the broker that made the last change
 * @param eventTimestampMs that broker's clock at the last change, in milliseconds since 1970; for display, never for
 *     ordering
 * @param version the partition's version after the last change of this record
 * @param finishedVersion the partition's version at which the segment first became COPY_SEGMENT_FINISHED, or 0. Of two
 *     finished segments, the one with the higher value finished later
 */
public record SegmentRecord(
        UUID segmentId,
        long startOffset,
        long endOffset,
        LeaderEpochs leaderEpochs,
        SegmentState state,
        long maxTimestampMs,
        int sizeInBytes,
        boolean txnIndexEmpty,
        @Nullable CustomMetadata customMetadata,
        int brokerId,
        long eventTimestampMs,
        long version,
        long finishedVersion) {

    /** The {@code brokerId} of a record that {@linkplain #isGivenUpGap stands for a given-up gap}. */
    public static final int GIVEN_UP_GAP = -4;

    /** The {@code brokerId} of such a record once a repair has ended it. */
    public static final int ENDED_GAP = -5;

    public SegmentRecord {
        Objects.requireNonNull(segmentId, "segmentId");
        Objects.requireNonNull(leaderEpochs, "leaderEpochs");
        Objects.requireNonNull(state, "state");
        if (startOffset < 0 || endOffset < startOffset) {
            throw new IllegalArgumentException("segment " + TextualId.of(segmentId) + " has offsets " + startOffset
                    + " to " + endOffset + "; they must be from 0 and ascend");
        }
    }

    /** Whether the segment is COPY_SEGMENT_FINISHED, the only state in which it can be read. */
    public boolean finished() {
        return state == SegmentState.COPY_SEGMENT_FINISHED;
    }

    /**
     * Whether this record stands for offsets that an operator has given up, rather than for a segment. It counts as a
     * deleted segment, so that brokers ignore it, but a store must never purge it. A repair ends the record by replacing
     * it with one that has {@link #ENDED_GAP}, and the retention of deleted segments counts from then.
     */
    public boolean isGivenUpGap() {
        return brokerId == GIVEN_UP_GAP && !state.live();
    }

    /** Whether this is the record of a given-up gap, ended or not, so that it has never had objects. */
    public boolean standsForGap() {
        return (brokerId == GIVEN_UP_GAP || brokerId == ENDED_GAP) && !state.live();
    }

    /** Whether the offset is between the segment's start and end offsets, regardless of the epoch. */
    public boolean holds(long offset) {
        return startOffset <= offset && offset <= endOffset;
    }

    /** The offsets of one leader epoch within a segment. The range is never empty and, like the segment, includes its end. */
    public record EpochRange(int epoch, long start, long end) {
        /** Returns the offset after the range. */
        public long endExclusive() {
            return end + 1;
        }
    }

    /**
     * Returns the range of each non-empty epoch, in ascending order. The ranges are clipped to the segment's own
     * offsets, even if the epochs extend beyond them.
     */
    public List<EpochRange> epochRanges() {
        List<EpochRange> ranges = new ArrayList<>();
        for (int i = 0; i < leaderEpochs.size(); i++) {
            long start = Math.max(startOffset, leaderEpochs.startOffset(i));
            long end = leaderEpochs.heldEndOffset(i, endOffset);
            if (start <= end) {
                ranges.add(new EpochRange(leaderEpochs.epoch(i), start, end));
            }
        }
        return ranges;
    }

    /**
     * Returns a builder whose defaults describe an upload that has just begun: COPY_SEGMENT_STARTED, no timestamp, size
     * 0, possibly a transaction index, no custom metadata, broker 0, no versions.
     */
    public static Builder builder(UUID segmentId, long startOffset, long endOffset, LeaderEpochs leaderEpochs) {
        return new Builder(segmentId, startOffset, endOffset, leaderEpochs);
    }

    /** Returns a builder that starts with this record's values. */
    public Builder toBuilder() {
        return builder(segmentId, startOffset, endOffset, leaderEpochs)
                .state(state)
                .maxTimestampMs(maxTimestampMs)
                .sizeInBytes(sizeInBytes)
                .txnIndexEmpty(txnIndexEmpty)
                .customMetadata(customMetadata)
                .brokerId(brokerId)
                .eventTimestampMs(eventTimestampMs)
                .version(version)
                .finishedVersion(finishedVersion);
    }

    /** Builds a record from named values, described at {@link SegmentRecord}. Not thread-safe. */
    public static final class Builder {

        private final UUID segmentId;
        private final long startOffset;
        private final long endOffset;
        private final LeaderEpochs leaderEpochs;
        private SegmentState state = SegmentState.COPY_SEGMENT_STARTED;
        private long maxTimestampMs = -1;
        private int sizeInBytes;
        private boolean txnIndexEmpty;
        private @Nullable CustomMetadata customMetadata;
        private int brokerId;
        private long eventTimestampMs;
        private long version;
        private long finishedVersion;

        private Builder(UUID segmentId, long startOffset, long endOffset, LeaderEpochs leaderEpochs) {
            this.segmentId = segmentId;
            this.startOffset = startOffset;
            this.endOffset = endOffset;
            this.leaderEpochs = leaderEpochs;
        }

        /** Sets the segment's state. */
        public Builder state(SegmentState value) {
            state = value;
            return this;
        }

        /** Sets the largest record timestamp in the segment, in milliseconds since 1970. */
        public Builder maxTimestampMs(long value) {
            maxTimestampMs = value;
            return this;
        }

        /** Sets the size of the segment's log file in bytes. */
        public Builder sizeInBytes(int value) {
            sizeInBytes = value;
            return this;
        }

        /** Sets whether the segment is known to have no aborted transactions. */
        public Builder txnIndexEmpty(boolean value) {
            txnIndexEmpty = value;
            return this;
        }

        /** Sets the custom metadata that the storage plugin returned for the segment, or null if there is none. */
        public Builder customMetadata(@Nullable CustomMetadata value) {
            customMetadata = value;
            return this;
        }

        /** Sets the broker that reported the last change. */
        public Builder brokerId(int value) {
            brokerId = value;
            return this;
        }

        /** Sets the time of the last change, in milliseconds since 1970. */
        public Builder eventTimestampMs(long value) {
            eventTimestampMs = value;
            return this;
        }

        /** Sets the partition's version after the segment's last change. */
        public Builder version(long value) {
            version = value;
            return this;
        }

        /** Sets the partition's version at which the upload finished, or 0 if it has not finished. */
        public Builder finishedVersion(long value) {
            finishedVersion = value;
            return this;
        }

        /**
         * Creates the record.
         *
         * @throws IllegalArgumentException if the start offset is negative or above the end offset
         */
        public SegmentRecord build() {
            return new SegmentRecord(
                    segmentId,
                    startOffset,
                    endOffset,
                    leaderEpochs,
                    state,
                    maxTimestampMs,
                    sizeInBytes,
                    txnIndexEmpty,
                    customMetadata,
                    brokerId,
                    eventTimestampMs,
                    version,
                    finishedVersion);
        }
    }
}
