package dev.shelfmark.tool.storage.reader;

import com.google.common.collect.Multimap;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.failure.NativeCodecs;
import dev.shelfmark.tool.support.kafka.DatedOffset;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.utils.internals.BufferSupplier;
import org.apache.kafka.common.utils.internals.CloseableIterator;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.jspecify.annotations.Nullable;

/**
 * Reads the tiered records of a partition in order, as a consumer would get them. It opens only the segments that it
 * needs. If a segment cannot be read, methods throw {@link CommandException}. Not thread-safe.
 */
public final class TieredLogReader implements AutoCloseable {

    private final RemoteStorage storage;
    private final ListedPartition partition;
    private final List<ReconstructedLog.Slice> slices;
    private final RecordSelection selection;
    private final Runnable beforeEachBatch;
    private final TransactionOutcomes transactions;

    private final List<OffsetRange> gaps = new ArrayList<>();

    private final PartialTransactions partial = new PartialTransactions();

    /** The producers whose current transaction we have treated as committed. */
    private final Set<Long> committing = new HashSet<>();

    private int slice = -1;
    private @Nullable BatchReader batches;
    private CloseableIterator<Record> records = CloseableIterator.wrap(Collections.emptyIterator());

    /** Records below this offset are skipped. */
    private long nextOffset;

    /** Records before this time are skipped, but only until the first record is returned. */
    private long sinceMs;

    private boolean ended;

    /** Whether the reader has ended because no slice was left, rather than at the end of the selection. */
    private boolean passedLastSlice;

    private @Nullable DatedOffset tooRecent;

    /**
     * Prepares to read, without fetching anything yet.
     *
     * @param slices the whole log, because a transaction may end after the selected range
     * @param beforeEachBatch may show progress, or throw to stop the reader
     */
    public TieredLogReader(
            RemoteStorage storage,
            ListedPartition partition,
            List<ReconstructedLog.Slice> slices,
            RecordSelection selection,
            Runnable beforeEachBatch) {
        this.storage = storage;
        this.partition = partition;
        this.slices = slices;
        this.selection = selection;
        this.beforeEachBatch = beforeEachBatch;
        this.transactions = new TransactionOutcomes(storage, partition, slices, selection.isolation(), beforeEachBatch);
        this.nextOffset = selection.offsets().start();
        this.sinceMs = selection.sinceMs();
    }

    /**
     * Notes that records are missing before the first slice, which the slices cannot show, so that {@link
     * #transactionsAfterGaps} includes the transactions that may have begun there. Call this before the first record.
     */
    public void beginAfterGap() {
        partial.passGap();
    }

    /** Returns the next record, which is valid until the next call, or null at the end. */
    public @Nullable Record next() {
        try {
            while (!ended) {
                if (!records.hasNext()) {
                    advance();
                    continue;
                }
                Record record = records.next();
                if (record.offset() < nextOffset || record.timestamp() < sinceMs) {
                    continue;
                }
                if (record.offset() >= selection.offsets().end()) {
                    ended = true;
                } else if (record.timestamp() >= selection.untilMs()) {
                    ended = true;
                    tooRecent = new DatedOffset(record.offset(), record.timestamp());
                } else if (offsets().contains(record.offset())) {
                    nextOffset = record.offset() + 1;
                    sinceMs = Long.MIN_VALUE;
                    return record;
                }
            }
            return null;
        } catch (SegmentFault e) {
            throw e.toFailure(segment());
        } catch (KafkaException e) {
            SegmentFault damage = new SegmentFault(
                    SegmentFault.Kind.DAMAGED_RECORDS, "a batch cannot be decoded: " + e.getMessage(), e);
            throw NativeCodecs.notLoaded(e).orElseGet(() -> damage.toFailure(segment()));
        }
    }

    /** Returns the record whose timestamp has ended the selection, if any. Older records may follow it. */
    public Optional<DatedOffset> tooRecent() {
        return Optional.ofNullable(tooRecent);
    }

    /** Returns the selected offsets after the last segment, unless the selection has ended before. Call this after the last record. */
    public Optional<OffsetRange> untiered() {
        long tieredEnd =
                slices.isEmpty() ? 0 : slices.get(slices.size() - 1).offsets().end();
        return new OffsetRange(tieredEnd, Long.MAX_VALUE)
                .intersection(selection.offsets())
                .filter(rest -> passedLastSlice);
    }

    /** Returns the gaps found so far, that is, the selected offsets that lie between two segments. */
    public List<OffsetRange> gaps() {
        return gaps;
    }

    /**
     * Returns the selected offsets that are missing before the first segment, or between the last segment and the local
     * log. Call this after the last record.
     */
    public List<OffsetRange> gapsAtEnds(long logStart, long localStart) {
        List<OffsetRange> missing = new ArrayList<>();
        long tieredEnd = logStart;
        if (!slices.isEmpty()) {
            SegmentRecord first = slices.get(0).segment();
            if (first.maxTimestampMs() >= selection.sinceMs()) {
                missing.add(new OffsetRange(logStart, first.startOffset()));
            }
            tieredEnd =
                    Math.max(logStart, slices.get(slices.size() - 1).offsets().end());
        }
        if (passedLastSlice) {
            missing.add(new OffsetRange(tieredEnd, localStart));
        }
        return missing.stream()
                .flatMap(range -> range.intersection(selection.offsets()).stream())
                .toList();
    }

    /** Returns the offsets of each open transaction that was treated as aborted so far, by producer id. */
    public Multimap<Long, OffsetRange> openTransactions() {
        return partial.withoutEnd();
    }

    /** Returns the offsets of each committed transaction so far that may have begun in a gap, by producer id. */
    public Multimap<Long, OffsetRange> transactionsAfterGaps() {
        return partial.withoutStart();
    }

    /** Moves to the next batch or slice. */
    private void advance() throws SegmentFault {
        beforeEachBatch.run();
        records.close();
        records = CloseableIterator.wrap(Collections.emptyIterator());
        RecordBatch batch = batches == null ? null : batches.next();
        if (batch == null || batch.baseOffset() >= offsets().end()) {
            openNextSlice();
        } else if (batch.baseOffset() >= selection.offsets().end()) {
            ended = true;
        } else if (batch.lastOffset() >= nextOffset && isVisible(batch)) {
            records = batch.streamingIterator(BufferSupplier.NO_CACHING);
        }
    }

    private void openNextSlice() {
        closeSegment();
        if (slice + 1 == slices.size()) {
            ended = true;
            passedLastSlice = true;
            return;
        }
        slice++;
        boolean tooOld = slices.get(slice).segment().maxTimestampMs() < sinceMs;
        if (slice > 0 && !tooOld) {
            long gapStart = slices.get(slice - 1).offsets().end();
            long gapEnd = offsets().start();
            new OffsetRange(gapStart, gapEnd).intersection(selection.offsets()).ifPresent(gap -> {
                gaps.add(gap);
                partial.passGap();
            });
        }
        nextOffset = Math.max(nextOffset, offsets().start());
        ended = offsets().start() >= selection.offsets().end();
        if (!ended && !tooOld && nextOffset < offsets().end()) {
            batches = new BatchReader(storage, segment(), positionOf(nextOffset));
        }
    }

    /**
     * Returns a byte position from which reading reaches the offset. The offset index has no checksum, so we only trust
     * an entry after checking the batch that it points to, and otherwise start at 0.
     */
    private int positionOf(long offset) {
        if (offset <= segment().startOffset()) {
            return 0;
        }
        try {
            int position = new SegmentIndexes(storage, segment())
                    .offsets().stream()
                            .filter(entry -> entry.offset() <= offset)
                            .mapToInt(SegmentIndexes.OffsetEntry::position)
                            .max()
                            .orElse(0);
            return position > 0 && beginsAtOrBefore(position, offset) ? position : 0;
        } catch (SegmentFault e) {
            // The index is only an optimisation. If the records are damaged, reading from the start will fail too.
            return 0;
        }
    }

    private boolean beginsAtOrBefore(int position, long offset) throws SegmentFault {
        try (BatchReader probe = new BatchReader(storage, segment(), position)) {
            RecordBatch batch = probe.next();
            return batch != null && batch.baseOffset() <= offset;
        }
    }

    private boolean isVisible(RecordBatch batch) throws SegmentFault {
        if (batch.isControlBatch()) {
            passMarker(batch);
            return false;
        }
        if (batch.maxTimestamp() < sinceMs) {
            return false;
        }
        if (!batch.isTransactional() || selection.isolation() == RecordSelection.Isolation.UNCOMMITTED) {
            return true;
        }
        TransactionOutcomes.Outcome outcome = transactions.of(batch, slice);
        if (outcome == TransactionOutcomes.Outcome.COMMITTED) {
            committing.add(batch.producerId());
        }
        partial.pass(batch, outcome);
        return outcome == TransactionOutcomes.Outcome.COMMITTED;
    }

    /**
     * Handles a transaction marker, and fails if it aborts a transaction that we have treated as committed. The
     * transaction index has no checksum, so its damage only shows here, after the records have been returned.
     */
    private void passMarker(RecordBatch marker) throws SegmentFault {
        transactions.pass(marker);
        partial.passMarker(marker);
        if (committing.remove(marker.producerId()) && Markers.isAbort(marker)) {
            throw new SegmentFault(
                    SegmentFault.Kind.DAMAGED_INDEX,
                    "its TRANSACTION index lacks the abort at offset " + marker.lastOffset()
                            + ", so aborted records were treated as committed");
        }
    }

    private OffsetRange offsets() {
        return slices.get(slice).offsets();
    }

    private RemoteLogSegmentMetadata segment() {
        return RemoteStorage.metadata(partition, slices.get(slice).segment());
    }

    private void closeSegment() {
        if (batches != null) {
            batches.close();
            batches = null;
        }
    }

    @Override
    public void close() {
        records.close();
        closeSegment();
    }
}
