package dev.shelfmark.tool.kafka;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/** Kafka's own clients, with bounded waits and one-line errors, for commands that need more than {@link Brokers}. */
public final class KafkaClients implements AutoCloseable {
    private final KafkaConnection connection;
    private final CallLimit limit;
    private final Admin admin;

    /**
     * Creates the clients without waiting for the brokers.
     *
     * @param notices receives a message for the user when the brokers are slow to answer
     */
    public KafkaClients(KafkaConnection connection, Consumer<String> notices) {
        this.connection = connection;
        this.limit = new CallLimit(connection, notices);
        try {
            this.admin = Admin.create(connection.settings());
        } catch (RuntimeException e) {
            throw BrokerErrors.untried(connection, e);
        }
    }

    public Admin admin() {
        return admin;
    }

    /**
     * Waits for an answer.
     *
     * @param action completes "the brokers could not"
     * @throws dev.shelfmark.tool.cli.failure.ToolFailure with Kafka's exception as its cause, if the call fails
     */
    public <T> T get(String action, Future<T> answer) {
        return limit.get(action, answer);
    }

    /** Runs something with a consumer that is in no group and has these further settings. Fails like {@link #get}. */
    public void consume(String action, Map<String, Object> more, Consumer<KafkaConsumer<byte[], byte[]>> reading) {
        Map<String, Object> settings = connection.settings();
        settings.remove("group.id");
        settings.put("enable.auto.commit", false);
        settings.put("allow.auto.create.topics", false);
        settings.putAll(more);
        try (var consumer = new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            reading.accept(consumer);
        } catch (KafkaException e) {
            throw BrokerErrors.translate(connection, action, e);
        }
    }

    @Override
    public void close() {
        admin.close(Duration.ZERO);
    }
}
