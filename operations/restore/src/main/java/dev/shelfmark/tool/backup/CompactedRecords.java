package dev.shelfmark.tool.backup;

import dev.shelfmark.retry.Deadline;
import dev.shelfmark.tool.restore.files.Plan;
import dev.shelfmark.tool.restore.files.SettingsBackup;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.KafkaClients;
import dev.shelfmark.tool.support.kafka.TopicInfo;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.jspecify.annotations.Nullable;

/**
 * Saves and restores the contents of a small compacted topic, that is, the latest record for each key in log order. The
 * restored records get new offsets.
 */
public final class CompactedRecords {

    /** The limit for one topic. It is low because several copies of the backup and the plan are held in memory. */
    private static final long MAX_BYTES = 16 * 1024 * 1024;

    /** The approximate size of a record in the file, not counting its key, value and headers. */
    private static final int BYTES_PER_RECORD = 64;

    private static final Duration POLL = Duration.ofMillis(200);
    private static final Duration SILENCE = Duration.ofSeconds(30);

    private final String topic;
    private final Map<PartitionAndKey, SettingsBackup.SavedRecord> latest = new LinkedHashMap<>();
    private long bytes;

    private record PartitionAndKey(int partition, ByteBuffer key) {
        PartitionAndKey(int partition, byte[] key) {
            this(partition, ByteBuffer.wrap(key));
        }
    }

    CompactedRecords(String topic) {
        this.topic = topic;
    }

    /**
     * Reads a topic's partitions up to their current end offsets, and returns the latest committed record for each key.
     *
     * @param stableEnds receives the offset up to which each partition was read, which is the start of the oldest open
     *     transaction if there is one
     * @throws CommandException if the records cannot all be read, or are too large
     */
    static List<SettingsBackup.SavedRecord> read(
            KafkaClients kafka,
            String topic,
            List<TopicPartition> partitions,
            BiConsumer<TopicPartition, Long> stableEnds) {
        CompactedRecords records = new CompactedRecords(topic);
        forEachRecord(kafka, topic, partitions, records::add).forEach(stableEnds);
        return records.toList();
    }

    /** Counts the records of a restored topic that are not from the backup, and so were written by a client. */
    public static long countUnsaved(KafkaClients kafka, Plan.Topic topic) {
        Predicate<ConsumerRecord<byte[], byte[]>> unsaved = unsaved(topic.records());
        List<TopicPartition> partitions =
                topic.partitions().stream().map(Plan.Partition::name).toList();
        LongAdder count = new LongAdder();
        forEachRecord(kafka, topic.name(), partitions, record -> {
            if (unsaved.test(record)) {
                count.increment();
            }
        });
        return count.sum();
    }

    /**
     * Returns a predicate that matches records that did not come from the backup. Tombstones are ignored, because they
     * add nothing to an empty topic, and a schema registry writes one every time it starts.
     */
    static Predicate<ConsumerRecord<byte[], byte[]>> unsaved(List<SettingsBackup.SavedRecord> saved) {
        Map<PartitionAndKey, byte[]> values = new HashMap<>();
        saved.forEach(each -> values.put(new PartitionAndKey(each.partition(), each.key()), each.value()));
        return record -> record.key() != null
                && record.value() != null
                && !Arrays.equals(record.value(), values.get(new PartitionAndKey(record.partition(), record.key())));
    }

    /** Writes a topic's saved records. This is safe to repeat, because only the latest record for each key matters. */
    public static void write(KafkaClients kafka, Plan.Topic topic) {
        requireYoungEnough(topic, kafka.settings(List.of(topic.name())).apply(topic.name()));
        try {
            write(kafka, topic, "none");
        } catch (CommandException e) {
            if (!(e.getCause() instanceof RecordTooLargeException)) {
                throw e;
            }
            // The topic may have accepted a record only because it was compressed. We do not always compress, because
            // that makes other records slightly larger.
            write(kafka, topic, "zstd");
        }
    }

    private static void write(KafkaClients kafka, Plan.Topic topic, String compression) {
        kafka.produce(
                "write the saved records of " + topic.name(),
                Map.of("compression.type", compression, "max.request.size", 2 * MAX_BYTES),
                topic.records().stream()
                        .map(saved -> toProducerRecord(topic.name(), saved))
                        .toList());
    }

    /** Names the setting by which the brokers would reject an old record, because their own error does not. */
    private static void requireYoungEnough(Plan.Topic topic, TopicInfo settings) {
        long maxAgeMs = settings.maxRecordAgeMs();
        long oldestAllowed = System.currentTimeMillis() - maxAgeMs;
        if (topic.records().stream()
                .anyMatch(saved -> saved.timestampMs() >= 0 && saved.timestampMs() < oldestAllowed)) {
            throw CommandException.refused("some saved records of " + topic.name() + " are older than its "
                    + TopicConfig.MESSAGE_TIMESTAMP_BEFORE_MAX_MS_CONFIG + "=" + maxAgeMs + " allows. Set that to "
                    + Long.MAX_VALUE + " for the topic, run this again, and then set it back");
        }
    }

    /** Returns the offset up to which each partition was read. */
    private static Map<TopicPartition, Long> forEachRecord(
            KafkaClients kafka,
            String topic,
            List<TopicPartition> partitions,
            Consumer<ConsumerRecord<byte[], byte[]>> action) {
        Map<TopicPartition, Long> ends = new LinkedHashMap<>();
        kafka.consume("serve the records of " + topic, Map.of("isolation.level", "read_committed"), consumer -> {
            for (TopicPartition partition : partitions) {
                ends.put(partition, readToEnd(consumer, partition, action));
            }
        });
        return ends;
    }

    private static long readToEnd(
            KafkaConsumer<byte[], byte[]> consumer,
            TopicPartition partition,
            Consumer<ConsumerRecord<byte[], byte[]>> action) {
        Set<TopicPartition> only = Set.of(partition);
        consumer.assign(only);
        consumer.seekToBeginning(only);
        long end = Collections.max(consumer.endOffsets(only).values());
        Deadline silence = Deadline.in(SILENCE);
        while (consumer.position(partition) < end) {
            long before = consumer.position(partition);
            consumer.poll(POLL).forEach(action);
            if (consumer.position(partition) > before) {
                silence = Deadline.in(SILENCE);
            } else if (silence.passed()) {
                throw CommandException.kafka(
                        "the brokers returned no records of " + partition + " from offset " + before + "; try again",
                        null);
            }
        }
        return end;
    }

    /**
     * Adds the next record of the log, replacing any earlier record with the same key. A tombstone removes the earlier
     * record, and is not saved itself.
     */
    void add(ConsumerRecord<byte[], byte[]> record) {
        if (record.key() == null) {
            // Compaction also drops records without a key.
            return;
        }
        PartitionAndKey key = new PartitionAndKey(record.partition(), record.key());
        SettingsBackup.SavedRecord replaced = latest.remove(key);
        if (replaced != null) {
            bytes -= size(replaced);
        }
        if (record.value() != null) {
            SettingsBackup.SavedRecord saved = toSavedRecord(record);
            latest.put(key, saved);
            bytes += size(saved);
        }
        if (bytes > MAX_BYTES) {
            throw CommandException.refused("--save-records: " + topic + " has more than " + Formats.bytes(MAX_BYTES)
                    + " of records; copy it with another tool, such as MirrorMaker");
        }
    }

    List<SettingsBackup.SavedRecord> toList() {
        return List.copyOf(latest.values());
    }

    private static long size(SettingsBackup.SavedRecord record) {
        long size = BYTES_PER_RECORD + (long) record.key().length + record.value().length;
        for (Map<String, byte @Nullable []> header : record.headers()) {
            for (var entry : header.entrySet()) {
                byte[] value = entry.getValue();
                size += entry.getKey().length() + (value == null ? 0L : value.length);
            }
        }
        return size;
    }

    private static SettingsBackup.SavedRecord toSavedRecord(ConsumerRecord<byte[], byte[]> record) {
        List<Map<String, byte @Nullable []>> headers = new ArrayList<>();
        record.headers().forEach(header -> headers.add(Collections.singletonMap(header.key(), header.value())));
        return new SettingsBackup.SavedRecord(
                record.partition(), record.timestamp(), record.key(), record.value(), headers);
    }

    private static ProducerRecord<byte[], byte[]> toProducerRecord(String topic, SettingsBackup.SavedRecord saved) {
        List<Header> headers = new ArrayList<>();
        saved.headers().forEach(header -> header.forEach((key, value) -> headers.add(new RecordHeader(key, value))));
        Long timestamp = saved.timestampMs() < 0 ? null : saved.timestampMs();
        return new ProducerRecord<>(topic, saved.partition(), timestamp, saved.key(), saved.value(), headers);
    }
}
