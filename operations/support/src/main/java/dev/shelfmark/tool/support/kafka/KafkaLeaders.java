package dev.shelfmark.tool.support.kafka;

import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import dev.shelfmark.errors.Causes;
import dev.shelfmark.tool.support.kafka.Unknown.Cause;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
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
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.UnsupportedVersionException;

/** Asks partition leaders about their logs with Kafka's admin client, in the strict way of {@link Brokers}. */
public final class KafkaLeaders implements Leaders {

    private static final int TIMEOUT_MS = 10_000;
    private static final String LIST = "list the offsets of";

    private final KafkaClients kafka;

    /** What the user has been warned about. */
    private final Set<String> failed = new HashSet<>();

    public KafkaLeaders(KafkaClients kafka) {
        this.kafka = kafka;
    }

    @Override
    public Map<TopicPartition, Answer<ListOffsetsResultInfo>> offsets(Set<TopicPartition> partitions, OffsetKind kind) {
        var answers = ask(partitions, kind, kafka.awaitLeaders("list offsets", partitions));
        Answer.required(LIST, answers);
        return answers;
    }

    /** See {@link Brokers#askLeaders}. */
    Map<TopicPartition, Answer<ListOffsetsResultInfo>> ask(Set<TopicPartition> partitions, OffsetKind kind) {
        return ask(partitions, kind, new KafkaClients.Led(kafka.leadersOf(partitions), TIMEOUT_MS));
    }

    private Map<TopicPartition, Answer<ListOffsetsResultInfo>> ask(
            Set<TopicPartition> partitions, OffsetKind kind, KafkaClients.Led led) {
        var answers = list(led.leaders(), kind, kind.spec(), new ListOffsetsOptions().timeoutMs(led.timeoutMs()));
        // If a topic is deleted during the request, Kafka's client keeps asking its former leaders until it times out.
        Set<TopicPartition> unanswered = Set.copyOf(
                Maps.filterValues(answers, answer -> answer.is(Cause.SILENT)).keySet());
        answers.keySet()
                .removeAll(
                        Sets.difference(unanswered, kafka.leadersOf(unanswered).keySet()));
        return Maps.toMap(partitions, partition -> answers.getOrDefault(partition, Unknown.DELETED.answer()));
    }

    @Override
    public Map<TopicPartition, Answer<NavigableMap<Integer, Long>>> epochEnds(
            Map<TopicPartition, Integer> firstEpochs) {
        return new KafkaReplicas(kafka).epochEnds(firstEpochs);
    }

    @Override
    public Map<TopicIdPartition, PartitionLog> logs(Collection<String> topics) {
        return logs(topics, Set.of());
    }

    /** See {@link Brokers#logs(Collection, Set)}. */
    Map<TopicIdPartition, PartitionLog> logs(Collection<String> names, Set<TopicPartition> skipped) {
        List<TopicDescription> topics = kafka.describe(names);
        Function<String, TopicInfo> settings = kafka.settings(names);
        Map<TopicPartition, Integer> leaders = KafkaClients.leaders(topics);
        Map<TopicPartition, Integer> answering = new HashMap<>(leaders);
        answering.keySet().removeAll(skipped);
        var start = offsetsOf(answering, OffsetKind.START, IsolationLevel.READ_UNCOMMITTED);
        var localStart = offsetsOf(answering, OffsetKind.LOCAL_START, IsolationLevel.READ_UNCOMMITTED);
        Map<TopicPartition, Map<Integer, Long>> sizes = sizesOn(Set.copyOf(answering.values()));
        var end = offsetsOf(answering, OffsetKind.END, IsolationLevel.READ_UNCOMMITTED);
        // Ask after the end offsets, so that records written in between do not look like an open transaction.
        var stable = offsetsOf(answering, OffsetKind.END, IsolationLevel.READ_COMMITTED);
        var newest = list(
                answering, OffsetKind.START, OffsetSpec.maxTimestamp(), new ListOffsetsOptions().timeoutMs(TIMEOUT_MS));
        // Callers cannot tell a missing answer from a log without timestamps.
        newest.values().forEach(answer -> warnOnce("list the newest timestamps", answer));

        Map<TopicIdPartition, PartitionLog> logs = new HashMap<>();
        topics.forEach(topic -> KafkaClients.partitions(topic).forEach(partition -> {
            int leader = leaders.getOrDefault(partition, -1);
            logs.put(
                    new TopicIdPartition(topic.topicId(), partition),
                    new PartitionLog(
                            partition,
                            settings.apply(topic.name()),
                            leader,
                            start.getOrDefault(partition, -1L),
                            localStart.getOrDefault(partition, -1L),
                            stable.getOrDefault(partition, -1L),
                            end.getOrDefault(partition, -1L),
                            sizes.getOrDefault(partition, Map.of()).getOrDefault(leader, -1L),
                            newest.getOrDefault(partition, Unknown.LEADERLESS.answer())
                                    .map(ListOffsetsResultInfo::timestamp)
                                    .orElse(-1L)));
        }));
        return logs;
    }

    /** Returns the known offsets, and removes the silent partitions from {@code answering}, so that we wait only once. */
    private Map<TopicPartition, Long> offsetsOf(
            Map<TopicPartition, Integer> answering, OffsetKind kind, IsolationLevel isolation) {
        Map<TopicPartition, Long> offsets = new HashMap<>();
        list(answering, kind, kind.spec(), new ListOffsetsOptions(isolation).timeoutMs(TIMEOUT_MS))
                .forEach((partition, answer) -> {
                    answer.known().ifPresent(found -> offsets.put(partition, found.offset()));
                    if (answer.is(Cause.SILENT)) {
                        answering.remove(partition);
                    } else {
                        warnOnce("list offsets", answer);
                    }
                });
        return offsets;
    }

    /** See {@link Brokers#firstRecordSince}. */
    Answer<ListOffsetsResultInfo> firstRecordSince(TopicPartition partition, long timestampMs) {
        // Give up after the first failure, because every such request times out while tiered storage is paused.
        String action = "look up timestamps";
        if (failed.contains(action)) {
            return new Unknown(Cause.FAILED, "an earlier lookup has failed").answer();
        }
        ListOffsetsResult result = kafka.admin()
                .listOffsets(
                        Map.of(partition, OffsetSpec.forTimestamp(timestampMs)),
                        new ListOffsetsOptions().timeoutMs(TIMEOUT_MS));
        var answer = await(
                result.partitionResult(partition),
                "the leader",
                new Unknown(Cause.SILENT, "the leader of " + partition + " does not answer"));
        warnOnce(action, answer);
        return answer;
    }

    /** See {@link Brokers#replicaSizes}. */
    Map<TopicPartition, Map<Integer, Long>> replicaSizes(String topic) {
        // A broker outside the ISR may be down, and a request to it would wait for the whole timeout.
        Set<Integer> brokers = new KafkaReplicas(kafka)
                .assignments(List.of(topic)).values().stream()
                        .filter(assignment -> assignment.leader() >= 0)
                        .flatMap(assignment -> assignment.inSync().stream())
                        .collect(Collectors.toSet());
        return Maps.filterKeys(sizesOn(brokers), partition -> partition.topic().equals(topic));
    }

    private Map<TopicPartition, Map<Integer, Long>> sizesOn(Set<Integer> brokers) {
        Map<TopicPartition, Map<Integer, Long>> sizes = new HashMap<>();
        DescribeLogDirsOptions options = new DescribeLogDirsOptions().timeoutMs(TIMEOUT_MS);
        kafka.admin().describeLogDirs(brokers, options).descriptions().forEach((broker, request) -> {
            var directories = await(request, "broker " + broker, OffsetKind.START.silenceOf(broker));
            warnOnce("read the sizes of logs", directories);
            for (LogDirDescription directory : directories.orElse(Map.of()).values()) {
                Maps.filterValues(directory.replicaInfos(), replica -> !replica.isFuture())
                        .forEach((partition, replica) -> sizes.computeIfAbsent(partition, unused -> new HashMap<>())
                                .put(broker, replica.size()));
            }
        });
        return sizes;
    }

    /** @param leaders -1 for a partition that has none, for which Kafka's client would search without a pause */
    private Map<TopicPartition, Answer<ListOffsetsResultInfo>> list(
            Map<TopicPartition, Integer> leaders, OffsetKind explainedAs, OffsetSpec spec, ListOffsetsOptions options) {
        ListOffsetsResult result = kafka.admin()
                .listOffsets(
                        Maps.transformValues(Maps.filterValues(leaders, leader -> leader >= 0), leader -> spec),
                        options);
        Map<TopicPartition, Answer<ListOffsetsResultInfo>> answers = new HashMap<>();
        leaders.forEach((partition, leader) -> answers.put(
                partition,
                leader < 0
                        ? Unknown.LEADERLESS.answer()
                        : await(result.partitionResult(partition), "broker " + leader, explainedAs.silenceOf(leader))));
        return answers;
    }

    private <T> Answer<T> await(KafkaFuture<T> request, String broker, Unknown ifSilent) {
        Throwable failure = kafka.failureOf("ask " + broker, request).orElse(null);
        if (failure == null) {
            return Answer.of(kafka.get("ask " + broker, request));
        } else if (failure instanceof RetriableException) {
            return ifSilent.answer();
        } else if (failure instanceof UnsupportedVersionException) {
            return new Unknown(Cause.TOO_OLD, broker + " is too old for the request, which needs Kafka 3.9 or newer")
                    .answer();
        }
        String advice = failure instanceof AuthorizationException ? ". " + Acls.ADVICE : "";
        return new Unknown(Cause.FAILED, broker + " answers with " + Causes.describeRoot(failure) + advice).answer();
    }

    private void warnOnce(String action, Answer<?> answer) {
        answer.unknown()
                .filter(unknown -> failed.add(action))
                .ifPresent(unknown -> kafka.notices().warning("cannot " + action + ", because " + unknown.why()));
    }
}
