package dev.shelfmark.tool.support.kafka;

import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import dev.shelfmark.tool.support.console.Messages;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.DescribeLogDirsOptions;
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
import org.apache.kafka.common.errors.RetriableException;

/**
 * Asks partition leaders about their logs. If a leader fails to return one value, that value is reported as unknown,
 * and the others are still returned.
 */
final class PartitionLogs {

    private static final int TIMEOUT_MS = 10_000;
    private static final String LIST = "list offsets";

    private final KafkaClients kafka;
    private final Messages notices;
    private final Set<String> failed = new HashSet<>();

    PartitionLogs(KafkaClients kafka, Messages notices) {
        this.kafka = kafka;
        this.notices = notices;
    }

    /** See {@link Brokers#askLeaders}. */
    Map<TopicPartition, OffsetAnswer> ask(Set<TopicPartition> partitions, OffsetKind kind) {
        Map<TopicPartition, Integer> leaders = KafkaClients.leaders(
                kafka.describe(partitions.stream().map(TopicPartition::topic).collect(Collectors.toSet())));
        Map<TopicPartition, KafkaFuture<ListOffsetsResultInfo>> requests =
                list(Sets.intersection(partitions, leaders.keySet()), kind.spec(), IsolationLevel.READ_UNCOMMITTED);
        requests.values()
                .forEach(request ->
                        kafka.failureOf(LIST, request).ifPresent(failure -> kafka.requireSupported(kind, failure)));
        return Maps.toMap(partitions, partition -> {
            int leader = leaders.getOrDefault(partition, -1);
            return listed(requests, partition)
                    .map(found -> new OffsetAnswer(
                            leader, true, found.offset(), found.leaderEpoch().orElse(-1)))
                    .orElse(OffsetAnswer.unknown(leader));
        });
    }

    /** See {@link Brokers#logs(Collection, Set)}. */
    Map<TopicIdPartition, PartitionLog> of(Collection<String> names, Set<TopicPartition> skipped) {
        List<TopicDescription> topics = kafka.describe(names);
        Function<String, TopicInfo> settings = kafka.settings(names);
        Map<TopicPartition, Integer> leaders = KafkaClients.leaders(topics);
        Map<TopicPartition, Integer> asked = new HashMap<>(leaders);
        asked.keySet().removeAll(skipped);
        var starts = list(asked.keySet(), OffsetSpec.earliest(), IsolationLevel.READ_UNCOMMITTED);
        var local = list(asked.keySet(), OffsetSpec.earliestLocal(), IsolationLevel.READ_UNCOMMITTED);
        var newest = list(asked.keySet(), OffsetSpec.maxTimestamp(), IsolationLevel.READ_UNCOMMITTED);
        var ends = list(asked.keySet(), OffsetSpec.latest(), IsolationLevel.READ_UNCOMMITTED);
        Map<TopicPartition, Map<Integer, Long>> sizes = sizesOn(Set.copyOf(asked.values()));
        // Ask after the end offsets, so that records written in between do not look like an open transaction.
        var stable = list(asked.keySet(), OffsetSpec.latest(), IsolationLevel.READ_COMMITTED);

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
                                    offset(ends, partition) < 0 ? -1 : timestamp(newest, partition)));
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
        var requests = list(Set.of(partition), since, IsolationLevel.READ_UNCOMMITTED);
        return answer(action, Objects.requireNonNull(requests.get(partition)));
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
        DescribeLogDirsOptions options = new DescribeLogDirsOptions().timeoutMs(TIMEOUT_MS);
        kafka.admin().describeLogDirs(brokers, options).descriptions().forEach((broker, directories) -> {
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

    private Map<TopicPartition, KafkaFuture<ListOffsetsResultInfo>> list(
            Set<TopicPartition> partitions, OffsetSpec which, IsolationLevel isolation) {
        ListOffsetsResult answers = kafka.admin()
                .listOffsets(
                        Maps.toMap(partitions, partition -> which),
                        new ListOffsetsOptions(isolation).timeoutMs(TIMEOUT_MS));
        return Maps.toMap(partitions, answers::partitionResult);
    }

    private long offset(Map<TopicPartition, KafkaFuture<ListOffsetsResultInfo>> requests, TopicPartition partition) {
        return listed(requests, partition).map(ListOffsetsResultInfo::offset).orElse(-1L);
    }

    /** This warns of a timeout too, because callers cannot tell a missing answer from a log without timestamps. */
    private long timestamp(Map<TopicPartition, KafkaFuture<ListOffsetsResultInfo>> requests, TopicPartition partition) {
        return answer(LIST, Objects.requireNonNull(requests.get(partition)))
                .map(ListOffsetsResultInfo::timestamp)
                .orElse(-1L);
    }

    /** We do not warn of a timeout, because the caller can name the partition and a likely cause. */
    private Optional<ListOffsetsResultInfo> listed(
            Map<TopicPartition, KafkaFuture<ListOffsetsResultInfo>> requests, TopicPartition partition) {
        return Optional.ofNullable(requests.get(partition))
                .filter(request -> !(kafka.failureOf(LIST, request).orElse(null) instanceof RetriableException))
                .flatMap(request -> answer(LIST, request));
    }

    private <T> Optional<T> answer(String action, KafkaFuture<T> request) {
        Optional<Throwable> failure = kafka.failureOf(action, request);
        if (failure.isEmpty()) {
            return Optional.of(kafka.get(action, request));
        }
        if (failed.add(action)) {
            notices.warning(
                    String.valueOf(kafka.translate(action, failure.get()).getMessage()));
        }
        return Optional.empty();
    }
}
