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
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;

/** Reads the metadata topic, one partition at a time. Not thread-safe. */
public final class MetadataReader implements AutoCloseable {

    private final KafkaConnection connection;
    private final Consumer<byte[], byte[]> consumer;
    private final Duration stall;

    /** @param stall how long a read may go without progress before it fails */
    public MetadataReader(KafkaConnection connection, Consumer<byte[], byte[]> consumer, Duration stall) {
        this.connection = connection;
        this.consumer = consumer;
        this.stall = stall;
    }

    /**
     * Reads a partition up to an end offset.
     *
     * @param step called after each poll with the records that arrived, possibly none, and the next offset to read,
     *     which is at most {@code end}
     * @throws CommandException if the brokers fail, or send nothing for too long
     */
    public void read(int partition, long from, long end, ObjLongConsumer<List<MetadataRecord>> step) {
        TopicPartition name = new TopicPartition(MetadataTopic.NAME, partition);
        try {
            LogScan.read(consumer, name, from, end, stall, (records, position) -> {
                step.accept(
                        records.stream()
                                .filter(record -> record.offset() < end)
                                .map(record -> new MetadataRecord(
                                        partition, record.offset(), record.timestamp(), record.value()))
                                .toList(),
                        position);
                return true;
            });
        } catch (OffsetOutOfRangeException e) {
            throw CommandException.kafka(
                    name + " no longer has offset "
                            + e.offsetOutOfRangePartitions().get(name)
                            + ", because records were deleted or truncated while this command was reading them",
                    e);
        } catch (KafkaException e) {
            throw BrokerErrors.translate(connection, "read " + MetadataTopic.NAME, e);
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
