package dev.shelfmark.tool.backup;

import com.google.common.hash.HashCode;
import com.google.common.hash.Hashing;
import dev.shelfmark.tool.restore.files.SettingsBackup;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.failure.CommandException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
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

    /** Bounds the memory for keys whose tombstones may still follow. */
    private static final int MAX_KEYS = 1_000_000;

    private final Map<HashCode, Long> latestOffsets = new HashMap<>();
    private final Map<Integer, Long> ends = new HashMap<>();
    private final Map<HashCode, SettingsBackup.SavedRecord> latest = new LinkedHashMap<>();
    private long bytes;

    private CompactedRecords() {}

    /**
     * Reads the log twice, first only for the offset of each key's latest record, so that the values that were replaced
     * or deleted neither take memory nor count towards the limit. Like compaction, it drops records without a key.
     *
     * @param log passes on all records, each time that it is called
     */
    static List<SettingsBackup.SavedRecord> read(Consumer<Consumer<ConsumerRecord<byte[], byte[]>>> log) {
        CompactedRecords records = new CompactedRecords();
        log.accept(record -> keyOf(record).ifPresent(key -> records.locate(key, record)));
        log.accept(record -> keyOf(record).ifPresent(key -> records.add(key, record)));
        return List.copyOf(records.latest.values());
    }

    private static Optional<HashCode> keyOf(ConsumerRecord<byte[], byte[]> record) {
        return Optional.ofNullable(record.key())
                .map(key -> Hashing.sha256()
                        .newHasher()
                        .putInt(record.partition())
                        .putBytes(key)
                        .hash());
    }

    private void locate(HashCode key, ConsumerRecord<byte[], byte[]> record) {
        ends.put(record.partition(), record.offset() + 1);
        latestOffsets.compute(key, (same, earlier) -> record.value() == null ? null : record.offset());
        if (latestOffsets.size() > MAX_KEYS) {
            throw tooLarge(Formats.count(MAX_KEYS, "key"));
        }
    }

    /** Also takes what was written after the first reading, because compaction may have removed what that replaces. */
    private void add(HashCode key, ConsumerRecord<byte[], byte[]> record) {
        if (record.offset() < latestOffsets.getOrDefault(key, ends.getOrDefault(record.partition(), 0L))) {
            return;
        }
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
            throw tooLarge(Formats.bytes(MAX_BYTES));
        }
    }

    private static CommandException tooLarge(String limit) {
        return CommandException.refused(
                "the topic has more than " + limit + ". Copy it with another tool, such as MirrorMaker");
    }

    static long size(SettingsBackup.SavedRecord record) {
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
