package dev.shelfmark.tool.restore.cluster;

import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.tool.restore.files.Plan;
import dev.shelfmark.tool.storage.reader.ReconstructedLog;
import java.util.List;
import java.util.NavigableMap;

/** What the catalogue knows about a lost partition: its summary, and the log that its segments form. */
record TieredLog(PartitionSummary summary, ReconstructedLog lineage) {
    /**
     * How much higher the new leader epoch is than the last tiered epoch. It has to be higher, because Kafka drops all
     * epochs of a log that are not below the leader's epoch. The margin also skips the epochs of records that were
     * never tiered, so that the same epoch and offset never refer to two different records.
     */
    private static final int EPOCH_MARGIN = 1_000;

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
        long bytes = segments.stream().mapToLong(SegmentRecord::sizeInBytes).sum();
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
