package dev.shelfmark.tool.audit;

import dev.shelfmark.catalogue.rules.DeletionMark;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.CatalogueListing.Kept;
import dev.shelfmark.tool.support.cluster.UploadProgress;
import dev.shelfmark.tool.support.kafka.PartitionLog;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What the catalogue and the leader know of a partition.
 *
 * @param log null if the brokers were not asked, or do not have the topic
 * @param live the segments that are not deleted, by start offset
 * @param damaged whether the summary's count of live segments differs from the rows, so that brokers refuse the partition
 */
record PartitionFacts(
        int number,
        @Nullable PartitionLog log,
        PartitionSummary summary,
        List<SegmentRecord> live,
        UploadProgress uploads,
        boolean damaged) {

    static PartitionFacts read(CatalogueListing listing, PartitionKey key, @Nullable PartitionLog log) {

        PartitionSummary summary = listing.summary(key);
        List<SegmentRecord> rows = new ArrayList<>();
        listing.segments(key, Kept.LIVE).forEach(row -> rows.add(DeletionMark.applyTo(row, summary)));
        List<SegmentRecord> live = List.copyOf(rows);
        listing.segments(key, Kept.DELETED).forEach(rows::add);
        // A commit between the reads changes the count too.
        boolean damaged =
                summary.liveSegments() != live.size() && listing.summary(key).version() == summary.version();
        return new PartitionFacts(key.partition(), log, summary, live, new UploadProgress(summary, rows, log), damaged);
    }

    /** Returns the live segments in a state, by start offset. */
    List<SegmentRecord> segmentsIn(SegmentState state) {
        return live.stream().filter(segment -> segment.state() == state).toList();
    }
}
