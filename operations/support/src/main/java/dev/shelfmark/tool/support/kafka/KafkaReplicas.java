package dev.shelfmark.tool.support.kafka;

import com.google.common.collect.Maps;
import dev.shelfmark.retry.Deadline;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.clients.ClientResponse;
import org.apache.kafka.clients.NetworkClient;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.common.requests.ListOffsetsResponse;
import org.apache.kafka.common.utils.Time;

/**
 * Implements {@link Replicas}. A follower answers {@code ListOffsets} only if the request has Kafka's replica id for
 * debugging, which the admin client cannot send, so we use the network client below it.
 */
final class KafkaReplicas implements Replicas {

    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final long POLL_MS = 50;

    private final KafkaConnection connection;
    private final KafkaClients kafka;

    /** The addresses from the last {@link #assignments}. A broker that is down has an empty one. */
    private final Map<Integer, Node> nodes = new HashMap<>();

    KafkaReplicas(KafkaConnection connection, KafkaClients kafka) {
        this.connection = connection;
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
    public Map<Replica, Answer> ask(Set<Replica> replicas, OffsetKind kind) {
        if (replicas.stream().anyMatch(replica -> replica.broker() >= 0 && !nodes.containsKey(replica.broker()))) {
            kafka.get("list the brokers", kafka.admin().describeCluster().nodes())
                    .forEach(node -> nodes.put(node.id(), node));
        }
        Map<Node, ListOffsetsRequest.Builder> requests = new HashMap<>();
        replicas.stream().collect(Collectors.groupingBy(Replica::broker)).forEach((broker, held) -> {
            if (isUp(broker)) {
                requests.put(nodes.get(broker), request(held, kind));
            }
        });
        Map<Replica, Answer> answers = new HashMap<>();
        if (!requests.isEmpty()) {
            exchange(requests).forEach(response -> read(response, answers));
        }
        return Maps.toMap(
                replicas,
                replica -> answers.computeIfAbsent(
                        replica,
                        silent -> Answer.unknown("broker " + silent.broker()
                                + (isUp(silent.broker()) ? " does not answer" : " is down"))));
    }

    @Override
    public Reassigner reassigner() {
        return new KafkaReassigner(connection, kafka);
    }

    private boolean isUp(int broker) {
        return !nodes.getOrDefault(broker, Node.noNode()).isEmpty();
    }

    private static ListOffsetsRequest.Builder request(List<Replica> replicas, OffsetKind kind) {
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

    /** Sends all requests at once, so that brokers that hang share one timeout. */
    private List<ClientResponse> exchange(Map<Node, ListOffsetsRequest.Builder> requests) {
        Deadline deadline = Deadline.in(Duration.ofNanos(Math.min(TIMEOUT.toNanos(), kafka.nanosLeft())));
        Set<Node> unsent = new HashSet<>(requests.keySet());
        List<ClientResponse> responses = new ArrayList<>();
        try (Metrics metrics = new Metrics();
                NetworkClient client = connection.networkClient(List.copyOf(unsent), metrics, TIMEOUT)) {
            deadline.await(() -> {
                long now = Time.SYSTEM.milliseconds();
                requests.forEach((node, request) -> {
                    if (unsent.contains(node) && client.connectionFailed(node)) {
                        unsent.remove(node);
                    } else if (unsent.contains(node) && client.ready(node, now)) {
                        client.send(client.newClientRequest(node.idString(), request, now, true), now);
                        unsent.remove(node);
                    }
                });
                responses.addAll(client.poll(POLL_MS, now));
                return unsent.isEmpty() && !client.hasInFlightRequests();
            });
        }
        return responses;
    }

    private static void read(ClientResponse response, Map<Replica, Answer> answers) {
        if (!(response.responseBody() instanceof ListOffsetsResponse offsets)) {
            return;
        }
        int broker = Integer.parseInt(response.destination());
        offsets.topics()
                .forEach(topic -> topic.partitions().forEach(partition -> {
                    answers.put(
                            new Replica(new TopicPartition(topic.name(), partition.partitionIndex()), broker),
                            answer(broker, partition));
                }));
    }

    private static Answer answer(int broker, ListOffsetsPartitionResponse response) {
        Errors error = Errors.forCode(response.errorCode());
        if (error == Errors.NONE && response.offset() >= 0) {
            return Answer.of(response.offset(), response.leaderEpoch());
        }
        boolean lacksLog = error == Errors.NONE
                || error == Errors.NOT_LEADER_OR_FOLLOWER
                || error == Errors.UNKNOWN_TOPIC_OR_PARTITION;
        return Answer.unknown("broker " + broker + (lacksLog ? Answer.NO_LOG : " answers with " + error));
    }
}
