package dev.shelfmark.catalogue;

import dev.shelfmark.catalogue.index.PartitionIndex;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.Selection;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * A partition's summary and its latest finished segments, as they were at one version.
 *
 * @param firstOffset the index has every finished segment that ends at or after this offset
 */
public record KnownSegments(PartitionIndex index, long firstOffset) {

    public PartitionSummary summary() {
        return index.summary();
    }

    /** Whether all finished segments in a range are known. */
    public boolean covers(Selection.Overlapping range) {
        return firstOffset <= range.firstOffset();
    }

    /** Works like a read of the store, for a range that this object {@link #covers}. */
    public PartitionSummary read(Selection.Overlapping range, Consumer<SegmentRecord> segments) {
        index.list(Function.identity()).forEachRemaining(segment -> {
            if (range.selects(segment)) {
                segments.accept(segment);
            }
        });
        return summary();
    }
}
