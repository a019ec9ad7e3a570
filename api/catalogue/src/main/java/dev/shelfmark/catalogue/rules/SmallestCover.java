package dev.shelfmark.catalogue.rules;

import dev.shelfmark.store.SegmentRecord;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the segments that hold all of a log's tiered records in the fewest bytes. The others are <i>second copies</i>.
 *
 * <p>Replicas close their segments at different offsets, so a copy need not equal any other segment. For example, among
 * 0-9, 5-14, 10-19, 15-24 and 20-29, the second and the fourth are copies.
 *
 * @param <S> the type of a segment, whose first offset, last offset and size in bytes the three functions return
 */
public record SmallestCover<S>(ToLongFunction<S> start, ToLongFunction<S> end, ToLongFunction<S> size) {

    public static final SmallestCover<SegmentRecord> OF_ROWS =
            new SmallestCover<>(SegmentRecord::startOffset, SegmentRecord::endOffset, SegmentRecord::sizeInBytes);

    private static final int NO_SEGMENT = -1;

    /** One way to hold all records up to an offset: the segment at a position of the list, after an earlier cover. */
    private record Cover(
            int position, long upTo, long bytes, @Nullable Cover before) {}

    /**
     * Returns the second copies by start offset.
     *
     * @param segments finished segments of one lineage, in any order. Those below the log start offset are ignored
     */
    public List<S> secondCopies(Stream<S> segments, long logStart) {
        List<S> sorted = segments.filter(segment -> end.applyAsLong(segment) >= logStart)
                .sorted(Comparator.comparingLong(start))
                .toList();
        BitSet chosen = new BitSet();
        for (Cover cover = coverAll(sorted, logStart); cover != null; cover = cover.before) {
            if (cover.position != NO_SEGMENT) {
                chosen.set(cover.position);
            }
        }
        return IntStream.range(0, sorted.size())
                .filter(position -> !chosen.get(position))
                .mapToObj(sorted::get)
                .toList();
    }

    /** This is a search for the shortest path, in which each segment extends the smallest cover that reaches its start. */
    private Cover coverAll(List<S> sorted, long logStart) {
        Queue<Cover> covers =
                new PriorityQueue<>(Comparator.comparingLong(Cover::bytes).thenComparingInt(Cover::position));
        long highest = logStart - 1;
        covers.add(new Cover(NO_SEGMENT, highest, 0, null));
        for (int position = 0; position < sorted.size(); position++) {
            S segment = sorted.get(position);
            long previousOffset = start.applyAsLong(segment) - 1;
            Cover before = smallestUpTo(Math.min(previousOffset, highest), covers);
            if (previousOffset > highest) {
                // No segment has the offsets in between, so crossing them is free.
                covers.add(new Cover(NO_SEGMENT, previousOffset, before.bytes, before));
            }
            covers.add(new Cover(position, end.applyAsLong(segment), before.bytes + size.applyAsLong(segment), before));
            highest = Math.max(highest, end.applyAsLong(segment));
        }
        return smallestUpTo(highest, covers);
    }

    /** The offsets only rise from call to call, so a cover that is too short will never be needed again. */
    private static Cover smallestUpTo(long offset, Queue<Cover> covers) {
        while (covers.element().upTo < offset) {
            covers.remove();
        }
        return covers.element();
    }
}
