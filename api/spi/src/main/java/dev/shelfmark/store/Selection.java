package dev.shelfmark.store;

import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Which segments of a partition to read. For "live", see {@link SegmentState#live()}. */
public sealed interface Selection {

    /** A selection that can also be used with {@link CatalogueStore#readSet}. */
    sealed interface InSet extends Selection {}

    /**
     * No segments, only the summary. A store may return the summary before all segments of the last commit have become
     * readable. To prepare a commit, you must therefore use {@link ById} instead, with an empty set of ids if
     * necessary.
     */
    record SummaryOnly() implements InSet {}

    /** All live segments, in any order. */
    record All() implements InSet {}

    /**
     * All segments that changed after a version, including deleted ones that are not purged yet. The returned summary
     * may have only those highest offsets that were raised after that version.
     *
     * @param version the version that the reader already knows
     */
    record ChangedSince(long version) implements Selection {}

    /**
     * The segments with these ids, in any state. Ids without a record are left out.
     *
     * @param segmentIds at most {@link CatalogueStore#maxSegmentsPerCommit()} ids
     */
    record ById(Set<UUID> segmentIds) implements Selection {
        public ById {
            segmentIds = Set.copyOf(segmentIds);
        }
    }

    /**
     * The live segments whose offset range holds an offset, in any order. The cost must not depend on the size of the
     * partition.
     *
     * @param offset the offset
     * @param finishedOnly whether to read only those that are COPY_SEGMENT_FINISHED. The cost must then not depend on
     *     the unfinished segments, because a broker whose upload keeps failing leaves another record for the same
     *     offsets every 30 seconds
     */
    record Holding(long offset, boolean finishedOnly) implements Selection {
        /** Selects segments in any live state. */
        public Holding(long offset) {
            this(offset, false);
        }
    }

    /**
     * The COPY_SEGMENT_FINISHED segments that hold any offset of a range, in any order. The cost must depend only on
     * how many segments match.
     *
     * @param firstOffset the first offset of the range
     * @param lastOffset its last offset, inclusive; not below {@code firstOffset}
     */
    record Overlapping(long firstOffset, long lastOffset) implements InSet {

        /** Whether a segment is selected. */
        public boolean selects(SegmentRecord segment) {
            return segment.finished() && segment.startOffset() <= lastOffset && segment.endOffset() >= firstOffset;
        }
    }

    /**
     * The first COPY_SEGMENT_FINISHED segments that end at or after an offset and may have a transaction index
     * ({@code txnIndexEmpty} is false). They are ordered by start offset, then by id as {@link SegmentIdOrder} compares
     * them. The cost must depend neither on the size of the partition nor on its unfinished segments.
     *
     * @param offset the lowest end offset to select
     * @param limit the maximum number of segments, at least 1
     * @param after where the previous page ended, or null for the first page
     */
    record WithTxnIndex(long offset, int limit, @Nullable Position after) implements Selection {}

    /**
     * A position in the order of {@link WithTxnIndex}.
     *
     * @param startOffset the segment's start offset
     * @param segmentId the segment's id
     */
    record Position(long startOffset, UUID segmentId) implements Comparable<Position> {

        @Override
        public int compareTo(Position other) {
            int byOffset = Long.compare(startOffset, other.startOffset);
            return byOffset != 0 ? byOffset : SegmentIdOrder.compare(segmentId, other.segmentId);
        }
    }
}
