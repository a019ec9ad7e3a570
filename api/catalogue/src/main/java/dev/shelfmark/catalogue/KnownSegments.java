package dev.shelfmark.catalogue;

import dev.shelfmark.catalogue.index.PartitionIndex;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.Selection;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * A partition's summary and its latest finished segments, all of one version.
 *
 * @param firstOffset the index has every finished segment that ends at or after this offset
 */
public record KnownSegments(PartitionIndex index, long firstOffset) {

    /** Returns the summary of that version. */
    public PartitionSummary summary() {
        return index.summary();
    }

    /** Whether all segments of a range are known. */
    public boolean covers(Selection.Overlapping range) {
        return firstOffset <= range.firstOffset();
    }

    /** Passes on the segments of a range that it {@link #covers}, and returns the summary, as a read of the store does. */
    public PartitionSummary read(Selection.Overlapping range, Consumer<SegmentRecord> segments) {
        index.list(Function.identity()).forEachRemaining(segment -> {
            if (range.selects(segment)) {
                segments.accept(segment);
            }
        });
        return summary();
    }
}
