package dev.shelfmark.tool.restore.topic;

import com.google.common.collect.Maps;
import com.google.common.collect.Multimap;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.tool.storage.reader.OffsetRange;
import dev.shelfmark.tool.storage.reader.RemoteStorage;
import dev.shelfmark.tool.storage.reader.TieredLogReader;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.KafkaClients;
import dev.shelfmark.tool.support.kafka.LogRange;
import dev.shelfmark.tool.support.kafka.ReplicationWait;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.utils.Utils;

/**
 * The topic into which the records are copied. Each partition always holds a prefix of its source's records, without
 * holes or duplicates. The topic itself therefore shows where an interrupted copy should continue, and we need no other
 * state.
 */
final class TargetTopic {

    private static final Duration POLL = Duration.ofMillis(500);
    private static final Duration IDLE_LIMIT = Duration.ofMinutes(1);

    /**
     * Defaults that the operator's settings can override. We use zstd because it compresses best, and a large record
     * may have fitted into the original topic only when compressed.
     */
    private static final Map<String, Object> PRODUCER_DEFAULTS =
            Map.of("compression.type", "zstd", "batch.size", 256 << 10, "max.request.size", 32 << 20);

    private final KafkaClients kafka;
    private final String name;
    private final RemoteStorage storage;
    private final Runnable checkpoint;

    /** @param checkpoint is called often. It may show progress, or throw to stop the work */
    TargetTopic(KafkaClients kafka, String name, RemoteStorage storage, Runnable checkpoint) {
        this.kafka = kafka;
        this.name = name;
        this.storage = storage;
        this.checkpoint = checkpoint;
    }

    /**
     * Checks the topic's settings and contents, and returns how many records of each log it has, by partition number.
     *
     * @throws CommandException if the topic does not exist, would lose records, or holds other records
     */
    Map<Integer, Long> inspect(TargetRules.Needs needs, List<DeletedLog> logs) {
        TopicDescription topic = kafka.describe(List.of(name)).stream()
                .findFirst()
                .orElseThrow(() -> CommandException.refused("there is no topic " + name
                        + "; create it with retention.ms=-1 and " + needs.describePartitions()));
        List<String> objections = TargetRules.objections(
                kafka.settings(List.of(name)).apply(name), topic.partitions().size(), needs);
        if (!objections.isEmpty()) {
            throw CommandException.refused(
                    "topic " + name + " cannot take the records: " + String.join("; ", objections));
        }
        Map<TopicPartition, LogRange> ranges = new ReplicationWait(kafka, name, 0, checkpoint)
                .await(Maps.toMap(KafkaClients.partitions(topic), partition -> 0L), Deadline.in(IDLE_LIMIT));
        Map<Integer, Long> copied = new HashMap<>();
        for (DeletedLog log : logs) {
            TopicPartition partition = new TopicPartition(name, log.number());
            LogRange range = ranges.get(partition);
            if (range == null || range.start() != 0) {
                throw notEmpty(partition, 0);
            }
            copied.put(log.number(), range.end() == 0 ? 0 : compare(log, partition, range.end()));
        }
        return copied;
    }

    /** Checks that the records in a target partition are a prefix of its source, and returns their number. */
    private long compare(DeletedLog log, TopicPartition partition, long records) {
        AtomicLong matched = new AtomicLong();
        kafka.consume("read " + partition, Map.of("isolation.level", "read_uncommitted"), consumer -> {
            consumer.assign(List.of(partition));
            consumer.seek(partition, 0);
            try (TieredLogReader source = log.open(storage, checkpoint)) {
                matched.set(compare(source, consumer, partition, records));
            }
        });
        return matched.get();
    }

    private long compare(
            TieredLogReader source, KafkaConsumer<byte[], byte[]> consumer, TopicPartition partition, long records) {
        long matched = 0;
        while (matched < records) {
            for (ConsumerRecord<byte[], byte[]> copy : poll(consumer, partition)) {
                Record original = source.next();
                if (original == null || copy.offset() != matched || !isCopy(copy, original)) {
                    throw notEmpty(partition, matched);
                }
                matched++;
            }
        }
        return matched;
    }

    private ConsumerRecords<byte[], byte[]> poll(KafkaConsumer<byte[], byte[]> consumer, TopicPartition partition) {
        Deadline deadline = Deadline.in(IDLE_LIMIT);
        while (deadline.nanosLeft() > 0) {
            checkpoint.run();
            ConsumerRecords<byte[], byte[]> records = consumer.poll(POLL);
            if (!records.isEmpty()) {
                return records;
            }
        }
        throw CommandException.kafka(
                "the brokers sent no records of " + partition + " for a minute; run the command again", null);
    }

    private static boolean isCopy(ConsumerRecord<byte[], byte[]> copy, Record original) {
        return (original.timestamp() < 0 || copy.timestamp() == original.timestamp())
                && Arrays.equals(copy.key(), Utils.toNullableArray(original.key()))
                && Arrays.equals(copy.value(), Utils.toNullableArray(original.value()))
                && Arrays.equals(copy.headers().toArray(), original.headers());
    }

    private static CommandException notEmpty(TopicPartition partition, long offset) {
        return CommandException.refused(partition + " is not empty, and its records from offset " + offset
                + " differ from what this restore would write. Restore into a new topic");
    }

    /**
     * The result of copying one partition.
     *
     * @param records how many records the target has now
     * @param openTransactions the transactions that were left out; see {@link TieredLogReader#openTransactions}
     * @param afterGaps the copied transactions whose first records may be missing
     */
    record Copied(long records, Multimap<Long, OffsetRange> openTransactions, Multimap<Long, OffsetRange> afterGaps) {}

    /**
     * Appends the records of a log that the target lacks, and waits until all in-sync replicas have them. A run that
     * continues a copy reads the log from its start too, because only that shows which transactions a gap has cut.
     */
    Copied copy(DeletedLog log, long alreadyCopied) {
        TopicPartition partition = new TopicPartition(name, log.number());
        try (TieredLogReader source = log.open(storage, checkpoint)) {
            for (long skipped = 0; skipped < alreadyCopied; skipped++) {
                Objects.requireNonNull(source.next());
            }
            long records = kafka.withOrderedProducer("write to " + partition, PRODUCER_DEFAULTS, producer -> {
                OrderedWriter writer = new OrderedWriter(producer, partition, alreadyCopied);
                for (Record record = source.next(); record != null; record = source.next()) {
                    writer.append(record);
                }
                return writer.finish();
            });
            return new Copied(records, source.openTransactions(), source.transactionsAfterGaps());
        }
    }
}
