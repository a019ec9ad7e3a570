package dev.shelfmark.tool.restore.finish;

import dev.shelfmark.tool.restore.files.SettingsBackup.SavedRecord;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.consumer.ConsumerRecord;

/** Compares what a restored compacted topic holds with its saved records. */
final class TopicContents {
    private final List<SavedRecord> saved;
    private final Map<PartitionAndKey, byte[]> savedValues = new HashMap<>();

    /** The keys whose latest record has the saved value. */
    private final Set<PartitionAndKey> written = new HashSet<>();

    private long foreign;

    private record PartitionAndKey(int partition, ByteBuffer key) {
        PartitionAndKey(int partition, byte[] key) {
            this(partition, ByteBuffer.wrap(key));
        }
    }

    TopicContents(List<SavedRecord> saved) {
        this.saved = saved;
        saved.forEach(each -> savedValues.put(new PartitionAndKey(each.partition(), each.key()), each.value()));
    }

    /** Adds the next record of the log. */
    void add(ConsumerRecord<byte[], byte[]> record) {
        if (record.key() == null) {
            return;
        }
        PartitionAndKey key = new PartitionAndKey(record.partition(), record.key());
        if (record.value() != null && Arrays.equals(record.value(), savedValues.get(key))) {
            written.add(key);
            return;
        }
        written.remove(key);
        // A tombstone for another key adds nothing, and a schema registry writes one every time it starts.
        if (record.value() != null || savedValues.containsKey(key)) {
            foreign++;
        }
    }

    /** Counts the records that a client has written. */
    long foreign() {
        return foreign;
    }

    /** Returns the saved records that no earlier run has written, or that a client has replaced, in their order. */
    List<SavedRecord> missing() {
        return saved.stream()
                .filter(each -> !written.contains(new PartitionAndKey(each.partition(), each.key())))
                .toList();
    }
}
