package dev.shelfmark.tool.backup;

import dev.shelfmark.tool.restore.files.SettingsBackup;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.failure.CommandException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

/**
 * Collects the contents of a small compacted topic for a backup, that is, the latest record for each key in log order.
 */
final class CompactedRecords {

    /** The limit for one topic. It is low because several copies of the backup and the plan are held in memory. */
    private static final long MAX_BYTES = 16 * 1024 * 1024;

    /** The approximate size of a record in the file, not counting its key, value and headers. */
    private static final int BYTES_PER_RECORD = 64;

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
}
