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
 * abort, or a producer snapshot shows that the transaction has ended. The same two facts can also be taken from the
 * batches, which costs more, but holds even if the replica that uploaded a segment did not know of a transaction.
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
    private final boolean readsMarkers;
    private final Runnable beforeEachBatch;

    /** The aborts that the reader has not passed yet, as producer id to first offset to marker offset. */
    private final Map<Long, NavigableMap<Long, Long>> aborts = new HashMap<>();

    /** The first slice that has not been read yet. */
    private int unread;

    /** The offset at which {@link #openAtSnapshot} holds. */
    private long snapshotOffset;

    /** The first offset of each open transaction, by producer id. */
    private Map<Long, Long> openAtSnapshot = Map.of();

    TransactionOutcomes(
            RemoteStorage storage,
            ListedPartition partition,
            List<ReconstructedLog.Slice> slices,
            RecordSelection.Isolation isolation,
            Runnable beforeEachBatch) {
        this.storage = storage;
        this.partition = partition;
        this.slices = slices;
        this.readsMarkers = isolation == RecordSelection.Isolation.COMMITTED_BY_MARKERS;
        this.beforeEachBatch = beforeEachBatch;
    }

    /**
     * Returns the outcome of a transactional batch. Calls must be made in log order.
     *
     * @param slice the index of the slice that contains the batch
     */
    Outcome of(RecordBatch batch, int slice) {
        if (unread <= slice) {
            unread = slice;
            openAtSnapshot = Map.of();
            readNextSlice();
        }
        while (!isAborted(batch)) {
            if (hasEndedBeforeSnapshot(batch)) {
                return Outcome.COMMITTED;
            }
            if (!continuesWithoutGap()) {
                return Outcome.UNKNOWN;
            }
            readNextSlice();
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

    private void readNextSlice() {
        ReconstructedLog.Slice slice = slices.get(unread++);
        RemoteLogSegmentMetadata segment = RemoteStorage.metadata(partition, slice.segment());
        try {
            if (readsMarkers) {
                readMarkers(segment, slice.offsets());
            } else {
                readIndexes(segment, slice.offsets());
            }
        } catch (SegmentFault e) {
            throw e.toFailure(segment);
        }
    }

    /**
     * Anything that a segment holds beyond its slice was truncated from the log, so we ignore any aborts there, and in that
     * case the segment's producer snapshot too.
     */
    private void readIndexes(RemoteLogSegmentMetadata segment, OffsetRange offsets) throws SegmentFault {
        SegmentIndexes indexes = new SegmentIndexes(storage, segment);
        for (AbortedTxn abort : indexes.abortedTransactions()) {
            if (offsets.contains(abort.lastOffset())) {
                addAbort(abort.producerId(), abort.firstOffset(), abort.lastOffset());
            }
        }
        if (offsets.contains(segment.endOffset())) {
            openAtSnapshot = indexes.openTransactions();
            snapshotOffset = offsets.end();
        }
    }

    private void readMarkers(RemoteLogSegmentMetadata segment, OffsetRange offsets) throws SegmentFault {
        Map<Long, Long> open = new HashMap<>(openAtSnapshot);
        try (BatchReader batches = new BatchReader(storage, segment)) {
            for (RecordBatch batch = batches.next();
                    batch != null && batch.baseOffset() < offsets.end();
                    batch = batches.next()) {
                beforeEachBatch.run();
                if (!batch.isTransactional() || batch.lastOffset() < offsets.start()) {
                    continue;
                }
                if (!batch.isControlBatch()) {
                    open.putIfAbsent(batch.producerId(), batch.baseOffset());
                } else {
                    Long first = open.remove(batch.producerId());
                    if (first != null && Markers.isAbort(batch)) {
                        addAbort(batch.producerId(), first, batch.lastOffset());
                    }
                }
            }
        }
        openAtSnapshot = open;
        snapshotOffset = offsets.end();
    }

    private void addAbort(long producerId, long firstOffset, long markerOffset) {
        aborts.computeIfAbsent(producerId, producer -> new TreeMap<>()).put(firstOffset, markerOffset);
    }
}
