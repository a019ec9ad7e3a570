package dev.shelfmark.tool.support.kafka;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.ListMultimap;
import com.google.common.collect.Lists;
import com.google.common.collect.Maps;
import dev.shelfmark.tool.support.kafka.Unknown.Cause;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.ListOffsetsResult.ListOffsetsResultInfo;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RetriableException;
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
 * Implements {@link Replicas}, and sends the requests of {@link KafkaLeaders}. Each method makes one attempt, with one
 * request for each broker.
 */
final class KafkaReplicas implements Replicas {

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
        for (TopicDescription topic : kafka.describe(topics)) {
            assignments.putAll(Assignment.of(topic));
            topic.partitions().forEach(info -> info.replicas().forEach(node -> nodes.put(node.id(), node)));
        }
        return assignments;
    }

    /** Looks up a partition's leader, whose id is -1 if there is none. */
    Node leaderOf(TopicPartition partition) {
        Assignment assignment = assignments(List.of(partition.topic())).get(partition);
        return nodes.getOrDefault(assignment == null ? -1 : assignment.leader(), Node.noNode());
    }

    /** A follower answers only if the request has Kafka's replica id for debugging. */
    @Override
    public Map<Replica, Answer<ListOffsetsResultInfo>> ask(Set<Replica> replicas, OffsetKind kind) {
        if (replicas.stream().anyMatch(replica -> replica.broker() >= 0 && !nodes.containsKey(replica.broker()))) {
            kafka.runningBrokers().forEach(node -> nodes.put(node.id(), node));
        }
        Supplier<ListOffsetsRequest.Builder> request = () -> ListOffsetsRequest.Builder.forReplica(
                ApiKeys.LIST_OFFSETS.latestVersion(false), ListOffsetsRequest.DEBUGGING_REPLICA_ID);
        var answers = listOffsets(replicas, kind.timestamp, request, kafka.requestTimeout());
        answers.replaceAll((replica, answer) -> answer.flatMap(
                found -> found.offset() < 0 ? refusalBy(replica, Errors.NONE).answer() : answer));
        return answers;
    }

    /**
     * Asks leaders as a consumer does. A known offset can be -1, for example if nothing is tiered.
     *
     * @param timestamp a time, or one of the negative values of {@link ListOffsetsRequest}
     */
    Map<Replica, Answer<ListOffsetsResultInfo>> askAsConsumer(
            Set<Replica> leaders, long timestamp, IsolationLevel isolation, Duration timeout) {
        // A broker that is too old would take a value that it does not know for a time.
        Supplier<ListOffsetsRequest.Builder> request = () -> ListOffsetsRequest.Builder.forConsumer(
                true,
                isolation,
                timestamp == ListOffsetsRequest.MAX_TIMESTAMP,
                timestamp == ListOffsetsRequest.EARLIEST_LOCAL_TIMESTAMP,
                timestamp == ListOffsetsRequest.LATEST_TIERED_TIMESTAMP,
                false);
        return listOffsets(leaders, timestamp, request, timeout);
    }

    private Map<Replica, Answer<ListOffsetsResultInfo>> listOffsets(
            Set<Replica> replicas, long timestamp, Supplier<ListOffsetsRequest.Builder> request, Duration timeout) {
        return exchange(
                replicas,
                timeout,
                held -> request.get()
                        .setTimeoutMs((int) timeout.toMillis())
                        .setTargetTimes(ListOffsetsRequest.toListOffsetsTopics(Maps.toMap(
                                Lists.transform(held, Replica::partition),
                                name -> new ListOffsetsPartition()
                                        .setPartitionIndex(name.partition())
                                        .setTimestamp(timestamp)))),
                (AbstractResponse response, BiConsumer<TopicPartition, ListOffsetsPartitionResponse> each) ->
                        ((ListOffsetsResponse) response)
                                .topics()
                                .forEach(topic -> topic.partitions()
                                        .forEach(part -> each.accept(
                                                new TopicPartition(topic.name(), part.partitionIndex()), part))),
                (replica, parts) -> offset(replica, parts.get(0)));
    }

    private static Answer<ListOffsetsResultInfo> offset(Replica replica, ListOffsetsPartitionResponse response) {
        Optional<Integer> epoch = Optional.of(response.leaderEpoch()).filter(known -> known >= 0);
        return response.errorCode() == Errors.NONE.code()
                ? Answer.of(new ListOffsetsResultInfo(response.offset(), response.timestamp(), epoch))
                : refusalBy(replica, Errors.forCode(response.errorCode())).answer();
    }

    /** See {@link Leaders#epochEnds}. The end of a log comes with its current epoch, and we ask for each one up to that. */
    Map<Replica, Answer<NavigableMap<Integer, Long>>> epochEnds(
            Set<Replica> leaders, Map<TopicPartition, Integer> firstEpochs) {
        Map<Replica, Answer<NavigableMap<Integer, Long>>> answers = new HashMap<>();
        ListMultimap<Replica, OffsetForLeaderPartition> questions = ArrayListMultimap.create();
        ask(leaders, OffsetKind.END).forEach((leader, end) -> {
            end.unknown().ifPresent(unknown -> answers.put(leader, unknown.answer()));
            end.known().map(known -> known.leaderEpoch().orElse(0)).ifPresent(current -> {
                for (int epoch = Math.min(current, firstEpochs.getOrDefault(leader.partition(), 0));
                        epoch <= current;
                        epoch++) {
                    questions.put(
                            leader,
                            new OffsetForLeaderPartition()
                                    .setPartition(leader.partition().partition())
                                    .setCurrentLeaderEpoch(current)
                                    .setLeaderEpoch(epoch));
                }
            });
            if (questions.size() >= EPOCHS_AT_ONCE) {
                answers.putAll(askForEpochs(questions));
                questions.clear();
            }
        });
        answers.putAll(askForEpochs(questions));
        return answers;
    }

    private Map<Replica, Answer<NavigableMap<Integer, Long>>> askForEpochs(
            ListMultimap<Replica, OffsetForLeaderPartition> questions) {
        return exchange(
                questions.keySet(),
                kafka.requestTimeout(),
                led -> {
                    OffsetForLeaderTopicCollection topics = new OffsetForLeaderTopicCollection();
                    led.stream()
                            .collect(Collectors.groupingBy(
                                    leader -> leader.partition().topic(),
                                    Collectors.flatMapping(
                                            leader -> questions.get(leader).stream(), Collectors.toList())))
                            .forEach((topic, epochs) -> topics.add(
                                    new OffsetForLeaderTopic().setTopic(topic).setPartitions(epochs)));
                    return OffsetsForLeaderEpochRequest.Builder.forConsumer(topics);
                },
                (AbstractResponse response, BiConsumer<TopicPartition, EpochEndOffset> each) ->
                        ((OffsetsForLeaderEpochResponse) response)
                                .data()
                                .topics()
                                .forEach(topic -> topic.partitions()
                                        .forEach(part -> each.accept(
                                                new TopicPartition(topic.topic(), part.partition()), part))),
                (leader, ends) -> byEpoch(leader, ends, questions.get(leader).size()));
    }

    /** For an epoch that its log lacks, a leader names the one before, so the result has each real epoch once. */
    private static Answer<NavigableMap<Integer, Long>> byEpoch(Replica leader, List<EpochEndOffset> ends, int asked) {
        NavigableMap<Integer, Long> byEpoch = new TreeMap<>();
        for (EpochEndOffset end : ends) {
            if (end.errorCode() != Errors.NONE.code() || end.endOffset() < 0) {
                return refusalBy(leader, Errors.forCode(end.errorCode())).answer();
            }
            byEpoch.put(end.leaderEpoch(), end.endOffset());
        }
        return ends.size() == asked
                ? Answer.of(byEpoch)
                : new Unknown(Cause.FAILED, "broker " + leader.broker() + " has left out some epochs").answer();
    }

    /**
     * Sends one request to each running broker that holds some of the replicas, and returns an entry for each replica.
     *
     * @param split passes on each part of a response with its partition
     * @param join turns the parts about one replica, of which there is at least one, into its answer
     */
    private <P, T> Map<Replica, Answer<T>> exchange(
            Set<Replica> replicas,
            Duration timeout,
            Function<List<Replica>, AbstractRequest.Builder<?>> request,
            BiConsumer<AbstractResponse, BiConsumer<TopicPartition, P>> split,
            BiFunction<Replica, List<P>, Answer<T>> join) {
        Map<Node, AbstractRequest.Builder<?>> requests = new HashMap<>();
        replicas.stream()
                .collect(Collectors.groupingBy(replica -> nodes.getOrDefault(replica.broker(), Node.noNode())))
                .forEach((node, held) -> requests.put(node, request.apply(held)));
        requests.keySet().removeIf(Node::isEmpty);
        Map<Integer, Answer<AbstractResponse>> responses = kafka.direct.send(requests, timeout);
        ListMultimap<Replica, P> parts = ArrayListMultimap.create();
        responses.forEach((broker, answer) -> answer.known()
                .ifPresent(response ->
                        split.accept(response, (name, part) -> parts.put(new Replica(name, broker), part))));
        return new HashMap<>(Maps.asMap(
                replicas,
                replica -> responses
                        .getOrDefault(
                                replica.broker(),
                                new Unknown(Cause.DOWN, "broker " + replica.broker() + " is down").answer())
                        .flatMap(response -> parts.containsKey(replica)
                                ? join.apply(replica, parts.get(replica))
                                : refusalBy(replica, Errors.NONE).answer())));
    }

    private static Unknown refusalBy(Replica replica, Errors error) {
        String broker = "broker " + replica.broker();
        return switch (error) {
            case NONE, NOT_LEADER_OR_FOLLOWER, UNKNOWN_TOPIC_OR_PARTITION ->
                new Unknown(Cause.NO_LOG, broker + " has no log of the partition");
            default ->
                new Unknown(
                        error.exception() instanceof RetriableException ? Cause.SILENT : Cause.FAILED,
                        broker + " answers with " + error);
        };
    }

    @Override
    public Reassigner reassigner() {
        return new KafkaReassigner(kafka);
    }
}
