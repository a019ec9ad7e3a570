package dev.shelfmark.tool.support.kafka;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.function.Supplier;
import org.apache.kafka.clients.ApiVersions;
import org.apache.kafka.clients.ClientUtils;
import org.apache.kafka.clients.DefaultHostResolver;
import org.apache.kafka.clients.ManualMetadataUpdater;
import org.apache.kafka.clients.NetworkClient;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.common.utils.internals.LogContext;

/**
 * The address of a Kafka cluster, and the settings of its clients.
 *
 * @param bootstrapServers a comma-separated list of host:port
 * @param clientProperties the operator's client settings, in the same form as for Kafka's own tools
 */
public record KafkaConnection(String bootstrapServers, Properties clientProperties) {

    private static final String REQUEST_TIMEOUT = "request.timeout.ms";
    private static final String CALL_TIMEOUT = "default.api.timeout.ms";

    /** Short enough that a call has time to try another broker if the first one hangs. */
    private static final int REQUEST_TIMEOUT_MS = 5_000;

    private static final int CALL_TIMEOUT_MS = 30_000;
    private static final String LINGER = "linger.ms";
    private static final int LINGER_MS = 20;
    private static final int DELIVERY_TIMEOUT_MS = 60_000;
    private static final String IN_FLIGHT = "max.in.flight.requests.per.connection";
    private static final int MOST_IN_FLIGHT_IF_IDEMPOTENT = 5;
    private static final Set<String> PRODUCER_TUNING =
            Set.of("max.block.ms", "max.request.size", "buffer.memory", "batch.size", "compression.type");

    /**
     * How long a broker may wait for new records before it answers a fetch. Short, because a fetch at the end of one
     * partition delays the fetches of other partitions from the same broker.
     */
    private static final int FETCH_WAIT_MS = 20;

    /**
     * Lets the operating system size the receive buffer. With Kafka's default of 64 KiB, the next fetch cannot arrive
     * while the previous one is being decoded.
     */
    private static final int BUFFER_OF_OPERATING_SYSTEM = -1;

    /**
     * The client's settings, with bounded waits unless the operator sets others. Kafka requires
     * {@code default.api.timeout.ms} to be at least {@code request.timeout.ms}, so if the operator sets one of them,
     * the other is adapted.
     */
    Map<String, Object> settings() {
        Map<String, Object> settings = new LinkedHashMap<>();
        settings.put(REQUEST_TIMEOUT, requestTimeoutMs());
        settings.put(CALL_TIMEOUT, callTimeoutMs());
        clientProperties.stringPropertyNames().forEach(key -> settings.put(key, clientProperties.getProperty(key)));
        // The admin client needs retries even on a healthy cluster, and so does an idempotent producer.
        settings.remove("retries");
        settings.put("bootstrap.servers", bootstrapServers);
        settings.putIfAbsent("client.id", "shelfmark-command");
        // Do not send client metrics to the brokers.
        settings.put("enable.metrics.push", false);
        // Nobody reads a command's metrics through JMX, and registering them slows down its start.
        settings.putIfAbsent("metric.reporters", "");
        return settings;
    }

    int requestTimeoutMs() {
        return number(REQUEST_TIMEOUT, Math.min(REQUEST_TIMEOUT_MS, number(CALL_TIMEOUT, CALL_TIMEOUT_MS)));
    }

    /** Returns how long a call may take, with all of its retries. */
    int callTimeoutMs() {
        return number(CALL_TIMEOUT, Math.max(CALL_TIMEOUT_MS, requestTimeoutMs()));
    }

    /**
     * Creates the admin client. While that client fetches its first metadata, it can wait indefinitely for a broker that
     * accepts the connection but never answers, such as a suspended one. It does try another broker once it has closed
     * the connection as idle, and no healthy request is silent for longer than its timeout.
     */
    Admin admin() {
        Map<String, Object> settings = settings();
        settings.putIfAbsent("connections.max.idle.ms", 2L * requestTimeoutMs());
        return create(() -> Admin.create(settings));
    }

    /** Creates the client of {@link DirectRequests}, which keeps its own time limits. */
    NetworkClient networkClient(List<Node> brokers, Metrics metrics) {
        return create(() -> ClientUtils.createNetworkClient(
                new AdminClientConfig(settings()),
                brokers.stream()
                        .map(broker -> Utils.formatAddress(broker.host(), broker.port()))
                        .toList(),
                "shelfmark-probe",
                metrics,
                "probe",
                new LogContext(),
                new ApiVersions(),
                Time.SYSTEM,
                1,
                Integer.MAX_VALUE,
                null,
                new ManualMetadataUpdater(brokers),
                new DefaultHostResolver(),
                null,
                null));
    }

    /** Creates a consumer that has no group, and only reads from the offsets to which the caller seeks. */
    KafkaConsumer<byte[], byte[]> consumer(Map<String, Object> more) {
        Map<String, Object> settings = settings();
        settings.remove("group.id");
        settings.put("enable.auto.commit", false);
        settings.put("auto.offset.reset", "none");
        settings.put("allow.auto.create.topics", false);
        settings.putIfAbsent("fetch.max.wait.ms", FETCH_WAIT_MS);
        settings.putIfAbsent("receive.buffer.bytes", BUFFER_OF_OPERATING_SYSTEM);
        settings.putAll(more);
        return create(() -> new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer()));
    }

    /** Creates an idempotent producer, whose retries neither duplicate nor reorder records. */
    KafkaProducer<byte[], byte[]> producer(Duration longestBlock) {
        Map<String, Object> settings = settings();
        settings.remove("transactional.id");
        settings.put(IN_FLIGHT, atMost(IN_FLIGHT, MOST_IN_FLIGHT_IF_IDEMPOTENT));
        settings.put("acks", "all");
        settings.put("enable.idempotence", true);
        settings.putIfAbsent(LINGER, LINGER_MS);
        // Kafka rejects a delivery.timeout.ms below this sum.
        int least = number(REQUEST_TIMEOUT, REQUEST_TIMEOUT_MS) + number(LINGER, LINGER_MS);
        settings.putIfAbsent("delivery.timeout.ms", Math.max(DELIVERY_TIMEOUT_MS, least));
        settings.putIfAbsent("max.block.ms", Math.min(longestBlock.toMillis(), number(CALL_TIMEOUT, CALL_TIMEOUT_MS)));
        return create(() -> new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer()));
    }

    /**
     * Creates the producer for the metadata topic. It ignores another application's tuning, because a write that fails
     * during a cutover leaves uploads paused. Examples are {@code max.block.ms=0}, and a codec whose native library
     * cannot be loaded here.
     */
    KafkaProducer<byte[], byte[]> metadataProducer(Duration longestBlock) {
        Properties settings = new Properties();
        settings.putAll(clientProperties);
        PRODUCER_TUNING.forEach(settings::remove);
        settings.setProperty(LINGER, Integer.toString(atMost(LINGER, LINGER_MS)));
        return new KafkaConnection(bootstrapServers, settings).producer(longestBlock);
    }

    private int atMost(String key, int limit) {
        return Math.min(limit, number(key, limit));
    }

    private <T> T create(Supplier<T> client) {
        try {
            return client.get();
        } catch (RuntimeException | NoClassDefFoundError e) {
            throw BrokerErrors.translateCreationFailure(this, e);
        }
    }

    /** The operator's value, or the default if that value is missing or invalid. */
    private int number(String key, int otherwise) {
        String value = clientProperties.getProperty(key, "").trim();
        return value.matches("\\d{1,9}") ? Integer.parseInt(value) : otherwise;
    }

    /** Whether any of the addresses accepts a connection, whatever protocol it speaks. */
    public boolean acceptsConnections() {
        return BrokerProbe.ofEach(bootstrapServers).stream().anyMatch(BrokerProbe::isOpen);
    }

    /** The address only, because the properties may contain secrets. */
    @Override
    public String toString() {
        return bootstrapServers;
    }
}
