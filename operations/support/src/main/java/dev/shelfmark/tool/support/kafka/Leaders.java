package dev.shelfmark.tool.support.kafka;

import com.google.common.collect.Maps;
import java.util.Collection;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.ListOffsetsResult.ListOffsetsResultInfo;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;

/**
 * The questions that a partition's leader answers about its log. Each takes a few requests for each broker, however many
 * partitions it names, and returns an entry for each partition.
 *
 * <p>They can be asked in two ways. {@link Brokers} waits for missing leaders, and fails if one does not tell its offsets,
 * so an offset is unknown only if its topic has been deleted. {@link TolerantLeaders} goes on without that leader.
 */
public interface Leaders {

    Map<TopicPartition, Answer<ListOffsetsResultInfo>> offsets(Set<TopicPartition> partitions, OffsetKind kind);

    /**
     * Returns the offset after the last record of each leader epoch of a log, up to the current one, which ends where the
     * log does. Needs only Describe on the topics. In both ways of asking, a leader's silence gives an unknown.
     *
     * @param firstEpochs for each partition, the oldest epoch of interest
     */
    Map<TopicPartition, Answer<NavigableMap<Integer, Long>>> epochEnds(Map<TopicPartition, Integer> firstEpochs);

    /**
     * Returns the logs of all partitions of these topics, skipping topics that do not exist. In both ways of asking, a
     * leader's silence gives an unknown. This works even while tiered storage is paused.
     */
    Map<TopicIdPartition, Answer<PartitionLog>> logs(Collection<String> topics);

    /**
     * Returns the values with which this way of asking goes on. Leaves out deleted topics, and fails if another answer is
     * unknown, unless the leaders are tolerant.
     *
     * @param action completes "cannot", and is followed by the partition
     */
    default <T> Map<TopicPartition, T> usable(String action, Map<TopicPartition, Answer<T>> answers) {
        return Answer.required(action, answers);
    }

    /** Returns where each log begins and ends. */
    default Map<TopicPartition, Answer<LogRange>> ranges(Set<TopicPartition> partitions) {
        // The starts come first, because OffsetKind explains a missing end on the assumption that the leader answers.
        return offsets(
                partitions,
                OffsetKind.START,
                OffsetKind.END,
                (start, end) -> new LogRange(start.offset(), start.leaderEpoch().orElse(-1), end.offset()));
    }

    /** Returns what each leader expects the remote storage to hold. */
    default Map<TopicIdPartition, Answer<TieredOffsets>> tiered(Set<TopicIdPartition> partitions) {
        Map<TopicPartition, Answer<TieredOffsets>> byName = offsets(
                partitions.stream().map(TopicIdPartition::topicPartition).collect(Collectors.toSet()),
                OffsetKind.LOCAL_START,
                OffsetKind.LATEST_TIERED,
                (local, latest) -> new TieredOffsets(local.offset(), latest.offset()));
        return Maps.toMap(partitions, id -> Objects.requireNonNull(byName.get(id.topicPartition())));
    }

    private <T> Map<TopicPartition, Answer<T>> offsets(
            Set<TopicPartition> partitions,
            OffsetKind first,
            OffsetKind second,
            BiFunction<ListOffsetsResultInfo, ListOffsetsResultInfo, T> both) {
        var firsts = offsets(partitions, first);
        var seconds = offsets(partitions, second);
        return Maps.toMap(
                partitions,
                partition -> Objects.requireNonNull(firsts.get(partition))
                        .flatMap(one ->
                                Objects.requireNonNull(seconds.get(partition)).map(other -> both.apply(one, other))));
    }
}
