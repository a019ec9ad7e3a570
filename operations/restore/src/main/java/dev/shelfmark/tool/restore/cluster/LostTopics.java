package dev.shelfmark.tool.restore.cluster;

import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.tool.restore.files.SettingsBackup;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The topics of the backup, joined by their ids with the partitions of the catalogue. Thread-safe. */
final class LostTopics {
    private final SettingsBackup backup;
    private final Instant now;
    private final Map<String, LostTopic> byId = new ConcurrentSkipListMap<>();

    LostTopics(SettingsBackup backup, Instant now) {
        this.backup = backup;
        this.now = now;
        for (SettingsBackup.Topic topic : backup.topics()) {
            byId.put(topic.id(), new LostTopic(topic.id(), topic.name(), topic, backup.takenAtMs(), now));
        }
    }

    SettingsBackup backup() {
        return backup;
    }

    boolean hasBackup() {
        return !backup.equals(SettingsBackup.NONE);
    }

    /**
     * Reads the log that is to be restored of a partition.
     *
     * @param uploadedBefore chooses among the partition's logs, or is null for the newest
     */
    TieredLog read(CatalogueStore store, PartitionKey key, @Nullable Instant uploadedBefore) {
        LostTopic topic = byId.get(TextualId.of(key.topicId()));
        return TieredLog.read(
                store,
                key,
                uploadedBefore == null ? Long.MAX_VALUE : uploadedBefore.toEpochMilli(),
                backup.takenAtMs(),
                topic == null ? 0 : topic.savedLog(key.partition()).start());
    }

    /** Adds a partition that was found in the catalogue. */
    void add(ListedPartition partition, TieredLog log, Supplier<List<SegmentRecord>> allRows) {
        byId.computeIfAbsent(
                        TextualId.of(partition.key().topicId()),
                        id -> new LostTopic(id, partition.topicName(), null, backup.takenAtMs(), now))
                .add(partition.key().partition(), log, allRows);
    }

    /** Returns the topics in the order of their ids. */
    List<LostTopic> all() {
        return List.copyOf(byId.values());
    }
}
