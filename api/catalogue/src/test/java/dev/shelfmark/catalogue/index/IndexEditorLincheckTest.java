package dev.shelfmark.catalogue.index;

import dev.shelfmark.catalogue.Segments;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import java.util.Iterator;
import java.util.Map;
import org.jetbrains.lincheck.datastructures.IntGen;
import org.jetbrains.lincheck.datastructures.ModelCheckingOptions;
import org.jetbrains.lincheck.datastructures.Operation;
import org.jetbrains.lincheck.datastructures.Param;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A published index never changes while its editor continues. A reader without a lock sees one state or the next, never a mix. */
@Param(name = "segment", gen = IntGen.class, conf = "1:4")
@Tag("integration")
public class IndexEditorLincheckTest {

    private final IndexEditor editor = new IndexEditor();
    private volatile PartitionIndex published = editor.index(PartitionSummary.NEW);

    private void put(int number, SegmentState state) {
        SegmentRecord started = Segments.segment(number, number * 10L, number * 10L + 9, Map.of(0, number * 10L));
        editor.put(new SegmentRecord(
                started.segmentId(),
                started.startOffset(),
                started.endOffset(),
                started.leaderEpochs(),
                state,
                started.maxTimestampMs(),
                started.sizeInBytes(),
                started.txnIndexEmpty(),
                null,
                1,
                started.eventTimestampMs(),
                number,
                number));
        published = editor.index(PartitionSummary.NEW);
    }

    @Operation(nonParallelGroup = "editor")
    public void add(@Param(name = "segment") int number) {
        put(number, SegmentState.COPY_SEGMENT_FINISHED);
    }

    @Operation(nonParallelGroup = "editor")
    public void remove(@Param(name = "segment") int number) {
        put(number, SegmentState.DELETE_SEGMENT_FINISHED);
    }

    /** Returns the listed segments and their number. */
    @Operation
    public String list() {
        PartitionIndex index = published;
        StringBuilder offsets = new StringBuilder().append(index.size());
        Iterator<Long> all = index.list(SegmentRecord::startOffset);
        while (all.hasNext()) {
            offsets.append(' ').append(all.next());
        }
        return offsets.toString();
    }

    /** Returns the result of a lookup. */
    @Operation
    public boolean holds(@Param(name = "segment") int number) {
        return published.lookup(0, number * 10L, SegmentRecord::startOffset).isPresent();
    }

    @Test
    void aPublishedIndexNeverChanges() {
        new ModelCheckingOptions()
                .iterations(5)
                .invocationsPerIteration(30)
                // Lincheck's time grows with the square of the objects that a scenario creates.
                .actorsBefore(1)
                .actorsAfter(0)
                .threads(2)
                .actorsPerThread(3)
                .check(IndexEditorLincheckTest.class);
    }
}
