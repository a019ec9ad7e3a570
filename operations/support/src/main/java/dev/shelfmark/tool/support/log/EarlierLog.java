package dev.shelfmark.tool.support.log;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.tool.support.console.Formats;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * What is left of a partition's records from before its log started again, as it does when all replicas lose their disks.
 * These segments are older than the log's {@link LogOrigin}, and the log's start has yet to pass them. The plugin keeps
 * them from retention, whereas Kafka's own manager lets them go in the next cycle. What an unclean election has abandoned
 * looks the same once no row shows that the log has continued its epoch.
 *
 * <p>A late leader, a kill and a formerly compacted topic also leave segments of older epochs above the log start offset.
 * Those end before the leader's epochs begin, and belong to the log.
 *
 * @param segments at least one. If the disks were lost more than once, they are those of several logs
 */
public record EarlierLog(LeaderLog current, List<SegmentRecord> segments) {

    /** The page that says how to keep the records, bring them back and give them up. */
    public static final String GUIDE = "docs/guides/lost-disks.md";

    /** Finds the earlier log among a partition's rows, which must include the deleted ones. */
    public static Optional<EarlierLog> among(Collection<SegmentRecord> rows, LeaderLog current) {
        List<SegmentRecord> segments =
                new ArrayList<>(rows.stream().filter(mayHave(current)).toList());
        if (!segments.isEmpty()) {
            LogOrigin origin = LogOrigin.of(current).tracedThrough(rows);
            segments.removeIf(row -> !origin.isNewerThan(row));
        }
        return segments.isEmpty() ? Optional.empty() : Optional.of(new EarlierLog(current, List.copyOf(segments)));
    }

    /**
     * Selects the rows that are older than all epochs that the leader knows. A healthy partition has none, so that nobody
     * needs to read its other rows.
     */
    public static Predicate<SegmentRecord> mayHave(LeaderLog current) {
        LogOrigin origin = LogOrigin.of(current);
        return row -> row.finished()
                && origin.isNewerThan(row)
                && current.membershipOf(row) == LeaderLog.Membership.ABANDONED;
    }

    /**
     * Returns the offsets at which an earlier log would end, of which a healthy partition has none. Retention deletes the
     * segment at such an offset last.
     *
     * @param highestOffsets those of the partition summary, which outlast their segments
     */
    public static List<Long> possibleEnds(Map<Integer, Long> highestOffsets, LeaderLog current) {
        LogOrigin origin = LogOrigin.of(current);
        return highestOffsets.entrySet().stream()
                .filter(highest -> origin.isNewerThan(highest.getKey(), highest.getValue()))
                .map(Map.Entry::getValue)
                .toList();
    }

    /** Says what has happened and how much is left, without a full stop. */
    public String describe() {
        return "the partition's log begins in a newer leader epoch, and its earlier log has " + describeSize(segments)
                + ". Each segment goes once the log's start, which is now offset " + current.start()
                + ", has passed it";
    }

    /** Returns, for example, "936 offsets in 9 segments". */
    public static String describeSize(List<SegmentRecord> segments) {
        return Formats.count(offsets(segments), "offset") + " in " + Formats.count(segments.size(), "segment");
    }

    /** Second copies count once, but the same offset in two epochs is two records. */
    private static long offsets(List<SegmentRecord> segments) {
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
