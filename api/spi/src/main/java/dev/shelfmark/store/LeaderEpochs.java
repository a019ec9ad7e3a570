package dev.shelfmark.store;

import java.util.Arrays;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The leader epochs of one segment in ascending order, each with the offset at which it starts in that segment.
 * Immutable. If two consecutive epochs have the same start offset, the first epoch is empty; Kafka keeps such epochs,
 * and so does this class. The data is kept in two arrays rather than a map, because a broker may hold millions of
 * instances.
 */
public final class LeaderEpochs {

    private final int[] epochs;
    private final long[] startOffsets;

    private LeaderEpochs(int[] epochs, long[] startOffsets) {
        if (epochs.length == 0 || epochs.length != startOffsets.length) {
            throw new IllegalArgumentException("a segment has at least one leader epoch, each with a start offset; got "
                    + epochs.length + " epochs and " + startOffsets.length + " offsets");
        }
        for (int i = 1; i < epochs.length; i++) {
            if (epochs[i - 1] >= epochs[i]) {
                throw new IllegalArgumentException("leader epochs must ascend: " + epochs[i - 1] + ", " + epochs[i]);
            }
        }
        this.epochs = epochs;
        this.startOffsets = startOffsets;
    }

    /** Creates the epochs of a segment that lies entirely within one epoch. */
    public static LeaderEpochs of(int epoch, long startOffset) {
        return new LeaderEpochs(new int[] {epoch}, new long[] {startOffset});
    }

    /** Copies a map from epoch to start offset, which must be in natural order. */
    public static LeaderEpochs of(SortedMap<Integer, Long> startOffsetByEpoch) {
        int[] epochs = new int[startOffsetByEpoch.size()];
        long[] startOffsets = new long[epochs.length];
        int i = 0;
        for (Map.Entry<Integer, Long> entry : startOffsetByEpoch.entrySet()) {
            epochs[i] = entry.getKey();
            startOffsets[i++] = entry.getValue();
        }
        return new LeaderEpochs(epochs, startOffsets);
    }

    /** Copies two parallel arrays, which must be sorted by ascending epoch. */
    public static LeaderEpochs of(int[] epochs, long[] startOffsets) {
        // clone() is a call into the JVM until the C2 compiler has optimised it, which slows down large loads.
        return new LeaderEpochs(Arrays.copyOf(epochs, epochs.length), Arrays.copyOf(startOffsets, startOffsets.length));
    }

    /** Returns the number of epochs, at least one. */
    public int size() {
        return epochs.length;
    }

    /** Returns the epoch at a position, counted from 0. */
    public int epoch(int position) {
        return epochs[position];
    }

    /** Returns the highest epoch. */
    public int lastEpoch() {
        return epochs[epochs.length - 1];
    }

    /** Returns the first offset of the epoch at a position, counted from 0. */
    public long startOffset(int position) {
        return startOffsets[position];
    }

    /** Returns the position of an epoch, or a negative number if the segment does not have it. */
    public int position(int epoch) {
        return Arrays.binarySearch(epochs, epoch);
    }

    /**
     * Returns the last offset of the epoch at a position: one less than the next epoch's start offset, or the segment's
     * end offset for the last epoch. It is below the epoch's start offset if the epoch is empty.
     *
     * <p>This is Kafka's rule. If the epochs are inconsistent, the result can be above the segment's end offset. We
     * accept that, so that our highest offsets always equal those of Kafka's own cache. Use {@link #heldEndOffset} for
     * offsets that the segment really holds.
     */
    public long endOffset(int position, long segmentEndOffset) {
        return position + 1 < epochs.length ? startOffsets[position + 1] - 1 : segmentEndOffset;
    }

    /** Same as {@link #endOffset}, but never above the segment's end offset. */
    public long heldEndOffset(int position, long segmentEndOffset) {
        return Math.min(segmentEndOffset, endOffset(position, segmentEndOffset));
    }

    /**
     * Whether the epoch at a position contains an offset, as defined by {@link #endOffset}. Returns false for a
     * negative position.
     */
    public boolean holds(int position, long offset, long segmentEndOffset) {
        return position >= 0 && startOffsets[position] <= offset && offset <= endOffset(position, segmentEndOffset);
    }

    /** Returns a new map from epoch to start offset. */
    public NavigableMap<Integer, Long> toMap() {
        NavigableMap<Integer, Long> map = new TreeMap<>();
        for (int i = 0; i < epochs.length; i++) {
            map.put(epochs[i], startOffsets[i]);
        }
        return map;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof LeaderEpochs that
                && Arrays.equals(epochs, that.epochs)
                && Arrays.equals(startOffsets, that.startOffsets);
    }

    @Override
    public int hashCode() {
        return 31 * Arrays.hashCode(epochs) + Arrays.hashCode(startOffsets);
    }

    @Override
    public String toString() {
        return toMap().toString();
    }
}
