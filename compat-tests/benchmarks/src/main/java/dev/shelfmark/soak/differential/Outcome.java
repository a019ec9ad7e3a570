package dev.shelfmark.soak.differential;

import java.util.BitSet;
import java.util.List;
import java.util.StringJoiner;
import java.util.function.LongToIntFunction;

/**
 * What a cluster has left of a partition.
 *
 * @param served the numbers of the protected records that a consumer gets
 * @param objects the segments in the remote storage, by start offset
 * @param recordsBelow returns the number of records that were written below an offset
 */
record Outcome(BitSet served, long logStartOffset, List<StoredSegment> objects, LongToIntFunction recordsBelow) {

    /** Reads a partition of the topic that exists now. */
    static Outcome of(LiveTopic topic, int partition, int firstProtected) {
        LivePartition log = topic.partition(partition);
        return new Outcome(
                log.served(firstProtected),
                log.logStartOffset(),
                StoredSegment.in(topic.objects(partition)),
                log::recordsBelow);
    }

    /** Returns the number of records up to the end of an object. */
    int recordsThrough(StoredSegment object) {
        return recordsBelow.applyAsInt(object.endOffset() + 1);
    }

    /** Returns the number of the first record that is still in the log or in any object. */
    int firstKept() {
        long firstStored = objects.isEmpty() ? Long.MAX_VALUE : objects.get(0).startOffset();
        return recordsBelow.applyAsInt(Math.min(logStartOffset, firstStored));
    }

    /** Formats numbers as ranges, such as "0-95, 120-122". */
    static String ranges(BitSet numbers) {
        StringJoiner ranges = new StringJoiner(", ").setEmptyValue("none");
        for (int from = numbers.nextSetBit(0); from >= 0; from = numbers.nextSetBit(numbers.nextClearBit(from))) {
            ranges.add(from + "-" + (numbers.nextClearBit(from) - 1));
        }
        return ranges.toString();
    }

    @Override
    public String toString() {
        BitSet stored = new BitSet();
        objects.forEach(object -> stored.set((int) object.startOffset(), (int) object.endOffset() + 1));
        return "log start offset " + logStartOffset + ", " + objects.size() + " objects with the offsets "
                + ranges(stored) + ", protected records served: " + ranges(served);
    }
}
