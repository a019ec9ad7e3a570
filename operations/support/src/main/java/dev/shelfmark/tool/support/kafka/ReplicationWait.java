package dev.shelfmark.tool.support.kafka;

import dev.shelfmark.retry.Deadline;
import dev.shelfmark.tool.support.failure.CommandException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import org.apache.kafka.clients.admin.DescribeProducersOptions;
import org.apache.kafka.clients.admin.DescribeProducersResult.PartitionProducerState;
import org.apache.kafka.common.TopicPartition;

/**
 * Waits until consumers can see every record that the leaders of a topic have. A command that was killed may have left
 * records above the high watermark, which its next run would write again. Only their producer's sequence shows them.
 */
public final class ReplicationWait {
    private static final Duration POLL = Duration.ofMillis(500);

    private final KafkaClients kafka;
    private final String topic;
    private final long firstProducerId;
    private final Runnable checkpoint;

    /**
     * @param firstProducerId lower ids come from another cluster, so their sequences say nothing about these logs
     * @param checkpoint is called often. It may show progress, or throw to stop the work
     */
    public ReplicationWait(KafkaClients kafka, String topic, long firstProducerId, Runnable checkpoint) {
        this.kafka = kafka;
        this.topic = topic;
        this.firstProducerId = firstProducerId;
        this.checkpoint = checkpoint;
    }

    /**
     * Returns the partitions' offsets once they include those records, and fails if they do not at the deadline.
     *
     * @param firstOffsets the offset that the first record of each partition has got, or will get
     */
    public Map<TopicPartition, LogRange> await(Map<TopicPartition, Long> firstOffsets, Deadline deadline) {
        String action = "describe the producers of " + topic;

        var options = new DescribeProducersOptions().timeoutMs(kafka.awaitLeaders(firstOffsets.keySet()));
        var producers = kafka.get(
                action,
                kafka.admin().describeProducers(firstOffsets.keySet(), options).all());
        Map<TopicPartition, LogRange> ranges = new HashMap<>();
        BooleanSupplier isReplicated = () -> {
            checkpoint.run();
            new KafkaLeaders(kafka)
                    .ranges(firstOffsets.keySet())
                    .forEach((name, range) -> ranges.put(name, range.orFail("list the offsets of " + name)));
            return producers.entrySet().stream()
                    .allMatch(each -> firstOffsets.getOrDefault(each.getKey(), 0L) + appended(each.getValue())
                            <= Objects.requireNonNull(ranges.get(each.getKey())).end());
        };
        if (!deadline.await(POLL, isReplicated)) {
            throw CommandException.kafka(
                    "the last records of " + topic
                            + " have not reached its in-sync replicas yet; run the command again",
                    null);
        }
        return ranges;
    }

    /** Returns how many records the leader has appended at least, since each producer counts its own from 0. */
    private long appended(PartitionProducerState state) {
        return state.activeProducers().stream()
                .filter(producer -> producer.producerId() >= firstProducerId)
                .mapToLong(producer -> producer.lastSequence() + 1L)
                .sum();
    }
}
