package dev.shelfmark.tool.support.kafka;

import dev.shelfmark.tool.support.failure.CommandException;
import java.time.Duration;
import java.util.List;
import java.util.function.BiPredicate;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;

/** Reads a range of one partition with a consumer, and fails if the brokers stop sending. */
public final class LogScan {

    /** How long a reader usually waits for a broker that sends nothing. */
    static final Duration STALL = Duration.ofSeconds(60);

    private static final Duration POLL = Duration.ofMillis(200);

    private LogScan() {}

    /**
     * Reads up to an end offset. We detect the end from the consumer's position, because the last offsets may have no records.
     *
     * @param stall how long the brokers may send nothing, without the time that {@code step} takes
     * @param step receives the records of each poll, possibly none, and the next offset to read, and returns whether to go on
     */
    public static void read(
            Consumer<byte[], byte[]> consumer,
            TopicPartition partition,
            long from,
            long end,
            Duration stall,
            BiPredicate<List<ConsumerRecord<byte[], byte[]>>, Long> step) {
        consumer.assign(List.of(partition));
        consumer.seek(partition, from);
        long waited = 0;
        for (long position = from; position < end; ) {
            long began = System.nanoTime();
            List<ConsumerRecord<byte[], byte[]>> records = consumer.poll(POLL).records(partition);
            long reached = consumer.position(partition);
            waited = reached > position ? 0 : waited + System.nanoTime() - began;
            if (waited > stall.toNanos()) {
                throw CommandException.kafka(
                        "the brokers sent nothing for " + stall.toSeconds() + " s, although " + partition
                                + " still has records to read at offset " + position
                                + ". Check that partition's leader, and then run the command again",
                        new TimeoutException());
            }
            position = step.test(records, Math.min(end, reached)) ? reached : end;
        }
    }
}
