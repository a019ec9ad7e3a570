package dev.shelfmark.tool.kafka;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/** Reads with Kafka's consumer, without a consumer group: callers keep the offsets. */
final class KafkaMetadataReader implements MetadataReader {

    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(2);
    private static final int RECORDS_PER_POLL = 5_000;

    /**
     * How long a broker may wait for new records before it answers a fetch. Short, because a fetch at the end of one
     * partition delays the fetches of other partitions from the same broker.
     */
    private static final int FETCH_WAIT_MS = 20;

    private final KafkaConnection connection;
    private final KafkaConsumer<byte[], byte[]> consumer;
    private TopicPartition assigned = new TopicPartition(MetadataTopic.NAME, 0);

    KafkaMetadataReader(KafkaConnection connection) {
        this.connection = connection;
        Map<String, Object> settings = connection.settings();
        settings.put("enable.auto.commit", false);
        settings.put("auto.offset.reset", "none");
        settings.put("allow.auto.create.topics", false);
        settings.put("max.poll.records", RECORDS_PER_POLL);
        settings.putIfAbsent("fetch.max.wait.ms", FETCH_WAIT_MS);
        settings.remove("group.id");
        try {
            this.consumer = new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer());
        } catch (RuntimeException e) {
            throw BrokerErrors.untried(connection, e);
        }
    }

    @Override
    public void seek(int partition, long offset) {
        assigned = new TopicPartition(MetadataTopic.NAME, partition);
        consumer.assign(List.of(assigned));
        consumer.seek(assigned, offset);
    }

    @Override
    public List<MetadataRecord> poll(Duration wait) {
        return call("read " + MetadataTopic.NAME, () -> {
            List<MetadataRecord> records = new ArrayList<>();
            for (ConsumerRecord<byte[], byte[]> record : consumer.poll(wait)) {
                records.add(
                        new MetadataRecord(record.partition(), record.offset(), record.timestamp(), record.value()));
            }
            return records;
        });
    }

    @Override
    public long position() {
        return call("read offsets of " + MetadataTopic.NAME, () -> consumer.position(assigned));
    }

    private <T> T call(String action, Supplier<T> call) {
        try {
            return call.get();
        } catch (RuntimeException e) {
            throw BrokerErrors.translate(connection, action, e);
        }
    }

    @Override
    public void close() {
        consumer.close(CloseOptions.timeout(CLOSE_TIMEOUT));
    }
}
