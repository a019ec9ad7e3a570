package dev.shelfmark.tool.kafka;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.jspecify.annotations.Nullable;

/** Writes with Kafka's idempotent producer, whose retries neither duplicate nor reorder records. */
final class KafkaMetadataWriter implements MetadataWriter {

    private static final String ACTION = "write to " + MetadataTopic.NAME;
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(2);

    private final KafkaConnection connection;
    private final Admin admin;
    private final CallLimit limit;
    private final KafkaProducer<byte[], byte[]> producer;
    private final Map<Integer, Future<RecordMetadata>> last = new HashMap<>();
    private final AtomicReference<@Nullable Exception> failure = new AtomicReference<>();

    KafkaMetadataWriter(KafkaConnection connection, Admin admin, CallLimit limit) {
        this.admin = admin;
        this.connection = connection;
        this.limit = limit;
        Map<String, Object> settings = connection.settingsOfWriter(limit);
        settings.put("acks", "all");
        settings.put("enable.idempotence", true);
        settings.remove("transactional.id");
        try {
            this.producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer());
        } catch (RuntimeException e) {
            throw BrokerErrors.untried(connection, e);
        }
    }

    @Override
    public void send(int partition, byte[] value) {
        ensureGood();
        try {
            last.put(
                    partition,
                    producer.send(
                            new ProducerRecord<>(MetadataTopic.NAME, partition, null, value), (metadata, exception) -> {
                                if (exception != null) {
                                    failure.compareAndSet(null, exception);
                                }
                            }));
        } catch (RuntimeException e) {
            throw BrokerErrors.translate(connection, ACTION, e);
        }
    }

    @Override
    public void flush() {
        // KafkaProducer.flush() does not know the deadline. Records of a partition are acknowledged in order, so the
        // last one is enough.
        last.values().forEach(sent -> limit.get(ACTION, sent));
        last.clear();
        ensureGood();
    }

    @Override
    public void deleteBefore(Map<Integer, Long> offsets) {
        Map<TopicPartition, RecordsToDelete> request = new HashMap<>();
        offsets.forEach((partition, offset) ->
                request.put(new TopicPartition(MetadataTopic.NAME, partition), RecordsToDelete.beforeOffset(offset)));
        limit.get(
                "delete records of " + MetadataTopic.NAME,
                admin.deleteRecords(request).all());
    }

    private void ensureGood() {
        Exception failed = failure.get();
        if (failed != null) {
            throw BrokerErrors.translate(connection, ACTION, failed);
        }
    }

    @Override
    public void close() {
        producer.close(CLOSE_TIMEOUT);
    }
}
