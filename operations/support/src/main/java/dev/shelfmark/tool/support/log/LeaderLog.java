package dev.shelfmark.tool.support.log;

import com.google.common.collect.Maps;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.tool.support.kafka.Answer;
import dev.shelfmark.tool.support.kafka.Leaders;
import dev.shelfmark.tool.support.kafka.OffsetKind;
import dev.shelfmark.tool.support.kafka.TolerantLeaders;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.IntToLongFunction;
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

    /** Like {@link #ask(Leaders, Set)}, but leaves out deleted topics, and fails if any other log is unknown. */
    public static Map<TopicPartition, LeaderLog> require(Leaders leaders, Set<TopicPartition> partitions) {
        return Answer.required(ACTION, ask(leaders, partitions));
    }

    /**
     * Returns {@link #endOf} for each partition. Fails if a log is unknown, unless its topic was deleted or the leaders
     * are tolerant, in which case its epochs never end.
     */
    public static Function<TopicPartition, IntToLongFunction> endsOf(Leaders leaders, Set<TopicPartition> partitions) {
        Map<TopicPartition, LeaderLog> logs = leaders instanceof TolerantLeaders
                ? Answer.onlyKnown(ask(leaders, partitions))
                : require(leaders, partitions);
        return partition -> logs.containsKey(partition) ? logs.get(partition)::endOf : epoch -> Long.MAX_VALUE;
    }

    /**
     * Returns the offsets, epochs and state of a segment's part that no unclean election has abandoned, if there is one.
     * For example, if epoch 0 ends at 250, then its segment from 200 to 299 cannot stand in for the log's 250 to 299.
     */
    public static Stream<SegmentRecord> beforeCut(SegmentRecord segment, IntToLongFunction endOf) {
        for (SegmentRecord.EpochRange range : segment.epochRanges()) {
            long last = Math.max(range.start(), endOf.applyAsLong(range.epoch())) - 1;
            if (last < segment.startOffset()) {
                return Stream.empty();
            } else if (last < range.end()) {
                return Stream.of(
                        SegmentRecord.builder(segment.segmentId(), segment.startOffset(), last, segment.leaderEpochs())
                                .state(segment.state())
                                .build());
            }
        }
        return Stream.of(segment);
    }

    /** Whether a record may have been written after the leader has answered, so that it has to be asked again. */
    public boolean predates(int epoch, long offset) {
        return epoch > epochEnds.lastKey() || (epoch == epochEnds.lastKey() && offset >= end());
    }

    private long end() {
        return epochEnds.lastEntry().getValue();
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

    /** Whether an epoch ends earlier than expected. A leader knows nothing about the epochs after its own. */
    public boolean endsBefore(int epoch, long offset) {
        return epoch <= epochEnds.lastKey() && endOf(epoch) < offset;
    }

    /** Whether the log's record at this offset has this epoch, or the leader does not know its epoch. */
    public boolean mayHave(int epoch, long offset) {
        return startOf(epoch) <= offset && offset < endOf(epoch);
    }

    /** Whether a segment has not expired, and is known to have none but the log's records from the log start offset on. */
    public boolean contains(SegmentRecord segment) {
        return segment.endOffset() >= start
                && Math.max(start, segment.startOffset()) >= epochsFrom
                && segment.epochRanges().stream()
                        .filter(range -> range.endExclusive() > start)
                        .allMatch(range -> Math.max(start, range.start()) >= endOf(range.epoch() - 1)
                                && range.endExclusive() <= endOf(range.epoch()));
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
