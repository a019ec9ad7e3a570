package dev.shelfmark.tool.support.kafka;

import dev.shelfmark.retry.Deadline;
import dev.shelfmark.tool.support.kafka.Unknown.Cause;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.apache.kafka.clients.ClientResponse;
import org.apache.kafka.clients.NetworkClient;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.utils.Time;
import org.jspecify.annotations.Nullable;

/**
 * Sends requests to brokers of our choice, each exactly once. The admin client chooses the broker itself, lacks some
 * requests, and hides a broker's error behind its retries.
 */
final class DirectRequests implements AutoCloseable {

    private static final long POLL_MS = 50;

    /** Requests that follow each other share their connections. After a pause, a broker may have closed its end. */
    private static final Duration KEEP_CONNECTIONS = Duration.ofSeconds(5);

    private final KafkaConnection connection;
    private final Metrics metrics = new Metrics();
    private @Nullable NetworkClient open;
    private Deadline reusable = Deadline.in(Duration.ZERO);

    DirectRequests(KafkaConnection connection) {
        this.connection = connection;
    }

    Answer<AbstractResponse> send(Node broker, AbstractRequest.Builder<?> request, Duration timeout) {
        return Objects.requireNonNull(send(Map.of(broker, request), timeout).get(broker.id()));
    }

    /** Sends all requests at once, so that brokers that hang share one timeout, and returns an entry for each broker's id. */
    synchronized Map<Integer, Answer<AbstractResponse>> send(
            Map<Node, ? extends AbstractRequest.Builder<?>> requests, Duration timeout) {
        Map<Integer, Answer<AbstractResponse>> answers = new HashMap<>();
        if (requests.isEmpty()) {
            return answers;
        }
        if (open == null || reusable.passed()) {
            disconnect();
            open = connection.networkClient(List.copyOf(requests.keySet()), metrics);
        }
        NetworkClient client = open;
        Set<Node> unsent = new HashSet<>(requests.keySet());
        // The poll already waits for the network, and a further pause would delay every answer.
        Deadline.in(timeout).await(Duration.ZERO, () -> {
            long now = Time.SYSTEM.milliseconds();
            requests.forEach((node, request) -> {
                if (unsent.contains(node) && client.connectionFailed(node)) {
                    unsent.remove(node);
                } else if (unsent.contains(node) && client.ready(node, now)) {
                    client.send(client.newClientRequest(node.idString(), request, now, true), now);
                    unsent.remove(node);
                }
            });
            for (ClientResponse response : client.poll(POLL_MS, now)) {
                int broker = Integer.parseInt(response.destination());
                if (response.hasResponse()) {
                    answers.put(broker, Answer.of(response.responseBody()));
                } else if (response.versionMismatch() != null) {
                    answers.put(
                            broker,
                            new Unknown(Cause.TOO_OLD, "broker " + broker + " is older than Kafka 3.9").answer());
                }
            }
            return unsent.isEmpty() && !client.hasInFlightRequests();
        });
        // A response that arrives late must not pass for that of the next request.
        reusable = Deadline.in(answers.size() == requests.size() ? KEEP_CONNECTIONS : Duration.ZERO);
        requests.keySet()
                .forEach(node -> answers.putIfAbsent(
                        node.id(), new Unknown(Cause.SILENT, "broker " + node.id() + " does not answer").answer()));
        return answers;
    }

    private void disconnect() {
        if (open != null) {
            open.close();
        }
    }

    @Override
    public synchronized void close() {
        disconnect();
        metrics.close();
    }
}
