package dev.shelfmark.plugin.broker;

import java.util.SplittableRandom;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentId;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.jspecify.annotations.Nullable;

/**
 * A checksum of a partition's segment ids. It leaves out the segments with the highest start offset, so that neither
 * new uploads nor repeated upload attempts change it.
 *
 * <p>For example, the digest of segments that start at offsets 0, 100 and 200 covers the first two. A later list still matches if it
 * also has a segment at offset 300, but not if the segment at offset 0 is gone.
 *
 * @param below the highest start offset
 * @param sum the sum of the hashed ids of the segments that start below it
 */
record SegmentDigest(long below, long sum) {

    /**
     * Returns the digest after a deletion. If the digest had left out the deleted segment, the result matches no list
     * of segments.
     */
    SegmentDigest without(RemoteLogSegmentId deleted) {
        return new SegmentDigest(below, sum - hash(deleted));
    }

    private static long hash(RemoteLogSegmentId segment) {
        Uuid id = segment.id();
        return new SplittableRandom(31 * id.getMostSignificantBits() + id.getLeastSignificantBits()).nextLong();
    }

    /** Takes in segments in any order, and compares them with an earlier digest. Not thread-safe. */
    static final class Builder {
        private final @Nullable SegmentDigest earlier;
        private long sumAsEarlier;
        private long lowestStartOffset = Long.MAX_VALUE;
        private long highestStartOffset = -1;
        private long sumOfAll;
        private long sumOfHighest;

        Builder(@Nullable SegmentDigest earlier) {
            this.earlier = earlier;
        }

        void add(RemoteLogSegmentMetadata segment) {
            long hash = hash(segment.remoteLogSegmentId());
            long start = segment.startOffset();
            if (earlier != null && start < earlier.below) {
                sumAsEarlier += hash;
            }
            if (start > highestStartOffset) {
                highestStartOffset = start;
                sumOfHighest = 0;
            }
            if (start == highestStartOffset) {
                sumOfHighest += hash;
            }
            sumOfAll += hash;
            lowestStartOffset = Math.min(lowestStartOffset, start);
        }

        /** Whether there is an earlier digest, and it stands for other segments. */
        boolean differs() {
            return earlier != null && earlier.sum != sumAsEarlier;
        }

        long lowestStartOffset() {
            return lowestStartOffset;
        }

        /**
         * Returns null without segments: a new segment could then not be distinguished from a segment that has come
         * back.
         */
        @Nullable
        SegmentDigest build() {
            return highestStartOffset < 0 ? null : new SegmentDigest(highestStartOffset, sumOfAll - sumOfHighest);
        }
    }
}
