package dev.shelfmark.tool.support.kafka;

import dev.shelfmark.retry.Deadline;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.ClientResponse;
import org.apache.kafka.clients.NetworkClient;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.utils.Time;

/** Sends requests to brokers of our choice. The admin client chooses the broker itself, and lacks some requests. */
final class DirectRequests {

    private static final long POLL_MS = 50;

    private DirectRequests() {}

    /**
     * Sends all requests at once, so that brokers that hang share one timeout.
     *
     * @return the responses by broker id, without those that have not arrived in time
     */
    static Map<Integer, AbstractResponse> send(
            KafkaConnection connection, Map<Node, ? extends AbstractRequest.Builder<?>> requests, Duration timeout) {
        Map<Integer, AbstractResponse> responses = new HashMap<>();
        if (requests.isEmpty()) {
            return responses;
        }
        Set<Node> unsent = new HashSet<>(requests.keySet());
        try (Metrics metrics = new Metrics();
                NetworkClient client = connection.networkClient(List.copyOf(unsent), metrics, timeout)) {
            Deadline.in(timeout).await(() -> {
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
                    if (response.hasResponse()) {
                        responses.put(Integer.valueOf(response.destination()), response.responseBody());
                    }
                }
                return unsent.isEmpty() && !client.hasInFlightRequests();
            });
        }
        return responses;
    }
}
