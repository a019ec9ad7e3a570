package dev.shelfmark.tool.restore.topic;

import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.tool.storage.reader.Lineage;
import dev.shelfmark.tool.storage.reader.OffsetRange;
import dev.shelfmark.tool.storage.reader.PartitionReader;
import dev.shelfmark.tool.storage.reader.RecordSelection;
import dev.shelfmark.tool.storage.reader.RemoteStorage;
import dev.shelfmark.tool.storage.reader.TopicRows;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;

/**
 * The tiered records of a partition that brokers no longer serve, because of retention or the topic's deletion.
 *
 * @param slices the whole tiered log, because a deleted record's transaction may end in a live segment
 * @param end the first offset that the brokers still serve, or {@code Long.MAX_VALUE} if the partition is gone
 */
record DeletedLog(ListedPartition partition, List<Lineage.Slice> slices, long end) {

    /**
     * Reads a partition's live and deleted rows.
     *
     * @param deletedSince segments that were deleted before this time are left out
     */
    static DeletedLog read(CatalogueListing listing, ListedPartition partition, long end, Instant deletedSince) {
        Map<UUID, SegmentRecord> rows = new HashMap<>();
        // Live rows first, so that a row that is deleted between the two reads is not missed.
        TopicRows.live(listing, partition).forEach(row -> rows.put(row.segmentId(), row));
        listing.segments(partition.key(), CatalogueListing.Kept.DELETED).forEach(row -> rows.put(row.segmentId(), row));
        List<SegmentRecord> uploaded = rows.values().stream()
                .filter(row -> row.finishedVersion() != 0)
                .filter(row -> row.finished() || row.eventTimestampMs() >= deletedSince.toEpochMilli())
                .map(row -> row.toBuilder()
                        .state(SegmentState.COPY_SEGMENT_FINISHED)
                        .build())
                .toList();
        return new DeletedLog(partition, new Lineage(uploaded, 0).slices(), end);
    }

    /** Returns the slices that contain deleted records. */
    List<Lineage.Slice> deleted() {
        return slices.stream().filter(slice -> slice.offsets().start() < end).toList();
    }

    /** Returns the offsets from the first deleted record to the last. {@link #deleted} must not be empty. */
    OffsetRange offsets() {
        List<Lineage.Slice> deleted = deleted();
        long last = deleted.get(deleted.size() - 1).offsets().end();
        return new OffsetRange(deleted.get(0).offsets().start(), Math.min(end, last));
    }

    /** Returns the total size of the segments that contain deleted records. */
    long bytes() {
        return deleted().stream()
                .mapToLong(slice -> slice.segment().sizeInBytes())
                .sum();
    }

    /** Returns how many of the {@link #offsets} are not in any segment. */
    long offsetsInGaps() {
        long held = deleted().stream()
                .mapToLong(slice ->
                        Math.min(end, slice.offsets().end()) - slice.offsets().start())
                .sum();
        return offsets().size() - held;
    }

    /** Returns the log without some segments. */
    DeletedLog without(Set<SegmentRecord> segments) {
        return new DeletedLog(
                partition,
                slices.stream()
                        .filter(slice -> !segments.contains(slice.segment()))
                        .toList(),
                end);
    }

    /** Opens a reader for the committed records between offset {@code from} and {@link #end}. */
    PartitionReader open(RemoteStorage storage, long from, Runnable beforeEachBatch) {
        return new PartitionReader(
                storage, partition, slices, RecordSelection.committed(new OffsetRange(from, end)), beforeEachBatch);
    }

    int number() {
        return partition.key().partition();
    }
}
