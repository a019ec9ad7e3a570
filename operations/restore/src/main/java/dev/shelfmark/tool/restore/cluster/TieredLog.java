package dev.shelfmark.tool.restore.cluster;

import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.Selection;
import dev.shelfmark.tool.restore.files.Plan;
import dev.shelfmark.tool.storage.reader.LogChoice;
import dev.shelfmark.tool.storage.reader.ReconstructedLog;
import dev.shelfmark.tool.storage.reader.SuccessiveLogs;
import dev.shelfmark.tool.storage.reader.TopicRows;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.log.CountedLog;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.UUID;

/**
 * What the catalogue knows about a lost partition: its summary, and the log that is to be restored.
 *
 * @param candidates the logs to choose from, oldest first, if the partition has had several
 * @param isInBackup false if the partition had another of its logs when the backup was taken
 */
record TieredLog(
        PartitionSummary summary, ReconstructedLog lineage, List<LogChoice.Candidate> candidates, boolean isInBackup) {
    /**
     * How much higher the new leader epoch is than the last tiered epoch. It has to be higher, because Kafka drops all
     * epochs of a log that are not below the leader's epoch. The margin also skips the epochs of records that were
     * never tiered, so that the same epoch and offset never refer to two different records.
     */
    private static final int EPOCH_MARGIN = 1_000;

    /** Describes a partition that has had one log. */
    TieredLog(PartitionSummary summary, ReconstructedLog lineage) {
        this(summary, lineage, List.of(), true);
    }

    /**
     * Reads a partition's live segments.
     *
     * @param timeMs chooses the log if the partition has had several
     * @param savedStart the backup's log start offset, below which records are known to be deleted
     */
    static TieredLog read(CatalogueStore store, PartitionKey key, long timeMs, long backupMs, long savedStart) {
        Map<UUID, SegmentRecord> rows = new HashMap<>();
        PartitionSummary summary = store.read(key, new Selection.All(), row -> rows.put(row.segmentId(), row));
        rows.values().removeIf(row -> !row.state().live());
        if (rows.size() != summary.liveSegments()) {
            throw CommandException.refused("the catalogue has " + rows.size() + " of the " + summary.liveSegments()
                    + " segments of " + summary.topicName() + "-" + key.partition()
                    + "; run 'shelfmark repair' with the bucket first");
        }
        List<SuccessiveLogs.Log> logs =
                TopicRows.logs(store.listing(), key, rows.values()).notServed(SegmentRecord::finished);
        if (logs.size() <= 1) {
            return new TieredLog(summary, new ReconstructedLog(rows.values(), savedStart));
        }
        SuccessiveLogs.Log chosen = logAt(timeMs, logs);
        // A backup has no leader epochs, so only its time says which log its offsets belong to.
        boolean isInBackup = chosen.period().equals(logAt(backupMs, logs).period());
        return new TieredLog(
                summary,
                new ReconstructedLog(chosen.rows(), isInBackup ? savedStart : 0),
                logs.stream()
                        .map(log -> LogChoice.Candidate.of(summary.topicName() + "-" + key.partition(), log))
                        .toList(),
                isInBackup);
    }

    private static SuccessiveLogs.Log logAt(long timeMs, List<SuccessiveLogs.Log> logs) {
        return logs.stream()
                .filter(log -> log.period().includes(timeMs))
                .findFirst()
                .orElseThrow();
    }

    /** Returns the log that the new brokers start with. */
    Plan.Log plan() {
        NavigableMap<Integer, Long> epochs = lineage.epochs();
        List<SegmentRecord> segments = lineage.segments();
        SegmentRecord last = lineage.last().orElse(null);
        var highest = summary.highestOffsets().lastEntry();
        int leaderEpoch = EPOCH_MARGIN
                + Math.max(highest == null ? 0 : highest.getKey(), epochs.isEmpty() ? 0 : epochs.lastKey());
        if (last == null) {
            // Continue from the last known offset, even though retention has deleted every segment.
            long end = Math.max(lineage.logStart(), highest == null ? 0 : highest.getValue() + 1);
            return new Plan.Log(end, end, epochs, leaderEpoch, 0, 0, summary.version());
        }
        long bytes = CountedLog.bytesOf(segments);
        return new Plan.Log(
                epochs.firstEntry().getValue(),
                last.endOffset() + 1,
                epochs,
                leaderEpoch,
                segments.size(),
                bytes,
                summary.version());
    }
}
