package dev.shelfmark.catalogue.index;

import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentIdOrder;
import dev.shelfmark.store.SegmentRecord;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/**
 * Builds successive {@link PartitionIndex} instances of a partition. Not thread-safe. After an exception the editor is
 * in an undefined state and must be discarded.
 *
 * <p>To save memory, there is no map from id to segment, and segments are found by scanning. Each scan begins where the
 * last one ended, and Kafka deletes segments in list order, so deleting all of them takes linear time. Only a new
 * segment needs a full scan, which takes about a millisecond for 100,000 segments.
 */
public final class IndexEditor {

    private static final int MIN_BATCH = 1_024;

    /** The changes that are not in the chunks yet, by id. */
    private Map<UUID, SegmentRecord> pending = new LinkedHashMap<>();

    private List<SegmentChunk> chunks = List.of();
    private int size;

    /** The start offset of the segment that was found last. */
    private long lastFoundOffset;

    private long scannedChunks;

    /** Adds a segment, or replaces the segment with the same id. A deleted segment is removed. */
    public void put(SegmentRecord segment) {
        pending.put(segment.segmentId(), segment);
        // A merge may scan every segment. We let the batches grow with the partition, so that a load takes linear time.
        if (pending.size() >= Math.max(MIN_BATCH, size / 4)) {
            merge();
        }
    }

    /** Returns the live segment with this id, if there is one. */
    public Optional<SegmentRecord> find(UUID id) {
        merge();
        int first = firstChunkReaching(lastFoundOffset);
        for (int step = 0; step < chunks.size(); step++) {
            SegmentChunk chunk = chunks.get((first + step) % chunks.size());
            scannedChunks++;
            for (int i = 0; i < chunk.size(); i++) {
                if (chunk.hasId(i, id)) {
                    lastFoundOffset = chunk.startOffset(i);
                    return Optional.of(chunk.segment(i));
                }
            }
        }
        return Optional.empty();
    }

    /** Returns an index of the current segments. */
    public PartitionIndex index(PartitionSummary summary) {
        merge();
        return new PartitionIndex(summary, chunks.toArray(new SegmentChunk[0]), size);
    }

    /** Returns how many chunks have been searched for ids so far. */
    long scannedChunks() {
        return scannedChunks;
    }

    /**
     * Returns the position of the first chunk with a segment that starts at or after the offset, or of the last chunk
     * if there is no such segment.
     */
    private int firstChunkReaching(long startOffset) {
        int low = 0;
        int high = chunks.size() - 1;
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (chunks.get(middle).lastStartOffset() < startOffset) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    /** Returns the positions of the chunks that hold an outdated record of a pending segment. */
    private BitSet chunksWithPendingSegments() {
        long[] lowerHalves = new long[pending.size()];
        long lowestOffset = Long.MAX_VALUE;
        int next = 0;
        for (SegmentRecord segment : pending.values()) {
            lowerHalves[next++] = segment.segmentId().getLeastSignificantBits();
            lowestOffset = Math.min(lowestOffset, segment.startOffset());
        }
        Arrays.sort(lowerHalves);
        BitSet positions = new BitSet();
        int first = firstChunkReaching(lowestOffset);
        int missing = pending.size();
        for (int step = 0; step < chunks.size() && missing > 0; step++) {
            int position = (first + step) % chunks.size();
            int found = chunks.get(position).countAmong(pending.keySet(), lowerHalves);
            scannedChunks++;
            positions.set(position, found > 0);
            missing -= found;
        }
        return positions;
    }

    /** Rebuilds the chunks that lose or gain a segment, and keeps the others. */
    private void merge() {
        if (pending.isEmpty()) {
            return;
        }
        List<SegmentRecord> changes = new ArrayList<>(pending.values());
        BitSet outdated = chunksWithPendingSegments();
        changes.removeIf(segment -> !segment.state().live());
        changes.sort(IndexEditor::compare);
        Deque<SegmentRecord> added = new ArrayDeque<>(changes);
        List<SegmentChunk> merged = new ArrayList<>();
        for (int c = 0; c < chunks.size(); c++) {
            SegmentChunk chunk = chunks.get(c);
            if (!outdated.get(c) && !nextBelongsTo(c, added)) {
                merged.add(chunk);
                continue;
            }
            List<SegmentRecord> segments = chunk.segments();
            segments.removeIf(segment -> pending.containsKey(segment.segmentId()));
            while (nextBelongsTo(c, added)) {
                segments.add(added.removeFirst());
            }
            segments.sort(IndexEditor::compare);
            merged.addAll(split(segments));
        }
        chunks = chunks.isEmpty() ? split(changes) : merged;
        size = 0;
        for (SegmentChunk chunk : chunks) {
            size += chunk.size();
        }
        // Create a new map, because clear() would keep the large hash table.
        pending = new LinkedHashMap<>();
    }

    /** Whether the next added segment belongs in this chunk, because it sorts before the following chunk. */
    private boolean nextBelongsTo(int chunk, Deque<SegmentRecord> added) {
        if (added.isEmpty()) {
            return false;
        }
        if (chunk == chunks.size() - 1) {
            return true;
        }
        SegmentRecord next = added.getFirst();
        SegmentChunk following = chunks.get(chunk + 1);
        // The first condition is only a shortcut, which avoids creating a record.
        return next.startOffset() <= following.firstStartOffset() && compare(next, following.segment(0)) < 0;
    }

    /** Makes chunks of about equal size, so that insertions into a full chunk do not each split off a tiny chunk. */
    private static List<SegmentChunk> split(List<SegmentRecord> segments) {
        List<SegmentChunk> parts = new ArrayList<>();
        int from = 0;
        for (int left = (segments.size() + SegmentChunk.MAX_SIZE - 1) / SegmentChunk.MAX_SIZE; left > 0; left--) {
            int to = from + (segments.size() - from) / left;
            parts.add(new SegmentChunk(segments.subList(from, to)));
            from = to;
        }
        return parts;
    }

    /**
     * Orders segments by start offset. Among equal offsets, the segment that finished last comes first, because it is
     * the one that answers lookups. The id breaks any remaining tie.
     */
    private static int compare(SegmentRecord segment, SegmentRecord other) {
        if (segment.startOffset() != other.startOffset()) {
            return Long.compare(segment.startOffset(), other.startOffset());
        }
        int byFinish = Long.compare(other.finishedVersion(), segment.finishedVersion());
        return byFinish != 0 ? byFinish : SegmentIdOrder.compare(segment.segmentId(), other.segmentId());
    }
}
