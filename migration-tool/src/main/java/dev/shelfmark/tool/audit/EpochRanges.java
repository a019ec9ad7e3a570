package dev.shelfmark.tool.audit;

import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.tool.cli.console.Cell;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Formats a segment's leader epochs: {@code 3:1000-1499 4:1500-1999} as text, an array of objects in JSON. */
final class EpochRanges {

    private EpochRanges() {}

    static Cell of(SegmentRecord segment) {
        LeaderEpochs epochs = segment.leaderEpochs();
        List<Cell> ranges = new ArrayList<>();
        for (int i = 0; i < epochs.size(); i++) {
            long start = epochs.startOffset(i);
            long end = epochs.endOffset(i, segment.endOffset());
            Map<String, @Nullable Object> range = new LinkedHashMap<>();
            range.put("epoch", epochs.epoch(i));
            range.put("startOffset", start);
            range.put("endOffset", end < start ? null : end);
            ranges.add(new Cell(range, epochs.epoch(i) + ":" + start + (end < start ? " (empty)" : "-" + end)));
        }
        return Cell.cells(ranges);
    }
}
