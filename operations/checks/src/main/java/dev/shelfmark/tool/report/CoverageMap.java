package dev.shelfmark.tool.report;

import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * A map of a partition along its offsets, with a fixed, even number of cells of equal width. Segments are added by start
 * offset. When one ends beyond the last cell, neighbours are merged and the width doubles, so the memory needed does
 * not depend on the number of segments.
 */
final class CoverageMap {

    static final int FINISHED = 1;
    static final int COPYING = 2;
    static final int DELETING = 4;
    static final int GAP = 8;

    private final int[] marks;
    private final int[] epochs;
    private long origin = -1;
    private long width = 1;
    private long finishedTo = -1;
    private long end = -1;

    CoverageMap(int cells) {
        this.marks = new int[cells];
        this.epochs = new int[cells];
    }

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
        if (finishedTo >= 0 && segment.startOffset() > finishedTo + 1) {
            mark(finishedTo + 1, segment.startOffset() - 1, GAP, 0);
        }
        finishedTo = Math.max(finishedTo, segment.endOffset());
        segment.epochRanges().forEach(range -> mark(range.start(), range.end(), FINISHED, range.epoch()));
    }

    private void mark(long from, long to, int mark, int epoch) {
        while ((to - origin) / width >= marks.length) {
            mergeNeighbours();
        }
        for (int i = (int) ((from - origin) / width); i <= (int) ((to - origin) / width); i++) {
            marks[i] |= mark;
            epochs[i] = Math.max(epochs[i], epoch);
        }
    }

    private void mergeNeighbours() {
        int half = marks.length / 2;
        for (int i = 0; i < half; i++) {
            marks[i] = marks[2 * i] | marks[2 * i + 1];
            epochs[i] = Math.max(epochs[2 * i], epochs[2 * i + 1]);
        }
        Arrays.fill(marks, half, marks.length, 0);
        Arrays.fill(epochs, half, epochs.length, 0);
        width *= 2;
    }

    /** The lowest offset, or -1 without segments. */
    long start() {
        return origin;
    }

    /** The highest offset, or -1 without segments. */
    long end() {
        return end;
    }

    /** The number of offsets per cell. */
    long width() {
        return width;
    }

    /** The map from the lowest to the highest offset, as runs of equal cells: their number, marks and epoch. */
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
