package dev.shelfmark.tool.report;

import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import java.util.ArrayList;
import java.util.List;

/**
 * A map of a partition along its offsets, with a fixed number of stretches of equal width. Segments are added by start
 * offset. When one ends beyond the last stretch, neighbours are merged and the width doubles, so the memory needed does
 * not depend on the number of segments.
 */
final class CoverageMap {

    static final int READABLE = 1;
    static final int COPYING = 2;
    static final int DELETING = 4;
    static final int GAP = 8;

    private static final int STRETCHES = 192;

    private final int[] marks = new int[STRETCHES];
    private final int[] epochs = new int[STRETCHES];
    private long origin = -1;
    private long width = 1;
    private long readableTo = -1;
    private long end = -1;

    void add(SegmentRecord segment) {
        if (origin < 0) {
            origin = segment.startOffset();
        }
        end = Math.max(end, segment.endOffset());
        LeaderEpochs held = segment.leaderEpochs();
        if (segment.state() != SegmentState.COPY_SEGMENT_FINISHED) {
            int mark = segment.state() == SegmentState.COPY_SEGMENT_STARTED ? COPYING : DELETING;
            mark(segment.startOffset(), segment.endOffset(), mark, held.lastEpoch());
            return;
        }
        if (readableTo >= 0 && segment.startOffset() > readableTo + 1) {
            mark(readableTo + 1, segment.startOffset() - 1, GAP, 0);
        }
        readableTo = Math.max(readableTo, segment.endOffset());
        segment.epochRanges().forEach(range -> mark(range.start(), range.end(), READABLE, range.epoch()));
    }

    private void mark(long from, long to, int mark, int epoch) {
        while ((to - origin) / width >= STRETCHES) {
            fold();
        }
        for (int i = (int) ((from - origin) / width); i <= (int) ((to - origin) / width); i++) {
            marks[i] |= mark;
            epochs[i] = Math.max(epochs[i], epoch);
        }
    }

    private void fold() {
        for (int i = 0; i < STRETCHES; i++) {
            boolean there = 2 * i + 1 < STRETCHES;
            marks[i] = there ? marks[2 * i] | marks[2 * i + 1] : 0;
            epochs[i] = there ? Math.max(epochs[2 * i], epochs[2 * i + 1]) : 0;
        }
        width *= 2;
    }

    /** The number of offsets per stretch. */
    long width() {
        return width;
    }

    /** The map from the lowest to the highest offset, as runs of equal stretches: their number, marks and epoch. */
    List<List<Integer>> runs() {
        List<List<Integer>> runs = new ArrayList<>();
        int used = origin < 0 ? 0 : (int) ((end - origin) / width) + 1;
        for (int i = 0; i < used; ) {
            int from = i;
            while (i < used && marks[i] == marks[from] && epochs[i] == epochs[from]) {
                i++;
            }
            runs.add(List.of(i - from, marks[from], epochs[from]));
        }
        return runs;
    }
}
