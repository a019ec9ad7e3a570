package dev.shelfmark.tool.support.kafka;

import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.kafka.Unknown.Cause;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.DescribeLogDirsOptions;
import org.apache.kafka.clients.admin.ListOffsetsResult.ListOffsetsResultInfo;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.requests.ListOffsetsRequest;

/** Finds the leaders of partitions and asks them about their logs, in the strict way of {@link Brokers}. */
public class KafkaLeaders implements Leaders {

    final KafkaClients kafka;
    final KafkaReplicas replicas;

    /** What the user has been warned about. */
    private final Set<String> failed = new HashSet<>();

    public KafkaLeaders(KafkaClients kafka) {
        this.kafka = kafka;
        this.replicas = new KafkaReplicas(kafka);
    }

    @Override
    public Map<TopicPartition, Answer<ListOffsetsResultInfo>> offsets(Set<TopicPartition> partitions, OffsetKind kind) {
        var answers = ask(partitions, true, question(kind, IsolationLevel.READ_UNCOMMITTED));
        Set<TopicPartition> leaderless =
                Maps.filterValues(answers, answer -> answer.is(Cause.NO_LEADER)).keySet();
        if (!leaderless.isEmpty()) {
            String names = Formats.some(leaderless, KafkaClients.NAMED_PARTITIONS);
            throw new Unknown(Cause.NO_LEADER, "there is no leader for " + names).failure("list offsets");
        }
        Answer.required("list the offsets of", answers);
        return answers;
    }

    /** See {@link Brokers#askLeaders}. */
    public Map<TopicPartition, Answer<ListOffsetsResultInfo>> askLeaders(
            Set<TopicPartition> partitions, OffsetKind kind) {
        return ask(partitions, false, question(kind, IsolationLevel.READ_UNCOMMITTED));
    }

    @Override
    public Map<TopicPartition, Answer<NavigableMap<Integer, Long>>> epochEnds(
            Map<TopicPartition, Integer> firstEpochs) {
        return ask(firstEpochs.keySet(), false, leaders -> replicas.epochEnds(leaders, firstEpochs));
    }

    /** One attempt to ask some leaders. */
    private interface Question<T> extends Function<Set<Replica>, Map<Replica, Answer<T>>> {}

    private Question<ListOffsetsResultInfo> question(OffsetKind kind, IsolationLevel isolation) {
        return leaders -> {
            var answers = replicas.askAsConsumer(leaders, kind.timestamp, isolation, kafka.requestTimeout());
            answers.replaceAll((leader, answer) ->
                    answer.is(Cause.SILENT) || answer.map(kind::isMissingIn).orElse(false)
                            ? kind.silenceOf(leader.broker()).answer()
                            : answer);
            return answers;
        };
    }

    private Map<TopicPartition, Answer<ListOffsetsResultInfo>> lookUp(Set<TopicPartition> partitions, long timestamp) {
        return ask(
                partitions,
                false,
                leaders -> replicas.askAsConsumer(
                        leaders, timestamp, IsolationLevel.READ_UNCOMMITTED, kafka.requestTimeout()));
    }

    /**
     * Looks up the leaders and asks them, and repeats both for as long as an election or a restart may be in the way.
     *
     * @param isPatient whether to wait for missing leaders too, and for as long as a whole call may take
     */
    private <T> Map<TopicPartition, Answer<T>> ask(
            Set<TopicPartition> partitions, boolean isPatient, Question<T> question) {
        Map<TopicPartition, Answer<T>> answers = new TreeMap<>(KafkaClients.BY_NAME);
        Set<TopicPartition> open = new HashSet<>(partitions);
        Deadline quiet = Deadline.in(Duration.ofNanos(KafkaClients.QUIET_NANOS));
        (isPatient ? kafka.endOfCall() : Deadline.in(kafka.requestTimeout()))
                .await(KafkaClients.BETWEEN_LOOKUPS, () -> {
                    if (quiet.passed()) {
                        kafka.noticeWaiting();
                    }
                    Map<TopicPartition, Assignment> assignments = replicas.assignments(
                            open.stream().map(TopicPartition::topic).toList());
                    Set<String> existing = assignments.keySet().stream()
                            .map(TopicPartition::topic)
                            .collect(Collectors.toSet());
                    Set<Replica> leaders = new HashSet<>();
                    for (TopicPartition partition : open) {
                        Assignment assignment = assignments.get(partition);
                        if (assignment != null && assignment.hasLeader()) {
                            leaders.add(new Replica(partition, assignment.leader()));
                        } else {
                            answers.put(
                                    partition,
                                    (existing.contains(partition.topic()) ? Unknown.LEADERLESS : Unknown.DELETED)
                                            .answer());
                        }
                    }
                    question.apply(leaders).forEach((leader, answer) -> answers.put(leader.partition(), answer));
                    open.retainAll(Maps.filterValues(
                                    answers,
                                    answer -> answer.is(Cause.NO_LEADER)
                                            ? isPatient
                                            : answer.unknown()
                                                    .filter(Unknown::mayPass)
                                                    .isPresent())
                            .keySet());
                    return open.isEmpty();
                });
        return answers;
    }

    @Override
    public Map<TopicIdPartition, Answer<PartitionLog>> logs(Collection<String> topics) {
        return logs(topics, Set.of());
    }

    /** See {@link Brokers#logs(Collection, Set)}. */
    public Map<TopicIdPartition, Answer<PartitionLog>> logs(Collection<String> topics, Set<TopicPartition> skipped) {
        Map<TopicPartition, Assignment> assignments = replicas.assignments(topics);
        Function<String, TopicInfo> settings = kafka.settings(topics);
        Map<TopicPartition, Unknown> unknown = new HashMap<>(
                Maps.asMap(skipped, partition -> new Unknown(Cause.SILENT, "its leader has not answered")));
        // A view, which loses each partition that fails to answer, so that we wait for it only once.
        Set<TopicPartition> answering = Sets.difference(assignments.keySet(), unknown.keySet());
        var start = offsetsOf(answering, OffsetKind.START, IsolationLevel.READ_UNCOMMITTED, unknown);
        var localStart = offsetsOf(answering, OffsetKind.LOCAL_START, IsolationLevel.READ_UNCOMMITTED, unknown);
        var sizes = sizesOn(Maps.filterKeys(assignments, answering::contains).values().stream()
                .filter(Assignment::hasLeader)
                .map(Assignment::leader));
        var end = offsetsOf(answering, OffsetKind.END, IsolationLevel.READ_UNCOMMITTED, unknown);
        // Ask after the end offsets, so that records written in between do not look like an open transaction.
        var stable = offsetsOf(answering, OffsetKind.END, IsolationLevel.READ_COMMITTED, unknown);
        var newest = lookUp(answering, ListOffsetsRequest.MAX_TIMESTAMP);
        newest.values().forEach(answer -> warnOnce("list the newest timestamps", answer));

        Map<TopicIdPartition, Answer<PartitionLog>> logs = new HashMap<>();
        assignments.forEach((partition, assignment) -> {
            Unknown why = unknown.getOrDefault(partition, assignment.hasLeader() ? null : Unknown.LEADERLESS);
            logs.put(
                    new TopicIdPartition(assignment.topicId(), partition),
                    why != null
                            ? why.answer()
                            : Answer.of(new PartitionLog(
                                    partition,
                                    settings.apply(partition.topic()),
                                    assignment.leader(),
                                    start.applyAsLong(partition),
                                    localStart.applyAsLong(partition),
                                    stable.applyAsLong(partition),
                                    end.applyAsLong(partition),
                                    Stream.ofNullable(sizes.getOrDefault(partition, Map.of())
                                                    .get(assignment.leader()))
                                            .mapToLong(size -> size)
                                            .findAny(),
                                    Objects.requireNonNull(newest.get(partition)).known().stream()
                                            .mapToLong(ListOffsetsResultInfo::timestamp)
                                            .findAny())));
        });
        return logs;
    }

    /** Returns a lookup of the known offsets, and adds the other partitions to {@code unknown}. */
    private ToLongFunction<TopicPartition> offsetsOf(
            Set<TopicPartition> partitions,
            OffsetKind kind,
            IsolationLevel isolation,
            Map<TopicPartition, Unknown> unknown) {
        var answers = ask(partitions, false, question(kind, isolation));
        answers.forEach((partition, answer) -> answer.unknown().ifPresent(why -> {
            unknown.put(partition, why);
            if (why.cause() == Cause.FAILED || why.cause() == Cause.TOO_OLD) {
                warnOnce("list offsets", answer);
            }
        }));
        return partition -> Objects.requireNonNull(answers.get(partition))
                .known()
                .orElseThrow()
                .offset();
    }

    /** See {@link Brokers#firstRecordSince}. */
    public Answer<ListOffsetsResultInfo> firstRecordSince(TopicPartition partition, long timestampMs) {
        // Give up after the first failure, because every such request times out while tiered storage is paused.
        String action = "look up timestamps";
        if (failed.contains(action)) {
            return new Unknown(Cause.FAILED, "an earlier lookup has failed").answer();
        }
        var answer =
                Objects.requireNonNull(lookUp(Set.of(partition), timestampMs).get(partition));
        warnOnce(action, answer);
        return answer;
    }

    /** See {@link Brokers#replicaSizes}. */
    public Map<TopicPartition, Map<Integer, Long>> replicaSizes(String topic) {
        // A broker outside the ISR may be down, and a request to it would wait for the whole timeout.
        var sizes = sizesOn(replicas.assignments(List.of(topic)).values().stream()
                .filter(Assignment::hasLeader)
                .flatMap(assignment -> assignment.inSync().stream()));
        return Maps.filterKeys(sizes, partition -> partition.topic().equals(topic));
    }

    private Map<TopicPartition, Map<Integer, Long>> sizesOn(Stream<Integer> brokers) {
        Map<TopicPartition, Map<Integer, Long>> sizes = new HashMap<>();
        String action = "read the sizes of logs";
        var options = new DescribeLogDirsOptions()
                .timeoutMs((int) kafka.requestTimeout().toMillis());
        kafka.admin()
                .describeLogDirs(brokers.distinct().toList(), options)
                .descriptions()
                .forEach((broker, request) -> {
                    Throwable failure = kafka.failureOf(action, request).orElse(null);
                    if (failure == null) {
                        kafka.get(action, request)
                                .values()
                                .forEach(directory -> Maps.filterValues(
                                                directory.replicaInfos(), replica -> !replica.isFuture())
                                        .forEach((partition, replica) -> sizes.computeIfAbsent(
                                                        partition, unused -> new HashMap<>())
                                                .put(broker, replica.size())));
                    } else if (failed.add(action)) {
                        kafka.notices.warning(
                                String.valueOf(kafka.translate(action, failure).getMessage()));
                    }
                });
        return sizes;
    }

    private void warnOnce(String action, Answer<?> answer) {
        answer.unknown()
                .filter(unknown -> failed.add(action))
                .ifPresent(unknown -> kafka.notices.warning("cannot " + action + ", because " + unknown.why()));
    }
}
