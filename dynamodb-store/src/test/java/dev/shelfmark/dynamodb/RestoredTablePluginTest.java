package dev.shelfmark.dynamodb;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.shelfmark.CatalogueRemoteLogMetadataManager;
import dev.shelfmark.compat.dynamodb.DynamoDbServer;
import dev.shelfmark.dynamodb.items.ItemKeys;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.Retention;
import dev.shelfmark.store.StoreContext;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.StoreProvider;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentId;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A running plugin meets a table that is restored under its old name, and that lacks the segment of the last commit. */
@Tag("dynamodb")
final class RestoredTablePluginTest {

    private static final String CLUSTER = "cluster";
    private static final String TABLE = "shelfmark-" + Uuid.randomUuid();
    private static final Duration PATIENCE = Duration.ofMinutes(1);
    private static final TopicIdPartition ORDERS = new TopicIdPartition(Uuid.randomUuid(), 0, "orders");

    @AutoClose
    private final DynamoDbServer server = DynamoDbServer.start();

    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final AtomicInteger refusedRequests = new AtomicInteger();
    private volatile boolean isRestoring;

    /** While DynamoDB restores a table, it describes the table, but answers other requests with "not found". */
    private void forward(HttpExchange exchange) throws IOException {
        String body = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
        if (isRestoring
                && !exchange.getRequestHeaders().getFirst("X-Amz-Target").endsWith("DescribeTable")) {
            body = body.replace(TABLE, "missing");
            refusedRequests.incrementAndGet();
        }
        HttpRequest.Builder request =
                HttpRequest.newBuilder(server.endpoint()).POST(HttpRequest.BodyPublishers.ofString(body));
        for (String header : List.of("X-Amz-Target", "X-Amz-Date", "Authorization", "Content-Type")) {
            request.header(header, exchange.getRequestHeaders().getFirst(header));
        }
        HttpResponse<byte[]> response = http.sendAsync(request.build(), HttpResponse.BodyHandlers.ofByteArray())
                .join();
        try (exchange) {
            exchange.sendResponseHeaders(response.statusCode(), response.body().length);
            exchange.getResponseBody().write(response.body());
        }
    }

    private static RemoteLogSegmentMetadata segment(long start) {
        return new RemoteLogSegmentMetadata(
                RemoteLogSegmentId.generateNew(ORDERS), start, start + 9, 1, 1, 1, 1_024, Map.of(0, start));
    }

    private CatalogueStore openDirectly() {
        StoreProvider provider = new DynamoDbStoreProvider();
        Map<String, Object> config = provider.configDef().parse(server.settings(TABLE));
        return provider.open(new StoreContext(config, Retention.NONE, "test", StoreListener.NONE));
    }

    @Test
    void readsFailAndNothingIsCommittedOnTopOfTheIncompleteCommit() throws Exception {
        HttpServer proxy = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        proxy.createContext("/", this::forward);
        proxy.start();
        try (CatalogueStore store = openDirectly();
                CatalogueRemoteLogMetadataManager broker = new CatalogueRemoteLogMetadataManager()) {
            store.administration().migrate();
            store.administration()
                    .putCluster(new ClusterRecord(CLUSTER, ClusterState.READY, 1, Instant.now(), "test", ""));
            broker.configure(settings(proxy.getAddress().getPort()));
            Awaitility.await().atMost(PATIENCE).until(() -> broker.isReady(ORDERS));
            broker.onPartitionLeadershipChanges(Set.of(ORDERS), Set.of());
            RemoteLogSegmentMetadata last = segment(0);
            broker.addRemoteLogSegmentMetadata(last).get(1, TimeUnit.MINUTES);
            Awaitility.await().atMost(PATIENCE).ignoreExceptions().until(() -> broker.remoteLogSize(ORDERS, 0) > 0);

            isRestoring = true;
            Awaitility.await().atMost(PATIENCE).until(() -> refusedRequests.get() > 1);
            server.deleteItem(
                    TABLE,
                    ItemKeys.partition(KafkaMapping.key(CLUSTER, ORDERS)),
                    ItemKeys.segment(KafkaMapping.uuid(last.remoteLogSegmentId().id())));
            isRestoring = false;
            Awaitility.await().atMost(PATIENCE).until(() -> broker.isReady(ORDERS));

            assertThatThrownBy(() ->
                            broker.addRemoteLogSegmentMetadata(segment(10)).get(1, TimeUnit.MINUTES))
                    .isInstanceOf(ExecutionException.class);
            assertThat(store.listing().partitions(CLUSTER))
                    .singleElement()
                    .satisfies(partition -> assertThat(partition.version()).isOne());
            assertThatThrownBy(() -> broker.remoteLogSize(ORDERS, 0)).isInstanceOf(RetriableException.class);
        } finally {
            proxy.stop(0);
        }
    }

    private Map<String, Object> settings(int port) {
        Map<String, Object> settings = new HashMap<>(server.settings(TABLE));
        settings.putAll(Map.of(
                "store", "dynamodb",
                "dynamodb.endpoint", "http://127.0.0.1:" + port,
                "dynamodb.request.timeout.ms", "15000",
                "dynamodb.call.timeout.ms", "45000",
                "cluster.id", CLUSTER,
                "broker.id", 1,
                "log.dir", "/nowhere",
                "cluster.state.poll.ms", "200",
                "write.timeout.ms", "10000"));
        return settings;
    }
}
