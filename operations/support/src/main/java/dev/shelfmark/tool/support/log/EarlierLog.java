package dev.shelfmark.tool.support.log;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.tool.support.console.Formats;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * What is left of a partition's records from before its log started again, as it does when all replicas lose their disks.
 * These segments are older than the log's first leader epoch, and the log's start has yet to pass them. The plugin keeps
 * them from retention, whereas Kafka's own manager lets them go in the next cycle.
 *
 * <p>A late leader, a kill and a formerly compacted topic also leave segments of older epochs above the log start offset.
 * Those end before the leader's epochs begin, and belong to the log.
 *
 * @param segments at least one. If the disks were lost more than once, they are those of several logs
 */
public record EarlierLog(LeaderLog current, List<SegmentRecord> segments) {

    /** The page that says how to keep the records, bring them back and give them up. */
    public static final String GUIDE = "docs/guides/lost-disks.md";

    /** Finds the earlier log among a partition's rows. */
    public static Optional<EarlierLog> among(Collection<SegmentRecord> rows, LeaderLog current) {
        List<SegmentRecord> segments =
                rows.stream().filter(row -> has(row, current)).toList();
        return segments.isEmpty() ? Optional.empty() : Optional.of(new EarlierLog(current, segments));
    }

    /** Whether a row is part of an earlier log. */
    public static boolean has(SegmentRecord row, LeaderLog current) {
        return row.finished()
                && isEarlier(row.leaderEpochs().lastEpoch(), row.endOffset(), current)
                && current.membershipOf(row) == LeaderLog.Membership.ABANDONED;
    }

    /**
     * Returns the offsets at which an earlier log would end, of which a healthy partition has none. Retention deletes the
     * segment at such an offset last.
     *
     * @param highestOffsets those of the partition summary, which outlast their segments
     */
    public static List<Long> possibleEnds(Map<Integer, Long> highestOffsets, LeaderLog current) {
        return highestOffsets.entrySet().stream()
                .filter(highest -> isEarlier(highest.getKey(), highest.getValue(), current))
                .map(Map.Entry::getValue)
                .toList();
    }

    /** Whether the leader knows the epoch of an offset, and has only later epochs than this one. */
    private static boolean isEarlier(int epoch, long offset, LeaderLog current) {
        return offset >= current.epochsFrom() && current.endOf(epoch) <= current.epochsFrom();
    }

    /** Says what has happened and how much is left, without a full stop. */
    public String describe() {
        return "the partition has started again in a newer leader epoch, and its earlier log has " + describeSize()
                + ". Each segment goes once the new log's start, which is now offset " + current.start()
                + ", has passed it";
    }

    /** Returns, for example, "936 offsets in 9 segments". */
    public String describeSize() {
        return Formats.count(offsets(), "offset") + " in " + Formats.count(segments.size(), "segment");
    }

    /** Second copies count once, but the same offset in two epochs is two records. */
    private long offsets() {
        Map<Integer, RangeSet<Long>> byEpoch = new HashMap<>();
        for (SegmentRecord segment : segments) {
            for (SegmentRecord.EpochRange range : segment.epochRanges()) {
                byEpoch.computeIfAbsent(range.epoch(), unused -> TreeRangeSet.create())
                        .add(Range.closedOpen(range.start(), range.endExclusive()));
            }
        }
        return byEpoch.values().stream()
                .flatMap(ranges -> ranges.asRanges().stream())
                .mapToLong(range -> range.upperEndpoint() - range.lowerEndpoint())
                .sum();
    }
}
