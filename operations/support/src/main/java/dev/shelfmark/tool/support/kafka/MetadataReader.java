package dev.shelfmark.tool.support.kafka;

import dev.shelfmark.tool.support.failure.CommandException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.ObjLongConsumer;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;

/** Reads the metadata topic, one partition at a time. Not thread-safe. */
public final class MetadataReader implements AutoCloseable {
    private static final Duration POLL = Duration.ofMillis(500);

    private final KafkaConnection connection;
    private final Consumer<byte[], byte[]> consumer;
    private final Duration stall;

    /**
     * Creates a reader of the metadata topic.
     *
     * @param stall how long a read may go without progress before it fails
     */
    MetadataReader(KafkaConnection connection, Consumer<byte[], byte[]> consumer, Duration stall) {
        this.connection = connection;
        this.consumer = consumer;
        this.stall = stall;
    }

    /**
     * Reads a partition up to an end offset. We detect the end from the consumer's position, because the last offsets
     * may have no records.
     *
     * @param step called after each poll with the records that arrived, possibly none, and the next offset to read,
     *     which is at most {@code end}
     * @throws CommandException if the brokers fail, or send nothing for too long
     */
    public void read(int partition, long from, long end, ObjLongConsumer<List<MetadataRecord>> step) {
        TopicPartition assigned = new TopicPartition(MetadataTopic.NAME, partition);
        consumer.assign(List.of(assigned));
        consumer.seek(assigned, from);
        long position = from;
        long waited = 0;
        while (position < end) {
            // Only count the time spent waiting for the brokers, not the time spent in the callback.
            long began = System.nanoTime();
            long before = position;
            List<MetadataRecord> records = new ArrayList<>();
            try {
                for (ConsumerRecord<byte[], byte[]> record : consumer.poll(POLL)) {
                    if (record.offset() < end) {
                        records.add(new MetadataRecord(partition, record.offset(), record.timestamp(), record.value()));
                    }
                }
                position = Math.min(end, consumer.position(assigned));
            } catch (OffsetOutOfRangeException e) {
                throw CommandException.kafka(
                        "partition " + partition + " of " + MetadataTopic.NAME + " no longer has offset " + position
                                + ", because records were deleted or truncated while this command was reading them",
                        e);
            } catch (KafkaException e) {
                throw BrokerErrors.translate(connection, "read " + MetadataTopic.NAME, e);
            }
            waited = position > before ? 0 : waited + System.nanoTime() - began;
            if (waited > stall.toNanos()) {
                throw CommandException.kafka(
                        "the brokers sent nothing for " + stall.toSeconds() + " s, although partition " + partition
                                + " of " + MetadataTopic.NAME + " still has records to read at offset " + position
                                + ". Check that partition's leader, and then run the command again",
                        null);
            }
            step.accept(records, position);
        }
    }

    /** Returns the topic with the end offsets that its leaders report now. */
    public MetadataTopic withCurrentEnds(MetadataTopic topic) {
        Map<TopicPartition, MetadataTopic.Offsets> before = new LinkedHashMap<>();
        topic.partitions().forEach(each -> before.put(new TopicPartition(MetadataTopic.NAME, each.partition()), each));
        Map<TopicPartition, Long> ends;
        try {
            ends = consumer.endOffsets(before.keySet());
        } catch (KafkaException e) {
            throw BrokerErrors.translate(connection, "list the offsets of " + MetadataTopic.NAME, e);
        }
        List<MetadataTopic.Offsets> now = new ArrayList<>();
        before.forEach((partition, offsets) -> now.add(new MetadataTopic.Offsets(
                offsets.partition(), offsets.start(), Objects.requireNonNull(ends.get(partition)))));
        return new MetadataTopic(topic.id(), now, topic.settings());
    }

    @Override
    public void close() {
        consumer.close(CloseOptions.timeout(KafkaClients.CLOSE_TIMEOUT));
    }
}
