package dev.shelfmark.tool.storage.reader;

import dev.shelfmark.store.admin.ListedPartition;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.apache.kafka.common.message.AbortedTxn;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;

/**
 * Determines whether the transactions in a log were committed or aborted. An abort is indexed in the segment that
 * contains its marker, which may come much later than its records. We therefore read indexes ahead until we find the
 * abort, or a producer snapshot shows that the transaction has ended.
 */
final class TransactionOutcomes {

    enum Outcome {
        COMMITTED,
        ABORTED,
        /** The transaction is still open where the tiered log ends, or where a gap begins. */
        UNKNOWN
    }

    private final RemoteStorage storage;
    private final ListedPartition partition;
    private final List<ReconstructedLog.Slice> slices;

    /** The aborts that the reader has not passed yet, as producer id to first offset to marker offset. */
    private final Map<Long, NavigableMap<Long, Long>> aborts = new HashMap<>();

    /** The first slice whose indexes have not been read yet. */
    private int unread;

    /** The offset of the newest producer snapshot that was read. */
    private long snapshotOffset;

    private Map<Long, Long> openAtSnapshot = Map.of();

    TransactionOutcomes(RemoteStorage storage, ListedPartition partition, List<ReconstructedLog.Slice> slices) {
        this.storage = storage;
        this.partition = partition;
        this.slices = slices;
    }

    /**
     * Returns the outcome of a transactional batch. Calls must be made in log order.
     *
     * @param slice the index of the slice that contains the batch
     */
    Outcome of(RecordBatch batch, int slice) {
        if (unread <= slice) {
            unread = slice;
            readNextIndexes();
        }
        while (!isAborted(batch)) {
            if (hasEndedBeforeSnapshot(batch)) {
                return Outcome.COMMITTED;
            }
            if (!continuesWithoutGap()) {
                return Outcome.UNKNOWN;
            }
            readNextIndexes();
        }
        return Outcome.ABORTED;
    }

    /** Forgets a producer's aborts up to a marker that the reader has just passed. */
    void pass(RecordBatch marker) {
        aborts.computeIfPresent(marker.producerId(), (producer, ahead) -> {
            ahead.headMap(marker.lastOffset(), true).clear();
            return ahead.isEmpty() ? null : ahead;
        });
    }

    private boolean isAborted(RecordBatch batch) {
        Map.Entry<Long, Long> abort = aborts.getOrDefault(batch.producerId(), Collections.emptyNavigableMap())
                .floorEntry(batch.baseOffset());
        return abort != null && batch.baseOffset() <= abort.getValue();
    }

    private boolean hasEndedBeforeSnapshot(RecordBatch batch) {
        return batch.lastOffset() < snapshotOffset
                && batch.lastOffset() < openAtSnapshot.getOrDefault(batch.producerId(), Long.MAX_VALUE);
    }

    private boolean continuesWithoutGap() {
        return unread < slices.size()
                && slices.get(unread).offsets().start()
                        == slices.get(unread - 1).offsets().end();
    }

    /**
     * Reads the indexes of the next slice. Anything that the segment holds beyond the slice was truncated from the log,
     * so we ignore any aborts there, and in that case the segment's producer snapshot too.
     */
    private void readNextIndexes() {
        ReconstructedLog.Slice slice = slices.get(unread++);
        RemoteLogSegmentMetadata segment = RemoteStorage.metadata(partition, slice.segment());
        SegmentIndexes indexes = new SegmentIndexes(storage, segment);
        try {
            for (AbortedTxn abort : indexes.abortedTransactions()) {
                if (slice.offsets().contains(abort.lastOffset())) {
                    aborts.computeIfAbsent(abort.producerId(), producer -> new TreeMap<>())
                            .put(abort.firstOffset(), abort.lastOffset());
                }
            }
            if (slice.offsets().contains(segment.endOffset())) {
                openAtSnapshot = indexes.openTransactions();
                snapshotOffset = slice.offsets().end();
            }
        } catch (SegmentFault e) {
            throw e.toFailure(segment);
        }
    }
}
