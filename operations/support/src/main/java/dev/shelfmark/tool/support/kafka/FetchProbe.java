package dev.shelfmark.tool.support.kafka;

import dev.shelfmark.errors.Causes;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.ClientRequest;
import org.apache.kafka.clients.NetworkClient;
import org.apache.kafka.clients.NetworkClientUtils;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.utils.Time;

/**
 * What a leader answers to a consumer that asks for one offset. Kafka's consumer hides a failed remote read and retries
 * without a pause, so we send the request ourselves.
 *
 * @param detail a clause that can follow "because"
 */
public record FetchProbe(Result result, String detail) {

    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    /** A leader answers without records if a remote read takes longer than {@code remote.fetch.max.wait.ms}. */
    private static final int ATTEMPTS = 10;

    private static final int FETCH_WAIT_MS = 500;

    /** What the answer shows. */
    public enum Result {
        /** The leader has returned records. */
        SERVED,
        /** The leader has returned a transaction's marker, which applications never see. */
        MARKER,
        /** The leader has no segment for the offset, or its storage plugin has failed to read that segment. */
        UNREADABLE,
        /** The answer proves neither. */
        UNKNOWN
    }

    static FetchProbe send(KafkaConnection connection, KafkaClients kafka, TopicIdPartition partition, long offset) {
        Optional<Node> leader = kafka.describe(List.of(partition.topic())).stream()
                .flatMap(topic -> topic.partitions().stream())
                .filter(info -> info.partition() == partition.partition())
                .findAny()
                .map(TopicPartitionInfo::leader)
                .filter(node -> !node.isEmpty());
        if (leader.isEmpty()) {
            return new FetchProbe(Result.UNKNOWN, "the partition has no leader");
        }
        Node node = leader.get();
        try (Metrics metrics = new Metrics();
                NetworkClient client = connection.networkClient(List.of(node), metrics, TIMEOUT)) {
            if (NetworkClientUtils.awaitReady(client, node, Time.SYSTEM, TIMEOUT.toMillis())) {
                for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
                    Optional<FetchProbe> answer = interpret(fetch(client, node, partition, offset));
                    if (answer.isPresent()) {
                        return answer.get();
                    }
                }
            }
            return new FetchProbe(Result.UNKNOWN, "broker " + node.id() + " has not answered in time");
        } catch (IOException e) {
            return new FetchProbe(Result.UNKNOWN, "broker " + node.id() + " failed: " + Causes.describeRoot(e));
        }
    }

    private static FetchResponse fetch(NetworkClient client, Node node, TopicIdPartition partition, long offset)
            throws IOException {
        // A leader always returns the first batch, even if it exceeds the limit of one byte.
        var wanted = new FetchRequest.PartitionData(partition.topicId(), offset, -1, 1, Optional.empty());
        FetchRequest.Builder fetch = FetchRequest.Builder.forConsumer(
                ApiKeys.FETCH.latestVersion(false), FETCH_WAIT_MS, 1, Map.of(partition.topicPartition(), wanted));
        ClientRequest request = client.newClientRequest(node.idString(), fetch, Time.SYSTEM.milliseconds(), true);
        return (FetchResponse)
                NetworkClientUtils.sendAndReceive(client, request, Time.SYSTEM).responseBody();
    }

    /** Whether the leader has read the offset. */
    public boolean isServed() {
        return result == Result.SERVED || result == Result.MARKER;
    }

    private static FetchProbe served(FetchResponseData.PartitionData answer) {
        var batches = FetchResponse.recordsOrFail(answer).batchIterator();
        boolean isMarker = batches.hasNext() && batches.next().isControlBatch();
        return new FetchProbe(isMarker ? Result.MARKER : Result.SERVED, "the leader returns records");
    }

    /** Returns empty if the leader has sent neither records nor an error. */
    private static Optional<FetchProbe> interpret(FetchResponse response) {
        FetchResponseData.PartitionData answer = response.data().responses().stream()
                .flatMap(topic -> topic.partitions().stream())
                .findAny()
                .orElse(null);
        if (answer == null) {
            return Optional.empty();
        }
        Errors error = Errors.forCode(answer.errorCode());
        String detail = "the leader answers with " + error;
        return switch (error) {
            case NONE -> FetchResponse.recordsSize(answer) > 0 ? Optional.of(served(answer)) : Optional.empty();
            case OFFSET_OUT_OF_RANGE, UNKNOWN_SERVER_ERROR -> Optional.of(new FetchProbe(Result.UNREADABLE, detail));
            case TOPIC_AUTHORIZATION_FAILED ->
                Optional.of(new FetchProbe(Result.UNKNOWN, "this login lacks Read on the topic. " + Acls.ADVICE));
            default -> Optional.of(new FetchProbe(Result.UNKNOWN, detail));
        };
    }
}
