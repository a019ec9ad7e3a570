package dev.shelfmark.catalogue.index;

import dev.shelfmark.store.CustomMetadata;
import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Up to {@link #MAX_SIZE} consecutive segments, stored as one array per field. This takes about 88 bytes per segment, a
 * fraction of what an object for each segment would take. Never empty. Immutable, so readers need no lock.
 */
final class SegmentChunk {

    /** Large enough to make the arrays' headers negligible, small enough to copy a chunk in about a microsecond. */
    static final int MAX_SIZE = 128;

    private static final int STATE_BITS = 0b11;
    private static final int TXN_INDEX_EMPTY_BIT = 0b100;

    private final long[] idHigh;
    private final long[] idLow;
    private final long[] startOffset;
    private final long[] endOffset;
    private final long[] maxTimestampMs;
    private final long[] eventTimestampMs;
    private final long[] version;
    private final long[] finishedVersion;
    private final int[] sizeInBytes;
    private final int[] brokerId;
    private final int[] firstEpoch;
    private final byte[] flags;

    /**
     * Null if every segment has a single epoch that starts at its start offset. In that case {@code firstEpoch} is
     * enough.
     */
    private final @Nullable LeaderEpochs @Nullable [] leaderEpochs;

    /** Null if no segment has custom metadata. */
    private final @Nullable CustomMetadata @Nullable [] customMetadata;

    private final long maxEndOffset;
    private final int minEpoch;
    private final int maxEpoch;
    private final boolean anyTxnIndex;

    SegmentChunk(List<SegmentRecord> segments) {
        int size = segments.size();
        idHigh = new long[size];
        idLow = new long[size];
        startOffset = new long[size];
        endOffset = new long[size];
        maxTimestampMs = new long[size];
        eventTimestampMs = new long[size];
        version = new long[size];
        finishedVersion = new long[size];
        sizeInBytes = new int[size];
        brokerId = new int[size];
        firstEpoch = new int[size];
        flags = new byte[size];
        @Nullable LeaderEpochs[] epochs = new LeaderEpochs[size];
        @Nullable CustomMetadata[] custom = new CustomMetadata[size];
        boolean anyEpochs = false;
        boolean anyCustom = false;
        boolean txnIndex = false;
        long maxEnd = Long.MIN_VALUE;
        int lowestEpoch = Integer.MAX_VALUE;
        int highestEpoch = Integer.MIN_VALUE;
        for (int i = 0; i < size; i++) {
            SegmentRecord segment = segments.get(i);
            LeaderEpochs of = segment.leaderEpochs();
            idHigh[i] = segment.segmentId().getMostSignificantBits();
            idLow[i] = segment.segmentId().getLeastSignificantBits();
            startOffset[i] = segment.startOffset();
            endOffset[i] = segment.endOffset();
            maxTimestampMs[i] = segment.maxTimestampMs();
            eventTimestampMs[i] = segment.eventTimestampMs();
            version[i] = segment.version();
            finishedVersion[i] = segment.finishedVersion();
            sizeInBytes[i] = segment.sizeInBytes();
            brokerId[i] = segment.brokerId();
            firstEpoch[i] = of.epoch(0);
            flags[i] = (byte) (segment.state().code() | (segment.txnIndexEmpty() ? TXN_INDEX_EMPTY_BIT : 0));
            if (of.size() > 1 || of.startOffset(0) != segment.startOffset()) {
                epochs[i] = of;
                anyEpochs = true;
            }
            custom[i] = segment.customMetadata();
            anyCustom |= segment.customMetadata() != null;
            txnIndex |= finishedWithTxnIndex(i);
            if (finished(i)) {
                maxEnd = Math.max(maxEnd, segment.endOffset());
            }
            lowestEpoch = Math.min(lowestEpoch, of.epoch(0));
            highestEpoch = Math.max(highestEpoch, of.epoch(of.size() - 1));
        }
        leaderEpochs = anyEpochs ? epochs : null;
        customMetadata = anyCustom ? custom : null;
        maxEndOffset = maxEnd;
        minEpoch = lowestEpoch;
        maxEpoch = highestEpoch;
        anyTxnIndex = txnIndex;
    }

    int size() {
        return startOffset.length;
    }

    long firstStartOffset() {
        return startOffset[0];
    }

    long lastStartOffset() {
        return startOffset[startOffset.length - 1];
    }

    /** Returns the highest end offset of the finished segments, so that a lookup skips chunks of failed uploads. */
    long maxEndOffset() {
        return maxEndOffset;
    }

    boolean mayHaveEpoch(int epoch) {
        return minEpoch <= epoch && epoch <= maxEpoch;
    }

    /** Whether any finished segment in this chunk may have a transaction index. */
    boolean anyTxnIndex() {
        return anyTxnIndex;
    }

    long startOffset(int i) {
        return startOffset[i];
    }

    long endOffset(int i) {
        return endOffset[i];
    }

    int sizeInBytes(int i) {
        return sizeInBytes[i];
    }

    long finishedVersion(int i) {
        return finishedVersion[i];
    }

    boolean finished(int i) {
        return (flags[i] & STATE_BITS) == SegmentState.COPY_SEGMENT_FINISHED.code();
    }

    boolean finishedWithTxnIndex(int i) {
        return finished(i) && (flags[i] & TXN_INDEX_EMPTY_BIT) == 0;
    }

    /** Raises the given highest offsets, by epoch, to the ends of the finished segments. */
    void raiseHighestOffsets(Map<Integer, Long> highest) {
        for (int i = 0; i < size(); i++) {
            if (finished(i)) {
                LeaderEpochs epochs = allEpochs(i);
                for (int position = 0; position < epochs.size(); position++) {
                    highest.merge(epochs.epoch(position), epochs.endOffset(position, endOffset[i]), Math::max);
                }
            }
        }
    }

    boolean hasId(int i, UUID id) {
        return idHigh[i] == id.getMostSignificantBits() && idLow[i] == id.getLeastSignificantBits();
    }

    /**
     * Returns how many segments have one of these ids.
     *
     * @param lowerHalves the lower 64 bits of each id, sorted; they rule out most segments cheaply
     */
    int countAmong(Set<UUID> ids, long[] lowerHalves) {
        int count = 0;
        for (int i = 0; i < size(); i++) {
            if (Arrays.binarySearch(lowerHalves, idLow[i]) >= 0 && ids.contains(new UUID(idHigh[i], idLow[i]))) {
                count++;
            }
        }
        return count;
    }

    boolean hasEpoch(int i, int epoch) {
        LeaderEpochs epochs = epochs(i);
        return epochs == null ? firstEpoch[i] == epoch : epochs.position(epoch) >= 0;
    }

    /** Whether the segment's range within the epoch holds the offset. */
    boolean holds(int i, int epoch, long offset) {
        LeaderEpochs epochs = epochs(i);
        if (epochs == null) {
            return firstEpoch[i] == epoch && startOffset[i] <= offset && offset <= endOffset[i];
        }
        return epochs.holds(epochs.position(epoch), offset, endOffset[i]);
    }

    /** Returns the last offset that the segment holds in an epoch, which it must have. */
    long lastOffsetIn(int i, int epoch) {
        LeaderEpochs epochs = epochs(i);
        return epochs == null ? endOffset[i] : epochs.heldEndOffset(epochs.position(epoch), endOffset[i]);
    }

    /** Whether the segment has records of the epoch at or after the offset. */
    boolean reaches(int i, int epoch, long offset) {
        LeaderEpochs epochs = epochs(i);
        if (epochs == null) {
            return firstEpoch[i] == epoch && endOffset[i] >= offset;
        }
        int position = epochs.position(epoch);
        if (position < 0) {
            return false;
        }
        long end = epochs.heldEndOffset(position, endOffset[i]);
        return end >= offset && end >= epochs.startOffset(position);
    }

    /** Returns the last position whose segment starts at or before the offset, or -1. */
    int floor(long offset) {
        return floor(startOffset, offset);
    }

    /** Returns the last position in an ascending array whose value is at most the offset, or -1. */
    static int floor(long[] offsets, long offset) {
        int low = 0;
        int high = offsets.length - 1;
        while (low <= high) {
            int middle = (low + high) >>> 1;
            if (offsets[middle] <= offset) {
                low = middle + 1;
            } else {
                high = middle - 1;
            }
        }
        return high;
    }

    SegmentRecord segment(int i) {
        return SegmentRecord.builder(new UUID(idHigh[i], idLow[i]), startOffset[i], endOffset[i], allEpochs(i))
                .state(SegmentState.ofCode(flags[i] & STATE_BITS))
                .maxTimestampMs(maxTimestampMs[i])
                .sizeInBytes(sizeInBytes[i])
                .txnIndexEmpty((flags[i] & TXN_INDEX_EMPTY_BIT) != 0)
                .customMetadata(customMetadata == null ? null : customMetadata[i])
                .brokerId(brokerId[i])
                .eventTimestampMs(eventTimestampMs[i])
                .version(version[i])
                .finishedVersion(finishedVersion[i])
                .build();
    }

    /** Returns the segments in a new, modifiable list. */
    List<SegmentRecord> segments() {
        List<SegmentRecord> all = new ArrayList<>(size() + 1);
        for (int i = 0; i < size(); i++) {
            all.add(segment(i));
        }
        return all;
    }

    private @Nullable LeaderEpochs epochs(int i) {
        return leaderEpochs == null ? null : leaderEpochs[i];
    }

    private LeaderEpochs allEpochs(int i) {
        LeaderEpochs epochs = epochs(i);
        return epochs == null ? LeaderEpochs.of(firstEpoch[i], startOffset[i]) : epochs;
    }
}
