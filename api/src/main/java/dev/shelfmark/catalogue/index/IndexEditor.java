package dev.shelfmark.catalogue.index;

import dev.shelfmark.store.PartitionHead;
import dev.shelfmark.store.SegmentIdOrder;
import dev.shelfmark.store.SegmentRecord;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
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
 * <p>Segments are found by a scan of their ids. That needs no memory, and adds about a millisecond to a write in a
 * partition of 100,000 segments.
 */
public final class IndexEditor {

    private static final int MIN_BATCH = 1_024;

    /** The changes that are not in the chunks yet, by id. */
    private Map<UUID, SegmentRecord> pending = new LinkedHashMap<>();

    private List<SegmentChunk> chunks = List.of();
    private int size;

    /** Adds a segment or replaces the one with its id. A deleted segment is removed. */
    public void put(SegmentRecord segment) {
        pending.put(segment.segmentId(), segment);
        // A merge visits every segment. With batches that grow, a load still takes linear time.
        if (pending.size() >= Math.max(MIN_BATCH, size / 4)) {
            merge();
        }
    }

    /** Returns the live segment with an id, if there is one. */
    public Optional<SegmentRecord> find(UUID id) {
        merge();
        for (SegmentChunk chunk : chunks) {
            for (int i = 0; i < chunk.size(); i++) {
                if (chunk.hasId(i, id)) {
                    return Optional.of(chunk.segment(i));
                }
            }
        }
        return Optional.empty();
    }

    /** Returns an index of the current segments. */
    public PartitionIndex index(PartitionHead head) {
        merge();
        return new PartitionIndex(head, chunks.toArray(new SegmentChunk[0]), size);
    }

    /** Rebuilds the chunks that lose or gain a segment, and keeps the others. */
    private void merge() {
        if (pending.isEmpty()) {
            return;
        }
        List<SegmentRecord> changes = new ArrayList<>(pending.values());
        long[] changedIds = new long[changes.size()];
        Arrays.setAll(changedIds, i -> changes.get(i).segmentId().getLeastSignificantBits());
        Arrays.sort(changedIds);
        changes.removeIf(segment -> !segment.state().live());
        changes.sort(IndexEditor::compare);
        Deque<SegmentRecord> added = new ArrayDeque<>(changes);
        List<SegmentChunk> merged = new ArrayList<>();
        for (int c = 0; c < chunks.size(); c++) {
            SegmentChunk chunk = chunks.get(c);
            if (!nextBelongsTo(c, added) && !chunk.mayHaveAny(changedIds)) {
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
        // A map that is cleared keeps its table.
        pending = new LinkedHashMap<>();
    }

    /** Whether the first of the added segments comes before the chunk that follows this one. */
    private boolean nextBelongsTo(int chunk, Deque<SegmentRecord> added) {
        return !added.isEmpty()
                && (chunk == chunks.size() - 1
                        || compare(added.getFirst(), chunks.get(chunk + 1).segment(0)) < 0);
    }

    /** Makes chunks of equal size, so that insertions into a full chunk do not each leave a tiny one. */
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
     * The order of all lists: by start offset; then the segment that finished last comes first, because it answers
     * lookups; then by id.
     */
    private static int compare(SegmentRecord segment, SegmentRecord other) {
        if (segment.startOffset() != other.startOffset()) {
            return Long.compare(segment.startOffset(), other.startOffset());
        }
        int byFinish = Long.compare(other.finishedVersion(), segment.finishedVersion());
        return byFinish != 0 ? byFinish : SegmentIdOrder.compare(segment.segmentId(), other.segmentId());
    }
}
