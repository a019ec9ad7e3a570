package dev.shelfmark.tool.restore.cluster;

import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.tool.restore.files.SettingsBackup;
import dev.shelfmark.tool.storage.reader.ReconstructedLog;
import java.time.Instant;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.NavigableMap;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Supplier;
import org.apache.kafka.common.config.TopicConfig;
import org.jspecify.annotations.Nullable;

/** Everything that the backup and the catalogue know about one topic id. Thread-safe. */
final class LostTopic {
    final String id;
    final String name;

    /** Null if the topic is not in the backup. */
    final SettingsBackup.@Nullable Topic saved;

    /** Whether a log in the backup ends before offsets that had been tiered by then, as it does after a loss. */
    volatile boolean isSavedShorterThanTiered;

    private final long backupMs;
    private final Instant now;
    private final NavigableMap<Integer, LostPartition> found = new ConcurrentSkipListMap<>();

    LostTopic(String id, String name, SettingsBackup.@Nullable Topic saved, long backupMs, Instant now) {
        this.id = id;
        this.name = name;
        this.saved = saved;
        this.backupMs = backupMs;
        this.now = now;
    }

    /** Adds a partition that the catalogue has. */
    void add(int number, TieredLog log, Supplier<List<SegmentRecord>> allRows) {
        LostPartition partition = examine(number, log, allRows);
        found.put(number, partition);
        SettingsBackup.Log before = partition.saved();
        if (before.hasEnd()
                && log.lineage().segments().stream()
                        .anyMatch(row -> row.eventTimestampMs() < backupMs && row.endOffset() >= before.end())) {
            isSavedShorterThanTiered = true;
        }
    }

    /** Returns a partition, whether or not the catalogue has it. */
    LostPartition partition(int number) {
        LostPartition partition = found.get(number);
        if (partition != null) {
            return partition;
        }
        var nothing = new ReconstructedLog(List.of(), savedLog(number).start());
        return examine(number, new TieredLog(PartitionSummary.NEW, nothing), List::of);
    }

    private LostPartition examine(int number, TieredLog log, Supplier<List<SegmentRecord>> allRows) {
        // A backup of another log has seen no record of this one.
        SettingsBackup.Log offsets = log.isInBackup() ? savedLog(number) : new SettingsBackup.Log(0, 0);
        LostPartition.Saved before = saved == null
                ? null
                : new LostPartition.Saved(offsets, PlannedSettings.savedRetention(saved), backupMs);
        return LostPartition.of(log, before, allRows, now);
    }

    SettingsBackup.Log savedLog(int number) {
        return saved == null ? SettingsBackup.Log.UNKNOWN : saved.log(number);
    }

    int savedPartitions() {
        return saved == null ? 0 : saved.partitions().size();
    }

    /** Returns how many partitions the topic had at least. A partition without segments leaves no trace. */
    long knownPartitions() {
        return Math.max(savedPartitions(), found.isEmpty() ? 0 : found.lastKey() + 1L);
    }

    /** Returns when the topic's segments were uploaded. */
    LongSummaryStatistics uploadsMs() {
        LongSummaryStatistics all = new LongSummaryStatistics();
        found.values().forEach(partition -> all.combine(partition.uploadsMs()));
        return all;
    }

    boolean hasSegments() {
        return uploadsMs().getCount() > 0;
    }

    /** Whether the catalogue shows that tiered records are missing before the start of a log. */
    boolean lacksFirstSegments() {
        return found.values().stream()
                .anyMatch(partition -> partition.missingStart().isPresent());
    }

    /**
     * Whether the backup shows the topic as compacted, and no segment has newer records than the backup. Kafka does not
     * tier a compacted topic, so any segments then date from an earlier policy, and hold stale values.
     */
    boolean isCompacted() {
        return saved != null
                && saved.config()
                        .getOrDefault(TopicConfig.CLEANUP_POLICY_CONFIG, "")
                        .contains(TopicConfig.CLEANUP_POLICY_COMPACT)
                && found.values().stream().noneMatch(this::isNewerThanBackup);
    }

    private boolean isNewerThanBackup(LostPartition partition) {
        return partition.uploadsMs().getMax() >= backupMs
                && partition.log().end() > partition.saved().end();
    }

    boolean isAmong(Set<String> namesOrIds) {
        return namesOrIds.contains(name) || namesOrIds.contains(id);
    }

    @Override
    public String toString() {
        return name + " (" + id + ")";
    }
}
