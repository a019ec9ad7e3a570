package dev.shelfmark.tool.support.log;

import com.google.common.collect.Maps;
import com.google.common.collect.Range;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentRecord.EpochRange;
import dev.shelfmark.tool.support.kafka.Answer;
import dev.shelfmark.tool.support.kafka.Leaders;
import dev.shelfmark.tool.support.kafka.OffsetKind;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.ListOffsetsResult.ListOffsetsResultInfo;
import org.apache.kafka.common.TopicPartition;

/**
 * Which records a partition's leader has. The rows cannot tell, because they still include what an unclean election has
 * abandoned. For example, if epoch 0 ends at 10, epoch 1 at 30 and epoch 3 at 50, then a segment that has offsets 10 to
 * 19 in epoch 0 or 2 holds other records than the log.
 *
 * @param start the log start offset
 * @param epochsFrom the offset from which the leader knows its records' epochs. This is {@code start} unless the leader is
 *     a late replica, whose earlier records belong to the log all the same
 * @param epochEnds the offset after the last record of each leader epoch, up to the current one
 */
public record LeaderLog(TopicPartition partition, long start, long epochsFrom, NavigableMap<Integer, Long> epochEnds) {

    /** How much of a segment belongs to a log. Only its records from the log start offset on count. */
    public enum Membership {
        /** The segment ends before the log starts. */
        EXPIRED,
        /** All its records are the log's, as far as the leader knows their epochs. */
        WHOLE,
        /** An unclean election has removed some of its records. Brokers still read the others through its row. */
        CUT,
        /** The log has none of its records, and never will have, because their epochs have ended. */
        ABANDONED,
        /** It ends after the leader's last record. It was written after the leader has answered, or by other brokers. */
        AHEAD
    }

    /** Completes "cannot" in the error about an unknown log, and is followed by the partition. */
    public static final String ACTION = "read the leader epochs of";

    /** Asks the leaders, with a few requests for each broker, and returns an entry for each partition. */
    public static Map<TopicPartition, Answer<LeaderLog>> ask(Leaders leaders, Set<TopicPartition> partitions) {
        var starts = leaders.offsets(partitions, OffsetKind.START);
        Map<TopicPartition, Integer> firstEpochs = new HashMap<>();
        starts.forEach((partition, answer) -> answer.known()
                .ifPresent(
                        start -> firstEpochs.put(partition, start.leaderEpoch().orElse(0))));
        var ends = leaders.epochEnds(firstEpochs);
        return Maps.toMap(
                partitions,
                partition -> Objects.requireNonNull(starts.get(partition))
                        .flatMap(start -> Objects.requireNonNull(ends.get(partition))
                                .map(epochs -> of(partition, start, epochs))));
    }

    private static LeaderLog of(
            TopicPartition partition, ListOffsetsResultInfo start, NavigableMap<Integer, Long> ends) {
        // For an epoch before the first one that it knows, a leader answers with the start of that one.
        long epochsFrom = start.leaderEpoch().isPresent()
                ? start.offset()
                : ends.firstEntry().getValue();
        return new LeaderLog(partition, start.offset(), epochsFrom, ends);
    }

    /** Asks about one partition. */
    public static Answer<LeaderLog> ask(Leaders leaders, TopicPartition partition) {
        return Objects.requireNonNull(ask(leaders, Set.of(partition)).get(partition));
    }

    /** Like {@link #ask(Leaders, Set)}, but returns only the {@linkplain Leaders#usable usable} logs. */
    public static Map<TopicPartition, LeaderLog> require(Leaders leaders, Set<TopicPartition> partitions) {
        return leaders.usable(ACTION, ask(leaders, partitions));
    }

    /** Says how much of a segment belongs to this log. */
    public Membership membershipOf(SegmentRecord segment) {
        if (segment.endOffset() < start) {
            return Membership.EXPIRED;
        }
        boolean isWhole = segment.epochRanges().stream()
                .filter(range -> range.endExclusive() > start)
                .allMatch(range ->
                        mayHave(range.epoch(), Math.max(start, range.start())) && mayHave(range.epoch(), range.end()));
        if (isWhole) {
            return Membership.WHOLE;
        }
        if (predates(segment.leaderEpochs().lastEpoch(), segment.endOffset())) {
            return Membership.AHEAD;
        }
        return offsetsIn(segment).isEmpty() ? Membership.ABANDONED : Membership.CUT;
    }

    /** Tells an operator why the log lacks some or all records of a segment that has not expired. */
    public String whyNotWhole(SegmentRecord segment) {
        int lastEpoch = segment.leaderEpochs().lastEpoch();
        if (lastEpoch < firstEpoch().orElse(0)) {
            return "the segment's last leader epoch is " + lastEpoch + ", but the log begins with epoch "
                    + epochEnds.firstKey();
        }
        if (predates(lastEpoch, segment.endOffset())) {
            return segment.endOffset() >= end()
                    ? "the segment ends at offset " + segment.endOffset() + ", but the log ends before offset " + end()
                    : "the segment's last leader epoch is " + lastEpoch + ", but the leader is in epoch "
                            + epochEnds.lastKey();
        }
        String what = offsetsIn(segment).isEmpty() ? "the segment" : "the end of the segment";
        int epoch = segment.epochRanges().stream()
                .filter(range -> range.endExclusive() > start && !mayHave(range.epoch(), range.end()))
                .mapToInt(EpochRange::epoch)
                .findFirst()
                .orElse(lastEpoch);
        String how = startOf(epoch) < endOf(epoch)
                ? "ended leader epoch " + epoch + " before offset " + endOf(epoch)
                : "removed leader epoch " + epoch + " from the log";
        return what + " is abandoned, because an unclean election or a restore of older disks has " + how;
    }

    /**
     * Returns the offsets at which a segment holds the log's records, if there are any. For example, if epoch 0 ends at
     * 250, then its segment from 200 to 299 holds 200 to 249, and cannot stand in for the log's 250 to 299.
     *
     * <p>Two replicas that share a record also share all earlier ones, so these offsets are consecutive. If the epochs
     * differ in between, compaction has emptied those offsets, and no record is missing.
     */
    public Optional<Range<Long>> offsetsIn(SegmentRecord segment) {
        Range<Long> held = null;
        for (EpochRange range : segment.epochRanges()) {
            long first = Math.max(range.start(), startOf(range.epoch()));
            long end = Math.min(range.endExclusive(), endOf(range.epoch()));
            if (first < end) {
                Range<Long> inEpoch = Range.closedOpen(
                        first == range.start() ? Math.max(start, firstOffsetOf(segment, range)) : first, end);
                held = held == null ? inEpoch : held.span(inEpoch);
            }
        }
        return Optional.ofNullable(held);
    }

    /**
     * Returns where one of a segment's epochs begins, and lets the first one begin with the segment. That epoch begins
     * later if records were deleted before the upload, which is no gap.
     */
    static long firstOffsetOf(SegmentRecord segment, EpochRange range) {
        return range.start() <= segment.leaderEpochs().startOffset(0) ? segment.startOffset() : range.start();
    }

    /** Whether a record may have been written after the leader has answered, so that it has to be asked again. */
    public boolean predates(int epoch, long offset) {
        return epoch > epochEnds.lastKey() || (epoch == epochEnds.lastKey() && offset >= end());
    }

    /** Returns the offset after the leader's last record. */
    public long end() {
        return epochEnds.lastEntry().getValue();
    }

    /** Returns the epoch of the log start offset; empty if the leader's epochs begin later. */
    public OptionalInt firstEpoch() {
        return epochsFrom > start ? OptionalInt.empty() : OptionalInt.of(epochEnds.firstKey());
    }

    /** Returns where each epoch starts, as far as the leader knows. An empty epoch starts where the next one does. */
    NavigableMap<Integer, Long> epochStarts() {
        NavigableMap<Integer, Long> starts = new TreeMap<>();
        epochEnds.keySet().forEach(epoch -> starts.put(epoch, Math.max(epochsFrom, startOf(epoch))));
        return starts;
    }

    /** Returns the first offset that may have this epoch. */
    public long startOf(int epoch) {
        long previousEnd = endOf(epoch - 1);
        return previousEnd <= epochsFrom ? start : previousEnd;
    }

    /** Returns the offset after the last one that may have this epoch. An epoch that the log lacks ends where it starts. */
    public long endOf(int epoch) {
        Map.Entry<Integer, Long> end = epochEnds.floorEntry(epoch);
        return end == null ? start : Math.max(start, end.getValue());
    }

    /** Whether the log's record at this offset has this epoch, or the leader does not know its epoch. */
    public boolean mayHave(int epoch, long offset) {
        return startOf(epoch) <= offset && offset < endOf(epoch);
    }

    /** Whether a segment belongs to the log as a whole, and the leader knows the epochs of all its records. */
    public boolean contains(SegmentRecord segment) {
        return Math.max(start, segment.startOffset()) >= epochsFrom && membershipOf(segment) == Membership.WHOLE;
    }

    /**
     * Returns what the rows alone suggest: that a segment was abandoned if a later epoch began at or before its end. That
     * is no proof, because another election may have brought the old replica back.
     *
     * @param knownStarts an offset of some epochs, from another source than the segments
     */
    public static Predicate<SegmentRecord> seemsAbandoned(
            Stream<SegmentRecord> segments, Map<Integer, Long> knownStarts) {
        NavigableMap<Integer, Long> starts = new TreeMap<>(knownStarts);
        segments.forEach(segment ->
                segment.leaderEpochs().toMap().forEach((epoch, start) -> starts.merge(epoch, start, Math::min)));
        return segment -> starts.tailMap(segment.leaderEpochs().lastEpoch(), false).values().stream()
                .anyMatch(start -> start <= segment.endOffset());
    }
}
