package dev.shelfmark.tool.mend.rebuild.plan;

import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.tool.bucket.SegmentDescription;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Compares a row of the catalogue with the description from the segment's objects. */
final class RowComparison {

    private RowComparison() {}

    /** Describes the differences; empty if there are none. Ignores values that may be missing for harmless reasons. */
    static String differences(SegmentRecord row, SegmentDescription objects) {
        List<String> differences = new ArrayList<>();
        compare(differences, "start offset", row.startOffset(), objects.startOffset());
        compare(differences, "end offset", row.endOffset(), objects.endOffset());
        compare(differences, "leader epochs", row.leaderEpochs(), objects.leaderEpochs());
        compare(differences, "size", row.sizeInBytes(), objects.sizeInBytes());
        // If no record has a timestamp, brokers use the file's modification time, which the objects do not keep.
        if (objects.maxTimestampMs() >= 0) {
            compare(differences, "greatest timestamp", row.maxTimestampMs(), objects.maxTimestampMs());
        }
        // Older brokers do not report that a segment has no transaction index.
        if (row.txnIndexEmpty() && !objects.txnIndexEmpty()) {
            compare(differences, "transaction index", "none", "one");
        }
        if (row.state() == SegmentState.COPY_SEGMENT_FINISHED && objects.customMetadata() != null) {
            compare(differences, "custom metadata", row.customMetadata(), objects.customMetadata());
        }
        return String.join("; ", differences);
    }

    private static void compare(List<String> differences, String what, @Nullable Object row, Object objects) {
        if (!objects.equals(row)) {
            differences.add(what + " " + row + " in the catalogue, " + objects + " in the storage");
        }
    }
}
