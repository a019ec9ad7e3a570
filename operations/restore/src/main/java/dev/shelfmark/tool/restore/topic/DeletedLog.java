package dev.shelfmark.tool.restore.topic;

import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.tool.storage.reader.OffsetRange;
import dev.shelfmark.tool.storage.reader.ReconstructedLog;
import dev.shelfmark.tool.storage.reader.RecordSelection;
import dev.shelfmark.tool.storage.reader.RemoteStorage;
import dev.shelfmark.tool.storage.reader.SegmentFault;
import dev.shelfmark.tool.storage.reader.SegmentIndexes;
import dev.shelfmark.tool.storage.reader.TieredLogReader;
import dev.shelfmark.tool.support.kafka.LogRange;
import dev.shelfmark.tool.support.log.LogOrigin;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.jspecify.annotations.Nullable;

/**
 * The tiered records of a partition that brokers no longer serve, because of retention, the topic's deletion, or
 * the loss of its disks.
 *
 * @param slices the whole tiered log, because a deleted record's transaction may end in a live segment
 * @param start the first offset of the log, even if its first segments have been left out of the slices
 * @param end the first offset that the brokers still serve, or {@code Long.MAX_VALUE} if they serve none of this log
 * @param abandoned the segments with records that the brokers no longer serve, but that we cannot copy either, because
 *     the log has been truncated since and has given their offsets to other records
 */
record DeletedLog(
        ListedPartition partition,
        List<ReconstructedLog.Slice> slices,
        long start,
        long end,
        List<SegmentRecord> abandoned) {

    /**
     * Reconstructs one log from its rows.
     *
     * @param served null if no broker serves the log. It must have been fetched after the rows were read, or a segment
     *     that expired in between would look abandoned
     */
    static DeletedLog of(ListedPartition partition, List<SegmentRecord> rows, @Nullable LogRange served) {
        ReconstructedLog lineage = new ReconstructedLog(
                rows.stream()
                        .map(row -> row.toBuilder()
                                .state(SegmentState.COPY_SEGMENT_FINISHED)
                                .build())
                        .toList(),
                0);
        long end = served == null ? Long.MAX_VALUE : served.start();
        List<SegmentRecord> abandoned = rows.stream()
                .filter(row -> !row.finished() || row.endOffset() < end)
                .filter(row -> !lineage.endsInLog(row) || (served != null && isDisplaced(row, served)))
                .toList();
        List<ReconstructedLog.Slice> slices = lineage.slices();
        long start = slices.isEmpty() ? 0 : slices.get(0).offsets().start();
        return new DeletedLog(partition, slices, start, end, abandoned);
    }

    /**
     * Whether a segment reaches into the offsets that the leader serves, but is older than the log's first leader epoch.
     * That is how an unclean election looks before the new leader's first upload. An unknown epoch counts as newer,
     * so that the operator is warned of deleted records that the copy leaves out.
     */
    private static boolean isDisplaced(SegmentRecord row, LogRange served) {
        int epoch = served.leaderEpoch() < 0 ? Integer.MAX_VALUE : served.leaderEpoch();
        return new LogOrigin(served.start(), epoch).isNewerThan(row);
    }

    /** Returns the slices that contain deleted records. */
    List<ReconstructedLog.Slice> deleted() {
        return slices.stream().filter(slice -> slice.offsets().start() < end).toList();
    }

    /** Returns the offsets from the first deleted record to the last. {@link #deleted} must not be empty. */
    OffsetRange offsets() {
        List<ReconstructedLog.Slice> deleted = deleted();
        long last = deleted.get(deleted.size() - 1).offsets().end();
        return new OffsetRange(deleted.get(0).offsets().start(), Math.min(end, last));
    }

    /** Returns the total size of the segments that contain deleted records. */
    long bytes() {
        return deleted().stream()
                .mapToLong(slice -> slice.segment().sizeInBytes())
                .sum();
    }

    /** Returns those of these offsets that are not in any segment, in order. */
    List<OffsetRange> gapsIn(OffsetRange wanted) {
        List<OffsetRange> gaps = new ArrayList<>();
        long next = wanted.start();
        for (ReconstructedLog.Slice slice : slices) {
            new OffsetRange(next, slice.offsets().start()).intersection(wanted).ifPresent(gaps::add);
            next = slice.offsets().end();
        }
        new OffsetRange(next, wanted.end()).intersection(wanted).ifPresent(gaps::add);
        return gaps;
    }

    /** Returns the log without some segments. */
    DeletedLog without(Set<SegmentRecord> segments) {
        return new DeletedLog(
                partition,
                slices.stream()
                        .filter(slice -> !segments.contains(slice.segment()))
                        .toList(),
                start,
                end,
                abandoned);
    }

    /** Opens a reader for the committed records before {@link #end}. */
    TieredLogReader open(RemoteStorage storage, Runnable beforeEachBatch) {
        TieredLogReader reader = new TieredLogReader(
                storage, partition, slices, RecordSelection.committed(new OffsetRange(0, end)), beforeEachBatch);
        if (!slices.isEmpty() && start < slices.get(0).offsets().start()) {
            reader.beginAfterGap();
        }
        return reader;
    }

    /** Whether brokers still serve the log, so that they may upload more of it. */
    boolean isServed() {
        return end != Long.MAX_VALUE;
    }

    /** Returns where the first transaction begins that has deleted records, and whose end may still be uploaded. */
    OptionalLong firstUndecided(RemoteStorage storage) {
        ReconstructedLog.Slice last = slices.get(slices.size() - 1);
        if (!isServed() || !last.offsets().contains(last.segment().endOffset())) {
            return OptionalLong.empty();
        }
        RemoteLogSegmentMetadata segment = RemoteStorage.metadata(partition, last.segment());
        try {
            return new SegmentIndexes(storage, segment)
                    .openTransactions().values().stream()
                            .mapToLong(Long::longValue)
                            .filter(first -> first < end)
                            .min();
        } catch (SegmentFault e) {
            throw e.toFailure(segment);
        }
    }

    int number() {
        return partition.key().partition();
    }

    /** Returns the partition's name, such as "orders-0". */
    String name() {
        return partition.topicName() + "-" + number();
    }
}
