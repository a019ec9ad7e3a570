package dev.shelfmark.tool.repair;

import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.SegmentRecord;
import java.util.ArrayList;
import java.util.List;

/** The offsets that a segment has of one leader epoch; never empty. The end is inclusive. */
record EpochRange(int epoch, long start, long end) {

    /** Returns the ranges of a segment, without empty epochs. */
    static List<EpochRange> of(SegmentRecord segment) {
        LeaderEpochs epochs = segment.leaderEpochs();
        List<EpochRange> ranges = new ArrayList<>(epochs.size());
        for (int i = 0; i < epochs.size(); i++) {
            long end = epochs.endOffset(i, segment.endOffset());
            if (end >= epochs.startOffset(i)) {
                ranges.add(new EpochRange(epochs.epoch(i), epochs.startOffset(i), end));
            }
        }
        return ranges;
    }
}
