package dev.shelfmark.bench;

import dev.shelfmark.compat.harness.Concurrently;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.FutureTask;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;

/** Polls in the background until it has one record of an {@link AgedTopic} from each of its partitions, and checks them. */
final class WaitingConsumer implements AutoCloseable {

    /** Kafka's default grows to a second, which would blur the times by as much. */
    private static final int MAX_BACKOFF_MS = 100;

    private final FutureTask<Long> arrivalNanos;

    WaitingConsumer(String bootstrapServers, List<TopicPartition> partitions, long offset) {
        Map<String, Object> config = Map.of(
                ConsumerConfig.BOOTSTRAP_SERVERS_CONFIG, bootstrapServers,
                ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "none",
                ConsumerConfig.RECONNECT_BACKOFF_MAX_MS_CONFIG, MAX_BACKOFF_MS,
                ConsumerConfig.RETRY_BACKOFF_MAX_MS_CONFIG, MAX_BACKOFF_MS);
        arrivalNanos = new FutureTask<>(() -> {
            try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
                read(consumer, partitions, offset);
                return System.nanoTime();
            }
        });
        new Thread(arrivalNanos, "waiting-consumer").start();
    }

    /** Waits for the last record, and returns how long after a {@link System#nanoTime} it arrived. */
    double secondsSince(long beginNanos) {
        return (Concurrently.result(arrivalNanos, "reading after the restart", Bench.LIMIT) - beginNanos) / 1e9;
    }

    private static void read(Consumer<String, String> consumer, List<TopicPartition> partitions, long offset) {
        consumer.assign(partitions);
        partitions.forEach(partition -> consumer.seek(partition, offset));
        Set<TopicPartition> missing = new HashSet<>(partitions);
        while (!missing.isEmpty()) {
            ConsumerRecords<String, String> records = consumer.poll(Duration.ofSeconds(1));
            for (TopicPartition partition : records.partitions()) {
                ConsumerRecord<String, String> first =
                        records.records(partition).get(0);
                if (first.offset() != offset || !first.value().equals(AgedTopic.value(partition, offset))) {
                    throw new AssertionError("offset " + offset + " of " + partition + " is answered by " + first);
                }
            }
            consumer.pause(records.partitions());
            missing.removeAll(records.partitions());
        }
    }

    @Override
    public void close() {
        arrivalNanos.cancel(true);
    }
}
