package dev.shelfmark.catalogue.index;

import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.StoreException;
import java.util.Collections;
import java.util.Iterator;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A partition's summary and live segments at one version, indexed for lookups. The index is immutable, so readers need
 * no lock, and an iterator is unaffected by later commits.
 */
public final class PartitionIndex {

    private final PartitionSummary summary;
    private final SegmentChunk[] chunks;

    /** The first start offset of each chunk, for the binary search. */
    private final long[] firstStartOffsets;

    private final int size;

    /** Computed when first needed. */
    private volatile @Nullable Map<Integer, Long> highestOffsets;

    PartitionIndex(PartitionSummary summary, SegmentChunk[] chunks, int size) {
        this.summary = summary;
        this.chunks = chunks;
        this.size = size;
        this.firstStartOffsets = new long[chunks.length];
        for (int i = 0; i < chunks.length; i++) {
            firstStartOffsets[i] = chunks[i].firstStartOffset();
        }
    }

    /** Returns the summary exactly as it is stored. */
    public PartitionSummary summary() {
        return summary;
    }

    /** Returns the summary's highest offsets by epoch, raised to the end of any finished segment that exceeds them. */
    public Map<Integer, Long> highestOffsets() {
        Map<Integer, Long> known = highestOffsets;
        if (known == null) {
            Map<Integer, Long> highest = new TreeMap<>(summary.highestOffsets());
            for (SegmentChunk chunk : chunks) {
                chunk.raiseHighestOffsets(highest);
            }
            known = Collections.unmodifiableMap(highest);
            highestOffsets = known;
        }
        return known;
    }

    /** Returns the number of segments. */
    public int size() {
        return size;
    }

    /**
     * Fails unless the index has as many segments as its summary counts.
     *
     * @throws StoreException.Corrupt if the numbers differ
     */
    public void requireAllSegments(PartitionKey key) {
        if (size != summary.liveSegments()) {
            throw new StoreException.Corrupt(
                    "partition " + key + " has " + size + " live segments, but its summary counts "
                            + summary.liveSegments() + " at version " + summary.version()
                            + ". Run 'shelfmark repair' (docs/guides/repair.md)",
                    null);
        }
    }

    /**
     * Finds the finished segment from which to read an offset. If several segments hold the offset in this epoch, we
     * choose the one that finished last. Any of them would be correct, because an epoch and an offset identify a
     * record, but the newest is the least likely to be deleted soon.
     */
    public <T> Optional<T> lookup(int epoch, long offset, Function<SegmentRecord, T> mapper) {
        SegmentChunk bestChunk = null;
        int best = -1;
        // A segment that holds the offset cannot start more than maxOffsetSpan below it.
        long lowestStart = offset - summary.maxOffsetSpan();
        for (int c = SegmentChunk.floor(firstStartOffsets, offset);
                c >= 0 && chunks[c].lastStartOffset() >= lowestStart;
                c--) {
            SegmentChunk chunk = chunks[c];
            if (chunk.maxEndOffset() < offset) {
                continue;
            }
            for (int i = chunk.floor(offset); i >= 0 && chunk.startOffset(i) >= lowestStart; i--) {
                if (chunk.endOffset(i) >= offset
                        && chunk.finished(i)
                        && chunk.holds(i, epoch, offset)
                        && (bestChunk == null || chunk.finishedVersion(i) > bestChunk.finishedVersion(best))) {
                    bestChunk = chunk;
                    best = i;
                }
            }
        }
        return bestChunk == null ? Optional.empty() : Optional.of(mapper.apply(bestChunk.segment(best)));
    }

    /**
     * Finds the first finished segment, by start offset, that may have a transaction index and has records of the epoch
     * at or after the offset.
     */
    public <T> Optional<T> nextWithTxnIndex(int epoch, long offset, Function<SegmentRecord, T> mapper) {
        return next(epoch, offset, true).map(mapper);
    }

    /** Returns the lowest offset, from the given one on, for which a {@link #lookup} finds a segment in this epoch. */
    public OptionalLong firstHeld(int epoch, long offset) {
        return next(epoch, offset, false).stream()
                .map(SegmentRecord::leaderEpochs)
                .mapToLong(epochs -> Math.max(offset, epochs.startOffset(epochs.position(epoch))))
                .findFirst();
    }

    /**
     * Follows an epoch's finished segments from an offset on, and returns the offset at which they break off. For
     * example, with segments from 0 to 9, 10 to 19 and 30 to 39, the result is 20 for any offset up to 20. A
     * {@link #lookup} finds a segment for each offset on the way.
     */
    public long firstMissing(int epoch, long offset) {
        return follow(epoch, offset, (chunk, i) -> true);
    }

    /** Like {@link #firstMissing(int, long)}, but follows only some segments. This is slower, because it creates each one. */
    public long firstMissing(int epoch, long offset, Predicate<SegmentRecord> counts) {
        return follow(epoch, offset, (chunk, i) -> counts.test(chunk.segment(i)));
    }

    private interface SegmentFilter {
        boolean test(SegmentChunk chunk, int position);
    }

    private long follow(int epoch, long offset, SegmentFilter counts) {
        long missing = offset;
        for (int c = firstChunkThatMayHold(offset); c < chunks.length && firstStartOffsets[c] <= missing; c++) {
            SegmentChunk chunk = chunks[c];
            for (int i = 0; i < chunk.size() && chunk.startOffset(i) <= missing; i++) {
                if (chunk.endOffset(i) >= missing
                        && chunk.finished(i)
                        && chunk.holds(i, epoch, missing)
                        && counts.test(chunk, i)) {
                    missing = chunk.lastOffsetIn(i, epoch) + 1;
                }
            }
        }
        return missing;
    }

    private int firstChunkThatMayHold(long offset) {
        return Math.max(0, SegmentChunk.floor(firstStartOffsets, offset - summary.maxOffsetSpan() - 1));
    }

    private Optional<SegmentRecord> next(int epoch, long offset, boolean needsTxnIndex) {
        for (int c = firstChunkThatMayHold(offset); c < chunks.length; c++) {
            SegmentChunk chunk = chunks[c];
            if ((needsTxnIndex && !chunk.anyTxnIndex())
                    || chunk.maxEndOffset() < offset
                    || !chunk.mayHaveEpoch(epoch)) {
                continue;
            }
            for (int i = 0; i < chunk.size(); i++) {
                if ((needsTxnIndex ? chunk.finishedWithTxnIndex(i) : chunk.finished(i))
                        && chunk.reaches(i, epoch, offset)) {
                    return Optional.of(chunk.segment(i));
                }
            }
        }
        return Optional.empty();
    }

    /** Returns all segments, in order. */
    public <T> Iterator<T> list(Function<SegmentRecord, T> mapper) {
        return new Segments<>(null, mapper);
    }

    /** Returns all segments that have the epoch, in order. */
    public <T> Iterator<T> list(int epoch, Function<SegmentRecord, T> mapper) {
        return new Segments<>(epoch, mapper);
    }

    /**
     * Returns the total size in bytes of the segments that have the epoch, in any state. Each segment counts in full.
     */
    public long sizeInBytes(int epoch) {
        long sum = 0;
        for (SegmentChunk chunk : chunks) {
            for (int i = 0; chunk.mayHaveEpoch(epoch) && i < chunk.size(); i++) {
                sum += chunk.hasEpoch(i, epoch) ? chunk.sizeInBytes(i) : 0;
            }
        }
        return sum;
    }

    /** Iterates over the chunks and creates each answer when it is asked for. */
    private final class Segments<T> implements Iterator<T> {
        private final @Nullable Integer epoch;
        private final Function<SegmentRecord, T> mapper;
        private int chunk;
        private int position;

        Segments(@Nullable Integer epoch, Function<SegmentRecord, T> mapper) {
            this.epoch = epoch;
            this.mapper = mapper;
        }

        /** Moves to the next matching segment, unless already at one. Returns false at the end. */
        @Override
        public boolean hasNext() {
            for (; chunk < chunks.length; chunk++, position = 0) {
                if (epoch != null && !chunks[chunk].mayHaveEpoch(epoch)) {
                    continue;
                }
                for (; position < chunks[chunk].size(); position++) {
                    if (epoch == null || chunks[chunk].hasEpoch(position, epoch)) {
                        return true;
                    }
                }
            }
            return false;
        }

        @Override
        public T next() {
            if (!hasNext()) {
                throw new NoSuchElementException();
            }
            return mapper.apply(chunks[chunk].segment(position++));
        }
    }
}
