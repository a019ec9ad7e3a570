package dev.shelfmark.tool.check.data;

import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.tool.storage.reader.Markers;
import dev.shelfmark.tool.storage.reader.SegmentIndexes;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import org.apache.kafka.common.message.AbortedTxn;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.jspecify.annotations.Nullable;

/**
 * Compares a segment's indexes with its batches while the batches are read. The offset and time indexes are sparse, and
 * different Kafka versions index different batches. We therefore check that every entry is correct, but do not require
 * any particular entry.
 */
final class IndexComparison {

    /** Walks through an index without copying it. */
    private static final class Cursor<T> {
        private final List<T> entries;
        private int next;

        Cursor(List<T> entries) {
            this.entries = entries;
        }

        boolean hasNext() {
            return next < entries.size();
        }

        T peek() {
            return entries.get(next);
        }

        T next() {
            return entries.get(next++);
        }
    }

    private final SegmentRecord row;
    private final NavigableMap<Long, Integer> epochs;
    private final Cursor<SegmentIndexes.OffsetEntry> offsets;
    private final Cursor<SegmentIndexes.TimeEntry> times;
    private final Cursor<AbortedTxn> aborts;

    /** The first offset in this segment of each open transaction, by producer id. */
    private final Map<Long, Long> openSince = new HashMap<>();
    /** The offset of each producer's last commit or abort marker. */
    private final Map<Long, Long> lastMarker = new HashMap<>();

    private long highestTimestamp = RecordBatch.NO_TIMESTAMP;
    private long lastIndexedOffset = -1;
    private @Nullable String mismatch;

    IndexComparison(SegmentRecord row, SegmentVerifier.Indexes indexes) {
        this.row = row;
        this.epochs = indexes.epochs();
        this.offsets = new Cursor<>(indexes.offsets());
        this.times = new Cursor<>(indexes.times());
        this.aborts = new Cursor<>(indexes.aborts());
    }

    /** Checks the next batch, which begins at the given byte position in the segment. */
    void add(RecordBatch batch, int position) {
        compareOffsets(batch, position);
        compareTimes(batch);
        if (batch.isControlBatch()) {
            compareMarker(batch);
        } else if (batch.isTransactional()) {
            openSince.putIfAbsent(batch.producerId(), batch.baseOffset());
        }
    }

    /**
     * Checks the offset index. An entry's offset may lie beyond the batch at its position, because a follower appends
     * several batches at once, and may index them with the last batch's offset.
     */
    private void compareOffsets(RecordBatch batch, int position) {
        while (offsets.hasNext() && offsets.peek().position() <= position) {
            SegmentIndexes.OffsetEntry entry = offsets.next();
            long lowest = Math.max(batch.baseOffset(), lastIndexedOffset + 1);
            if (entry.position() != position || entry.offset() < lowest || entry.offset() > row.endOffset()) {
                report("its OFFSET index wrongly puts offset " + entry.offset() + " at byte " + entry.position());
            }
            lastIndexedOffset = entry.offset();
        }
    }

    private void compareTimes(RecordBatch batch) {
        highestTimestamp = Math.max(highestTimestamp, batch.maxTimestamp());
        while (times.hasNext() && times.peek().offset() <= batch.lastOffset()) {
            SegmentIndexes.TimeEntry entry = times.next();
            if (entry.timestampMs() != highestTimestamp) {
                report("its TIMESTAMP index has " + entry.timestampMs() + " at offset " + entry.offset()
                        + ", where the records have " + highestTimestamp);
            }
        }
    }

    /**
     * Checks an abort marker against the transaction index. An aborted transaction without records need not have an
     * entry.
     */
    private void compareMarker(RecordBatch marker) {
        Long firstSeen = openSince.remove(marker.producerId());
        Long previousMarker = lastMarker.put(marker.producerId(), marker.lastOffset());
        if (!Markers.isAbort(marker)) {
            return;
        }
        if (aborts.hasNext() && aborts.peek().lastOffset() == marker.lastOffset()) {
            AbortedTxn entry = aborts.next();
            long earliest = previousMarker == null ? 0 : previousMarker + 1;
            long latest = firstSeen == null ? marker.lastOffset() : firstSeen;
            boolean startFits = earliest <= entry.firstOffset() && entry.firstOffset() <= latest;
            if (entry.producerId() != marker.producerId() || !startFits) {
                report("its TRANSACTION index has an incorrect entry for the abort at offset " + marker.lastOffset());
            }
        } else if (firstSeen != null) {
            report((row.txnIndexEmpty()
                            ? "its row says that it has no transaction index, despite"
                            : "its TRANSACTION index lacks")
                    + " the abort at offset " + marker.lastOffset());
        }
    }

    /** Returns the first mismatch, if there is one. Call this after all batches have been added. */
    Optional<String> finish() {
        if (offsets.hasNext()) {
            report("its OFFSET index points to byte " + offsets.peek().position() + ", where no batch begins");
        }
        if (times.hasNext()) {
            report("its TIMESTAMP index has offset " + times.peek().offset() + ", after the last record");
        }
        if (aborts.hasNext()) {
            report("its TRANSACTION index has an abort at offset "
                    + aborts.peek().lastOffset() + ", where there is none");
        }
        for (SegmentRecord.EpochRange range : row.epochRanges()) {
            // The index begins at the log start, which may have moved during the upload.
            Map.Entry<Long, Integer> indexed = epochs.floorEntry(range.end());
            if (indexed != null && indexed.getValue() != range.epoch()) {
                report("its LEADER_EPOCH index has epoch " + indexed.getValue() + " at offset " + range.end()
                        + ", but its row says " + range.epoch());
            }
        }
        return Optional.ofNullable(mismatch);
    }

    private void report(String problem) {
        if (mismatch == null) {
            mismatch = problem;
        }
    }
}
