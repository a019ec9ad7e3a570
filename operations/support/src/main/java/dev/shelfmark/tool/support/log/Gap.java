package dev.shelfmark.tool.support.log;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.tool.support.console.Formats;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.kafka.common.TopicIdPartition;

/**
 * Consecutive offsets of a log that count as tiered, but that no readable segment holds. Like every range, a gap
 * excludes its end.
 *
 * @param epochs the leader epochs of the missing records, each with its first offset in the gap. An offset before the
 *     first entry has an unknown epoch, because the leader is a late replica or was not asked
 * @param beginsLog whether nothing precedes the gap but expired offsets
 */
public record Gap(
        TopicIdPartition partition,
        long start,
        long end,
        NavigableMap<Integer, Long> epochs,
        Position position,
        boolean beginsLog) {

    /** Where a gap lies, which decides what happens to a consumer that reaches it. */
    public enum Position {
        /** Before a segment that starts no later than the leader's disk. The plugin takes consumers to that segment. */
        BEFORE_SEGMENT,
        /** Directly before records that only the leader's disk has. Consumers are out of range. */
        BEFORE_DISK,
        /** On the leader's disk, where the records can be read until local retention deletes them. */
        ON_DISK
    }

    /** Returns how many offsets the gaps have together. */
    public static long count(List<Gap> gaps) {
        return gaps.stream().mapToLong(gap -> gap.end - gap.start).sum();
    }

    /** Describes gaps in a few words, such as "orders-0 (offsets 0 to 99) and 3 more". */
    public static String describe(List<Gap> gaps) {
        return Formats.some(gaps, 1);
    }

    /** Returns the last missing offset, which is what messages and findings show. */
    public long last() {
        return end - 1;
    }

    public Range<Long> offsets() {
        return Range.closedOpen(start, end);
    }

    /** Whether the plugin takes consumers past the gap, on every replica that has none of its records on disk. */
    public boolean isPassed() {
        return position == Position.BEFORE_SEGMENT;
    }

    /**
     * Whether the gap lies between two segments, so that no consumer group needs help. The plugin also passes a gap
     * that begins the log, but the next leader moves the log start offset past it, and so past a group that waits there.
     */
    public boolean isInner() {
        return isPassed() && !beginsLog;
    }

    /** Returns what is left of the gap in a log that starts at this offset. */
    public Optional<Gap> from(long logStart) {
        return logStart < start ? Optional.of(this) : part(logStart, end, true);
    }

    /** Returns what is left of the gap in a log that ends before this offset. */
    Optional<Gap> before(long logEnd) {
        return part(start, Math.min(end, logEnd), beginsLog);
    }

    /** Returns what is left of the gap if these segments can be read after all. */
    public List<Gap> without(List<SegmentRecord> segments) {
        RangeSet<Long> held = TreeRangeSet.create();
        segments.forEach(segment -> segment.epochRanges().forEach(range -> held.addAll(filledBy(segment, range))));
        return held.complement().subRangeSet(offsets()).asRanges().stream()
                .map(rest -> new Gap(
                        partition,
                        rest.lowerEndpoint(),
                        rest.upperEndpoint(),
                        epochsWithin(epochs, rest.lowerEndpoint(), rest.upperEndpoint()),
                        rest.upperEndpoint() < end && position != Position.ON_DISK ? Position.BEFORE_SEGMENT : position,
                        beginsLog && rest.lowerEndpoint() == start))
                .toList();
    }

    /** A segment that an unclean election has cut fills none of the offsets that the log has in another epoch. */
    private RangeSet<Long> filledBy(SegmentRecord segment, SegmentRecord.EpochRange range) {
        RangeSet<Long> filled = TreeRangeSet.create();
        long first = LeaderLog.firstOffsetOf(segment, range);
        filled.add(Range.closedOpen(first, Math.max(first, range.endExclusive())));
        epochs.forEach((epoch, from) -> {
            Map.Entry<Integer, Long> next = epochs.higherEntry(epoch);
            if (epoch != range.epoch()) {
                filled.remove(Range.closedOpen(from, next == null ? end : next.getValue()));
            }
        });
        return filled;
    }

    /** Whether the other gap has all of this one's offsets. */
    public boolean isPartOf(Gap other) {
        return other.start <= start && end <= other.end && partition.equals(other.partition);
    }

    private Optional<Gap> part(long from, long to, boolean isFirst) {
        return from < to
                ? Optional.of(new Gap(partition, from, to, epochsWithin(epochs, from, to), position, isFirst))
                : Optional.empty();
    }

    /** Cuts a map from each epoch to its first offset down to a range of offsets that is not empty. */
    static NavigableMap<Integer, Long> epochsWithin(NavigableMap<Integer, Long> starts, long from, long to) {
        NavigableMap<Integer, Long> within = new TreeMap<>();
        long end = to;
        for (Map.Entry<Integer, Long> epoch : starts.descendingMap().entrySet()) {
            long first = Math.max(from, epoch.getValue());
            if (first < end) {
                within.put(epoch.getKey(), first);
                end = first;
            }
        }
        return within;
    }

    @Override
    public String toString() {
        return partition.topicPartition() + " (offsets " + start + " to " + last() + ")";
    }
}
