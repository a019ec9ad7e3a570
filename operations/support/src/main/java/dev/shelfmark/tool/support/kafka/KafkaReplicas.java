package dev.shelfmark.tool.support.kafka;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.ListMultimap;
import com.google.common.collect.Maps;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.tool.support.kafka.Unknown.Cause;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.ListOffsetsResult.ListOffsetsResultInfo;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderPartition;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderTopic;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderTopicCollection;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData.EpochEndOffset;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.common.requests.ListOffsetsResponse;
import org.apache.kafka.common.requests.OffsetsForLeaderEpochRequest;
import org.apache.kafka.common.requests.OffsetsForLeaderEpochResponse;

/**
 * Implements {@link Replicas}, and {@link Leaders#epochEnds}, with {@link DirectRequests}. The admin client can neither
 * ask where an epoch ends, nor send the replica id for debugging, without which a follower refuses {@code ListOffsets}.
 */
final class KafkaReplicas implements Replicas {

    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final Duration PAUSE = Duration.ofMillis(500);

    /** Keeps the responses to a few megabytes, however many elections the partitions have had. */
    private static final int EPOCHS_AT_ONCE = 200_000;

    private final KafkaClients kafka;

    /** The addresses from the last {@link #assignments}. A broker that is down has an empty one. */
    private final Map<Integer, Node> nodes = new HashMap<>();

    KafkaReplicas(KafkaClients kafka) {
        this.kafka = kafka;
    }

    @Override
    public Map<TopicPartition, Assignment> assignments(Collection<String> topics) {
        nodes.clear();
        Map<TopicPartition, Assignment> assignments = new HashMap<>();
        List<TopicDescription> described = kafka.describe(topics);
        Map<TopicPartition, Integer> leaders = KafkaClients.leaders(described);
        for (TopicDescription topic : described) {
            for (TopicPartitionInfo info : topic.partitions()) {
                TopicPartition partition = new TopicPartition(topic.name(), info.partition());
                info.replicas().forEach(node -> nodes.put(node.id(), node));
                assignments.put(
                        partition,
                        new Assignment(
                                topic.topicId(),
                                leaders.getOrDefault(partition, -1),
                                info.replicas().stream().map(Node::id).toList(),
                                ids(info.isr()),
                                info.elr() == null ? Set.of() : ids(info.elr())));
            }
        }
        return assignments;
    }

    private static Set<Integer> ids(List<Node> brokers) {
        return brokers.stream().map(Node::id).collect(Collectors.toSet());
    }

    @Override
    public Map<Replica, Answer<ListOffsetsResultInfo>> ask(Set<Replica> replicas, OffsetKind kind) {
        if (replicas.stream().anyMatch(replica -> replica.broker() >= 0 && !nodes.containsKey(replica.broker()))) {
            kafka.runningBrokers().forEach(node -> nodes.put(node.id(), node));
        }
        Map<Replica, Answer<ListOffsetsResultInfo>> answers = new HashMap<>();
        send(replicas, held -> offsetsRequest(held, kind))
                .forEach((broker, response) -> ((ListOffsetsResponse) response)
                        .topics()
                        .forEach(topic -> topic.partitions()
                                .forEach(partition -> answers.put(
                                        new Replica(
                                                new TopicPartition(topic.name(), partition.partitionIndex()), broker),
                                        offset(broker, partition)))));
        return Maps.toMap(
                replicas,
                replica -> answers.computeIfAbsent(
                        replica, silent -> silenceOf(silent).answer()));
    }

    private static ListOffsetsRequest.Builder offsetsRequest(List<Replica> replicas, OffsetKind kind) {
        long timestamp = switch (kind) {
            case START -> ListOffsetsRequest.EARLIEST_TIMESTAMP;
            case END -> ListOffsetsRequest.LATEST_TIMESTAMP;
            case LOCAL_START -> ListOffsetsRequest.EARLIEST_LOCAL_TIMESTAMP;
            case LATEST_TIERED -> ListOffsetsRequest.LATEST_TIERED_TIMESTAMP;
        };
        Map<TopicPartition, ListOffsetsPartition> wanted = replicas.stream()
                .collect(Collectors.toMap(
                        Replica::partition,
                        replica -> new ListOffsetsPartition()
                                .setPartitionIndex(replica.partition().partition())
                                .setTimestamp(timestamp)));
        return ListOffsetsRequest.Builder.forReplica(
                        ApiKeys.LIST_OFFSETS.latestVersion(false), ListOffsetsRequest.DEBUGGING_REPLICA_ID)
                .setTargetTimes(ListOffsetsRequest.toListOffsetsTopics(wanted));
    }

    private static Answer<ListOffsetsResultInfo> offset(int broker, ListOffsetsPartitionResponse response) {
        Optional<Integer> epoch = Optional.of(response.leaderEpoch()).filter(known -> known >= 0);
        return response.errorCode() == Errors.NONE.code() && response.offset() >= 0
                ? Answer.of(new ListOffsetsResultInfo(response.offset(), response.timestamp(), epoch))
                : refusalBy(broker, response.errorCode()).answer();
    }

    /** See {@link Leaders#epochEnds}. An election can come between our requests, so we try again for a while. */
    Map<TopicPartition, Answer<NavigableMap<Integer, Long>>> epochEnds(Map<TopicPartition, Integer> firstEpochs) {
        Map<TopicPartition, Answer<NavigableMap<Integer, Long>>> answers = new HashMap<>();
        Map<TopicPartition, Integer> open = new HashMap<>(firstEpochs);
        Deadline.in(kafka.atMost(TIMEOUT)).await(PAUSE, () -> {
            askForEpochEnds(open, answers);
            answers.forEach((partition, answer) -> {
                if (answer.known().isPresent() || answer.is(Cause.DELETED) || answer.is(Cause.NO_LEADER)) {
                    open.remove(partition);
                }
            });
            return open.isEmpty();
        });
        return answers;
    }

    private void askForEpochEnds(
            Map<TopicPartition, Integer> firstEpochs,
            Map<TopicPartition, Answer<NavigableMap<Integer, Long>>> answers) {
        Map<TopicPartition, Assignment> assignments = assignments(
                firstEpochs.keySet().stream().map(TopicPartition::topic).toList());
        Set<Replica> leaders = new HashSet<>();
        for (TopicPartition partition : firstEpochs.keySet()) {
            Assignment assignment = assignments.get(partition);
            if (assignment != null && assignment.leader() >= 0) {
                leaders.add(new Replica(partition, assignment.leader()));
            } else {
                answers.put(partition, (assignment == null ? Unknown.DELETED : Unknown.LEADERLESS).answer());
            }
        }
        // The end of a log comes with the current epoch. We ask for every epoch up to that one, in a single request.
        ListMultimap<Replica, OffsetForLeaderPartition> questions = ArrayListMultimap.create();
        ask(leaders, OffsetKind.END).forEach((leader, end) -> {
            TopicPartition partition = leader.partition();
            answers.put(partition, end.unknown().orElse(silenceOf(leader)).answer());
            end.known()
                    .flatMap(ListOffsetsResultInfo::leaderEpoch)
                    .ifPresent(current -> IntStream.rangeClosed(
                                    Math.min(current, firstEpochs.getOrDefault(partition, 0)), current)
                            .forEach(epoch -> questions.put(
                                    leader,
                                    new OffsetForLeaderPartition()
                                            .setPartition(partition.partition())
                                            .setCurrentLeaderEpoch(current)
                                            .setLeaderEpoch(epoch))));
            if (questions.size() >= EPOCHS_AT_ONCE) {
                answers.putAll(sendEpochs(questions));
                questions.clear();
            }
        });
        answers.putAll(sendEpochs(questions));
    }

    /** Leaves out the partitions whose leader has not answered every question. */
    private Map<TopicPartition, Answer<NavigableMap<Integer, Long>>> sendEpochs(
            ListMultimap<Replica, OffsetForLeaderPartition> questions) {
        ListMultimap<Replica, EpochEndOffset> ends = ArrayListMultimap.create();
        send(questions.keySet(), led -> epochsRequest(led, questions))
                .forEach((broker, response) -> ((OffsetsForLeaderEpochResponse) response)
                        .data()
                        .topics()
                        .forEach(topic -> topic.partitions()
                                .forEach(end -> ends.put(
                                        new Replica(new TopicPartition(topic.topic(), end.partition()), broker),
                                        end))));
        return ends.keySet().stream()
                .filter(leader ->
                        ends.get(leader).size() == questions.get(leader).size())
                .collect(Collectors.toMap(Replica::partition, leader -> byEpoch(leader.broker(), ends.get(leader))));
    }

    private static OffsetsForLeaderEpochRequest.Builder epochsRequest(
            List<Replica> leaders, ListMultimap<Replica, OffsetForLeaderPartition> questions) {
        OffsetForLeaderTopicCollection topics = new OffsetForLeaderTopicCollection();
        leaders.stream()
                .collect(Collectors.groupingBy(
                        leader -> leader.partition().topic(),
                        Collectors.flatMapping(leader -> questions.get(leader).stream(), Collectors.toList())))
                .forEach((topic, epochs) ->
                        topics.add(new OffsetForLeaderTopic().setTopic(topic).setPartitions(epochs)));
        return OffsetsForLeaderEpochRequest.Builder.forConsumer(topics);
    }

    /** For an epoch that its log lacks, a leader names the one before, so the result has each real epoch once. */
    private static Answer<NavigableMap<Integer, Long>> byEpoch(int broker, List<EpochEndOffset> ends) {
        NavigableMap<Integer, Long> byEpoch = new TreeMap<>();
        for (EpochEndOffset end : ends) {
            if (end.errorCode() != Errors.NONE.code() || end.endOffset() < 0) {
                return refusalBy(broker, end.errorCode()).answer();
            }
            byEpoch.put(end.leaderEpoch(), end.endOffset());
        }
        return Answer.of(byEpoch);
    }

    /** Sends one request to each running broker that holds some of the replicas. */
    private Map<Integer, AbstractResponse> send(
            Set<Replica> replicas, Function<List<Replica>, AbstractRequest.Builder<?>> request) {
        Map<Node, AbstractRequest.Builder<?>> requests = new HashMap<>();
        replicas.stream()
                .filter(this::isUp)
                .collect(Collectors.groupingBy(Replica::broker))
                .forEach((broker, held) -> requests.put(nodes.get(broker), request.apply(held)));
        return DirectRequests.send(kafka.connection(), requests, kafka.atMost(TIMEOUT));
    }

    private boolean isUp(Replica replica) {
        return !nodes.getOrDefault(replica.broker(), Node.noNode()).isEmpty();
    }

    private Unknown silenceOf(Replica replica) {
        return isUp(replica)
                ? new Unknown(Cause.SILENT, "broker " + replica.broker() + " does not answer")
                : new Unknown(Cause.DOWN, "broker " + replica.broker() + " is down");
    }

    private static Unknown refusalBy(int broker, short errorCode) {
        Errors error = Errors.forCode(errorCode);
        return switch (error) {
            case NONE, NOT_LEADER_OR_FOLLOWER, UNKNOWN_TOPIC_OR_PARTITION ->
                new Unknown(Cause.NO_LOG, "broker " + broker + " has no log of the partition");
            default -> new Unknown(Cause.FAILED, "broker " + broker + " answers with " + error);
        };
    }

    @Override
    public Reassigner reassigner() {
        return new KafkaReassigner(kafka);
    }
}
