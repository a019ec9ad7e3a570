package dev.shelfmark.tool.backup;

import com.google.common.collect.Maps;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.tool.support.console.Messages;
import dev.shelfmark.tool.support.kafka.KafkaClients;
import dev.shelfmark.tool.support.kafka.LogScan;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;

/** Reads a small topic as a consumer with {@code isolation.level=read_committed} does. */
public final class CommittedRecords {
    private static final Duration POLL = Duration.ofMillis(200);
    private static final Duration SILENCE = Duration.ofSeconds(30);

    private final KafkaClients kafka;
    private final String topic;

    public CommittedRecords(KafkaClients kafka, String topic) {
        this.kafka = kafka;
        this.topic = topic;
    }

    /**
     * Waits until no open transaction hides records before the given ends. Returns the last stable offset of each
     * partition in which one still does at the deadline.
     */
    public Map<TopicPartition, Long> awaitTransactions(
            Map<TopicPartition, Long> ends, Deadline deadline, Messages messages) {
        Map<TopicPartition, Long> held = new HashMap<>();
        consume(consumer -> {
            Supplier<Map<TopicPartition, Long>> look = () -> Maps.filterEntries(
                    consumer.endOffsets(ends.keySet()),
                    stable -> stable.getValue() < ends.getOrDefault(stable.getKey(), -1L));
            if (!look.get().isEmpty()) {
                messages.line("waiting for the open transactions in " + topic);
                held.putAll(deadline.poll(POLL, look, Map::isEmpty));
            }
        });
        return held;
    }

    /** Passes on each record, one partition after the other, up to the oldest open transaction if there is one. */
    public void forEach(List<TopicPartition> partitions, Consumer<ConsumerRecord<byte[], byte[]>> action) {
        consume(consumer -> partitions.forEach(partition -> readToEnd(consumer, partition, action)));
    }

    private void consume(Consumer<KafkaConsumer<byte[], byte[]>> reading) {
        kafka.consume("serve the records of " + topic, Map.of("isolation.level", "read_committed"), reading);
    }

    private static void readToEnd(
            KafkaConsumer<byte[], byte[]> consumer,
            TopicPartition partition,
            Consumer<ConsumerRecord<byte[], byte[]>> action) {
        Set<TopicPartition> only = Set.of(partition);
        long start = Collections.min(consumer.beginningOffsets(only).values());
        long end = Collections.max(consumer.endOffsets(only).values());
        LogScan.read(consumer, partition, start, end, SILENCE, (records, position) -> {
            records.forEach(action);
            return true;
        });
    }
}
