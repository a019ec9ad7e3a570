package dev.shelfmark.catalogue.rules;

import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import java.util.NavigableMap;
import java.util.TreeMap;

/** Collects the highest offsets that one commit raises or withdraws. Not thread-safe. */
final class RaisedOffsets {

    private final PartitionSummary base;
    private final NavigableMap<Integer, Long> raised = new TreeMap<>();

    /** Starts from a summary, which must include the highest offsets of all epochs. */
    RaisedOffsets(PartitionSummary base) {
        this.base = base;
    }

    /**
     * Raises each epoch's highest offset to the end of that epoch in a finished segment, unless it is already higher.
     */
    void raiseTo(SegmentRecord finished) {
        LeaderEpochs epochs = finished.leaderEpochs();
        for (int i = 0; i < epochs.size(); i++) {
            raise(epochs.epoch(i), epochs.endOffset(i, finished.endOffset()));
        }
    }

    /** Raises an epoch's highest offset. Returns false if it is already at least that high. */
    boolean raise(int epoch, long offset) {
        Long highest = raised.getOrDefault(epoch, base.storedOffsets().get(epoch));
        boolean isHigher = highest == null || offset > highest;
        if (isHigher) {
            raised.put(epoch, offset);
        }
        return isHigher;
    }

    /** Withdraws the highest offset of every epoch. A segment that finishes later raises its epochs' offsets again. */
    void withdrawAll() {
        raised.putAll(base.highestOffsets());
        raised.replaceAll((epoch, offset) -> PartitionSummary.WITHDRAWN);
    }

    /** Returns only the offsets that were raised or withdrawn. */
    NavigableMap<Integer, Long> byEpoch() {
        return raised;
    }
}
