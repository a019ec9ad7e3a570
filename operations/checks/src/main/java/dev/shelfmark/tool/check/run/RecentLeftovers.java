package dev.shelfmark.tool.check.run;

import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.tool.check.snapshot.CatalogueMode;
import dev.shelfmark.tool.check.snapshot.PartitionSnapshot;
import dev.shelfmark.tool.check.snapshot.SegmentObjects;
import java.util.LongSummaryStatistics;

/**
 * The leftovers that cannot be cleaned up yet, because they are younger than {@code --age}: unfinished uploads and
 * deletions, and objects without a live row.
 *
 * @param bytes the size of their objects; 0 if no bucket is configured
 */
public record RecentLeftovers(long segments, long bytes) {
    /** Counts the recent leftovers in all partitions that a checker selects. */
    public static RecentLeftovers of(ConsistencyChecker checker) {
        LongSummaryStatistics sizes = new LongSummaryStatistics();
        checker.newReader(CatalogueMode.IN_USE, false).forEach(key -> null, snapshot -> count(snapshot, sizes));
        return new RecentLeftovers(sizes.getCount(), sizes.getSum());
    }

    private static void count(PartitionSnapshot snapshot, LongSummaryStatistics sizes) {
        if (!snapshot.topic().existence().exists()) {
            return;
        }
        for (SegmentRecord row : snapshot.rows().live()) {
            if (!row.finished() && snapshot.isRecent(row.eventTimestampMs())) {
                sizes.accept(snapshot.storedBytes(row));
            }
        }
        for (SegmentObjects objects : snapshot.decidableObjects()) {
            SegmentRecord row = snapshot.rows().find(objects.id());
            boolean hasLiveRow = row != null && row.state().live();
            if (!hasLiveRow && snapshot.isRecent(objects.stored().writtenMs())) {
                sizes.accept(objects.stored().size());
            }
        }
    }
}
