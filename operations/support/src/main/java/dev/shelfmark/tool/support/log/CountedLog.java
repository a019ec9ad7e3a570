package dev.shelfmark.tool.support.log;

import dev.shelfmark.catalogue.rules.SmallestCover;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.tool.support.kafka.PartitionLog;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A partition's log as Kafka's retention adds it up, from which follows what retention deletes.
 *
 * @param segments the tiered segments that retention sees, oldest first. Kafka's order among segments with the same start
 *     is not ours to know, so the smallest comes first, which would go soonest
 * @param start the log start offset
 * @param untieredBytes the size of the records that only the brokers have, which Kafka counts too
 */
public record CountedLog(List<SegmentRecord> segments, long start, long untieredBytes) {

    /**
     * What one cycle of retention does.
     *
     * @param newStart the log start offset afterwards. All segments below it are deleted, whether they were counted or not
     * @param oldestKept null if the cycle keeps no segment
     * @param bytesAfterOldest the size of the log without {@code oldestKept}
     */
    public record Cycle(long newStart, @Nullable SegmentRecord oldestKept, long bytesAfterOldest) {
        public boolean deletes(SegmentRecord segment) {
            return segment.endOffset() < newStart;
        }
    }

    /** Counts a log's segments as Kafka's own manager lists them, which includes second copies. */
    public static CountedLog withoutPlugin(Collection<SegmentRecord> segments, long start, long untieredBytes) {
        List<SegmentRecord> retained = segments.stream()
                .filter(segment -> segment.endOffset() >= start)
                .sorted(Comparator.comparingLong(SegmentRecord::startOffset)
                        .thenComparingInt(SegmentRecord::sizeInBytes))
                .toList();
        return new CountedLog(retained, start, untieredBytes);
    }

    /** Counts a log's segments as the plugin lists them, which is their {@link SmallestCover}. */
    public static CountedLog withPlugin(Collection<SegmentRecord> segments, long start, long untieredBytes) {
        Set<SegmentRecord> copies = Set.copyOf(SmallestCover.OF_ROWS.secondCopies(segments.stream(), start));
        return withoutPlugin(
                segments.stream().filter(row -> !copies.contains(row)).toList(), start, untieredBytes);
    }

    /** Returns how much of the leader's disk none of these segments has, if the leader has told its size. */
    public static OptionalLong untieredBytes(Collection<SegmentRecord> segments, @Nullable PartitionLog log) {
        return log == null || log.bytes().isEmpty()
                ? OptionalLong.empty()
                : OptionalLong.of(Math.max(
                        0,
                        log.bytes().getAsLong()
                                - withPlugin(segments, log.localStart(), 0).bytes()));
    }

    public static long bytesOf(Collection<SegmentRecord> segments) {
        return segments.stream().mapToLong(SegmentRecord::sizeInBytes).sum();
    }

    public long bytes() {
        return bytesOf(segments) + untieredBytes;
    }

    /** Computes a cycle as Kafka makes it: from the lowest offset up to the first segment that must stay. */
    public Cycle cycle(RetentionLimits limits, Instant now) {
        long bytes = bytes();
        long newStart = start;
        for (SegmentRecord segment : segments) {
            bytes -= segment.sizeInBytes();
            if (segment.endOffset() >= newStart && !limits.deletes(segment.maxTimestampMs(), bytes, now)) {
                return new Cycle(newStart, segment, bytes);
            }
            newStart = Math.max(newStart, segment.endOffset() + 1);
        }
        return new Cycle(newStart, null, bytes);
    }

    /**
     * Returns how many of the oldest segments a {@link #cycle} deletes at least, for a caller that does not know which of
     * the overlapping segments the leader counts. A segment therefore takes all that overlap it out of the log's size.
     *
     * @param mayBeHidden the segments that add nothing to the log's size, because the leader may not count them
     */
    public int leastDeleted(Predicate<SegmentRecord> mayBeHidden, RetentionLimits limits, Instant now) {
        Queue<SegmentRecord> counted = new ArrayDeque<>(segments);
        counted.removeIf(mayBeHidden);
        long bytes = bytesOf(counted) + untieredBytes;
        int deleted = 0;
        for (SegmentRecord segment : segments) {
            while (!counted.isEmpty() && counted.element().startOffset() <= segment.endOffset()) {
                bytes -= counted.remove().sizeInBytes();
            }
            if (!limits.deletes(segment.maxTimestampMs(), bytes, now)) {
                break;
            }
            deleted++;
        }
        return deleted;
    }

    /**
     * Whether retention would have deleted a segment before the first one by now. A catalogue that was rebuilt from the
     * bucket has no row of that segment, so we date it by the median time between the others, which a long pause does not
     * distort. That needs three segments.
     */
    public boolean explainsItsStart(RetentionLimits limits, Instant now) {
        long[] spans = IntStream.range(1, segments.size())
                .mapToLong(i ->
                        segments.get(i).maxTimestampMs() - segments.get(i - 1).maxTimestampMs())
                .sorted()
                .toArray();
        long usualSpanMs = spans.length < 2 ? 0 : Math.max(0, spans[(spans.length - 1) / 2]);
        return !segments.isEmpty() && limits.deletes(segments.get(0).maxTimestampMs() - usualSpanMs, bytes(), now);
    }
}
