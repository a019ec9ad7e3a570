package dev.shelfmark.compat.broker;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;

/** Reads a topic from its beginning on a thread of its own, and keeps trying for as long as it is stuck. */
public final class PatientConsumer implements AutoCloseable {

    /** Without a pause, a failing fetch would be repeated as fast as the broker can log it. */
    private static final Duration PAUSE = Duration.ofMillis(300);

    private final CompletableFuture<Void> reading;
    private volatile boolean closed;

    public PatientConsumer(TieredTopic topic) {
        reading =
                CompletableFuture.runAsync(() -> read(topic), task -> new Thread(task, "consumer-of-" + topic).start());
    }

    private void read(TieredTopic topic) {
        long end = topic.offsets(0).localStart();
        Map<String, Object> config = Map.of("bootstrap.servers", topic.cluster().bootstrapServers());
        try (KafkaConsumer<String, String> consumer =
                new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            consumer.assign(List.of(topic.partition(0)));
            consumer.seek(topic.partition(0), 0);
            while (!closed && consumer.position(topic.partition(0)) < end) {
                consumer.poll(Duration.ZERO);
                LockSupport.parkNanos(PAUSE.toNanos());
            }
        }
    }

    /** Waits until the consumer has read all tiered records. */
    public void awaitEnd() {
        Kafka.answer(reading, "reading the tiered records");
    }

    @Override
    public void close() {
        closed = true;
    }
}
