package dev.shelfmark.tool.support.kafka;

import dev.shelfmark.tool.support.console.Messages;
import dev.shelfmark.tool.support.failure.CommandException;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.ListOffsetsResult;
import org.apache.kafka.clients.admin.ListOffsetsResult.ListOffsetsResultInfo;
import org.apache.kafka.clients.admin.LogDirDescription;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;

/**
 * Asks partition leaders about their logs. If a leader fails to return one value, that value is reported as unknown,
 * and the others are still returned.
 */
final class PartitionLogs {

    private static final int TIMEOUT_MS = 10_000;

    private final KafkaClients kafka;
    private final Messages notices;
    private final Set<String> failed = new HashSet<>();

    PartitionLogs(KafkaClients kafka, Messages notices) {
        this.kafka = kafka;
        this.notices = notices;
    }

    /** See {@link Brokers#logs}. */
    Map<TopicIdPartition, PartitionLog> of(Collection<String> names) {
        List<TopicDescription> topics = kafka.describe(names);
        Function<String, TopicInfo> settings = kafka.settings(names);
        Map<TopicPartition, Integer> leaders = KafkaClients.leaders(topics);
        ListOffsetsResult starts = list(leaders.keySet(), OffsetSpec.earliest(), IsolationLevel.READ_UNCOMMITTED);
        ListOffsetsResult local = list(leaders.keySet(), OffsetSpec.earliestLocal(), IsolationLevel.READ_UNCOMMITTED);
        ListOffsetsResult newest = list(leaders.keySet(), OffsetSpec.maxTimestamp(), IsolationLevel.READ_UNCOMMITTED);
        ListOffsetsResult ends = list(leaders.keySet(), OffsetSpec.latest(), IsolationLevel.READ_UNCOMMITTED);
        Map<TopicPartition, Map<Integer, Long>> sizes = sizesOn(Set.copyOf(leaders.values()));
        // Ask after the end offsets, so that records written in between do not look like an open transaction.
        ListOffsetsResult stable = list(leaders.keySet(), OffsetSpec.latest(), IsolationLevel.READ_COMMITTED);

        Map<TopicIdPartition, PartitionLog> logs = new HashMap<>();
        topics.forEach(topic -> KafkaClients.partitions(topic).forEach(partition -> {
            TopicInfo info = settings.apply(topic.name());
            Integer leader = leaders.get(partition);
            logs.put(
                    new TopicIdPartition(topic.topicId(), partition),
                    leader == null
                            ? new PartitionLog(partition, info, -1, -1, -1, -1, -1, -1, -1)
                            : new PartitionLog(
                                    partition,
                                    info,
                                    leader,
                                    offset(starts, partition),
                                    offset(local, partition),
                                    offset(stable, partition),
                                    offset(ends, partition),
                                    sizes.getOrDefault(partition, Map.of()).getOrDefault(leader, -1L),
                                    timestamp(newest, partition)));
        }));
        return logs;
    }

    /** See {@link Brokers#firstTimestampSince}. */
    Optional<ListOffsetsResultInfo> firstRecordSince(TopicPartition partition, long timestampMs) {
        // Give up after the first failure, because every such request times out while tiered storage is paused.
        String action = "look up timestamps";
        if (failed.contains(action)) {
            return Optional.empty();
        }
        OffsetSpec since = OffsetSpec.forTimestamp(timestampMs);
        return answer(
                action,
                list(Set.of(partition), since, IsolationLevel.READ_UNCOMMITTED).partitionResult(partition));
    }

    /** See {@link Brokers#replicaSizes}. */
    Map<TopicPartition, Map<Integer, Long>> replicaSizes(String topic) {
        // A broker outside the ISR may be down, and a request to it would wait for the whole timeout.
        Set<Integer> brokers = kafka.describe(List.of(topic)).stream()
                .flatMap(described -> described.partitions().stream())
                .filter(partition ->
                        partition.leader() != null && !partition.leader().isEmpty())
                .flatMap(partition -> partition.isr().stream())
                .map(Node::id)
                .collect(Collectors.toSet());
        Map<TopicPartition, Map<Integer, Long>> sizes = sizesOn(brokers);
        sizes.keySet().removeIf(partition -> !partition.topic().equals(topic));
        return sizes;
    }

    private Map<TopicPartition, Map<Integer, Long>> sizesOn(Set<Integer> brokers) {
        Map<TopicPartition, Map<Integer, Long>> sizes = new HashMap<>();
        kafka.admin().describeLogDirs(brokers).descriptions().forEach((broker, directories) -> {
            for (LogDirDescription directory : answer("read the sizes of logs", directories)
                    .orElse(Map.of())
                    .values()) {
                directory.replicaInfos().forEach((partition, replica) -> {
                    if (!replica.isFuture()) {
                        sizes.computeIfAbsent(partition, unused -> new HashMap<>())
                                .put(broker, replica.size());
                    }
                });
            }
        });
        return sizes;
    }

    private ListOffsetsResult list(Set<TopicPartition> partitions, OffsetSpec which, IsolationLevel isolation) {
        Map<TopicPartition, OffsetSpec> request = new HashMap<>();
        partitions.forEach(partition -> request.put(partition, which));
        return kafka.admin().listOffsets(request, new ListOffsetsOptions(isolation).timeoutMs(TIMEOUT_MS));
    }

    private long offset(ListOffsetsResult answers, TopicPartition partition) {
        return answer("list offsets", answers.partitionResult(partition))
                .map(ListOffsetsResultInfo::offset)
                .orElse(-1L);
    }

    private long timestamp(ListOffsetsResult answers, TopicPartition partition) {
        return answer("list offsets", answers.partitionResult(partition))
                .map(ListOffsetsResultInfo::timestamp)
                .orElse(-1L);
    }

    private <T> Optional<T> answer(String action, KafkaFuture<T> future) {
        try {
            return Optional.of(kafka.get(action, future));
        } catch (CommandException e) {
            if (failed.add(action)) {
                notices.warning(String.valueOf(e.getMessage()));
            }
            return Optional.empty();
        }
    }
}
