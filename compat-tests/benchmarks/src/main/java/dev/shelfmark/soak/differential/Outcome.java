package dev.shelfmark.soak.differential;

import java.util.BitSet;
import java.util.List;
import java.util.Set;
import java.util.StringJoiner;
import java.util.function.LongToIntFunction;

/**
 * What a cluster has left of a partition.
 *
 * @param served the numbers of the protected records that a consumer gets
 * @param objects the segments in the remote storage, by start offset
 * @param discarded the manifests that Kafka was told to delete when tiering was turned off
 * @param recordsBelow returns the number of records that were written below an offset
 */
record Outcome(
        BitSet served,
        long logStartOffset,
        long localStartOffset,
        List<StoredSegment> objects,
        Set<String> discarded,
        LongToIntFunction recordsBelow) {

    /** Reads a partition of the topic that exists now. */
    static Outcome of(LiveTopic topic, int partition, int firstProtected) {
        LivePartition log = topic.partition(partition);
        return new Outcome(
                log.served(firstProtected),
                log.logStartOffset(),
                log.localStartOffset(),
                StoredSegment.in(topic.objects(partition)),
                topic.discarded(),
                log::recordsBelow);
    }

    /** Returns the number of records up to the end of an object. */
    int recordsThrough(StoredSegment object) {
        return recordsBelow.applyAsInt(object.endOffset() + 1);
    }

    /** Returns the number of the first record at or after the log start offset. */
    int firstInLog() {
        return recordsBelow.applyAsInt(logStartOffset);
    }

    /** Returns the number of the first record that is still in the log or in any object. */
    int firstKept() {
        long firstStored = objects.isEmpty() ? Long.MAX_VALUE : objects.get(0).startOffset();
        return recordsBelow.applyAsInt(Math.min(logStartOffset, firstStored));
    }

    /** Returns the number of the first record that is still waiting for its upload. */
    int firstWaiting() {
        return recordsBelow.applyAsInt(
                Math.max(logStartOffset, offsetsIn(objects).length()));
    }

    /** Returns whether some offsets of the log are neither in an object nor on the leader's disk. */
    boolean hasGap() {
        return offsetsIn(objects).nextClearBit((int) logStartOffset) < localStartOffset;
    }

    /** Returns the objects from before tiering was turned off whose offsets have all been uploaded again since. */
    List<StoredSegment> replaced() {
        BitSet uploadedAgain = offsetsIn(objects.stream()
                .filter(object -> !discarded.contains(object.manifest()))
                .toList());
        return objects.stream()
                .filter(object -> discarded.contains(object.manifest()))
                .filter(object -> uploadedAgain.nextClearBit((int) object.startOffset()) > object.endOffset())
                .toList();
    }

    private static BitSet offsetsIn(List<StoredSegment> objects) {
        BitSet offsets = new BitSet();
        objects.forEach(object -> offsets.set((int) object.startOffset(), (int) object.endOffset() + 1));
        return offsets;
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
        return "log start offset " + logStartOffset + ", on disk from " + localStartOffset + ", " + objects.size()
                + " objects with the offsets " + ranges(offsetsIn(objects)) + ", protected records served: "
                + ranges(served);
    }
}
