package dev.shelfmark.tool.support.kafka;

import dev.shelfmark.tool.support.failure.CommandException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;

/** Looks through a log with a consumer. Kafka can look up the first record after a time, but not one before it. */
final class LogScan {
    private static final Duration POLL = Duration.ofMillis(200);

    /** Aborted records are stored like any others, and retention may overtake the consumer. */
    private static final Map<String, Object> SETTINGS =
            Map.of("isolation.level", "read_uncommitted", "auto.offset.reset", "earliest");

    private final KafkaConnection connection;
    private final Duration stall;

    LogScan(KafkaConnection connection, Duration stall) {
        this.connection = connection;
        this.stall = stall;
    }

    /** See {@link Brokers#scanUntil}. */
    void until(PartitionLog log, Predicate<DatedOffset> isFound, Runnable step) {
        TopicPartition partition = log.partition();
        long position = Math.max(log.start(), log.localStart());
        try (KafkaConsumer<byte[], byte[]> consumer = connection.consumer(SETTINGS)) {
            consumer.assign(List.of(partition));
            consumer.seek(partition, position);
            long advancedAt = System.nanoTime();
            while (position < log.end()) {
                step.run();
                for (ConsumerRecord<byte[], byte[]> record : consumer.poll(POLL)) {
                    if (isFound.test(new DatedOffset(record.offset(), record.timestamp()))) {
                        return;
                    }
                }
                long reached = consumer.position(partition);
                if (reached > position) {
                    position = reached;
                    advancedAt = System.nanoTime();
                } else if (System.nanoTime() - advancedAt > stall.toNanos()) {
                    throw CommandException.kafka(
                            "the leader of " + partition + " sent nothing for " + stall.toSeconds() + " s at offset "
                                    + position,
                            null);
                }
            }
        } catch (KafkaException e) {
            throw BrokerErrors.translate(connection, "read " + partition, e);
        }
    }
}
