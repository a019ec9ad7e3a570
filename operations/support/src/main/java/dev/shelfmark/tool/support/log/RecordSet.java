package dev.shelfmark.tool.support.log;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentRecord.EpochRange;
import java.util.HashMap;
import java.util.Map;

/**
 * A set of records. A record is identified by its leader epoch and offset, because after an unclean election two
 * different records may have had the same offset.
 */
public final class RecordSet {

    private final Map<Integer, RangeSet<Long>> byEpoch = new HashMap<>();

    public void add(SegmentRecord segment) {
        segment.epochRanges().forEach(range -> held(range).add(offsets(range)));
    }

    /** Whether the set has every record of a segment, from the log start offset on. */
    public boolean covers(SegmentRecord segment, long logStart) {
        return segment.epochRanges().stream()
                .filter(range -> range.endExclusive() > logStart)
                .allMatch(range -> held(range)
                        .encloses(Range.closedOpen(Math.max(logStart, range.start()), range.endExclusive())));
    }

    /** Whether the set has any record of a segment. */
    public boolean intersects(SegmentRecord segment) {
        return segment.epochRanges().stream().anyMatch(range -> held(range).intersects(offsets(range)));
    }

    /** Returns the offsets of those of a segment's records that the set lacks. */
    RangeSet<Long> lacking(SegmentRecord segment) {
        RangeSet<Long> lacking = TreeRangeSet.create();
        segment.epochRanges()
                .forEach(range -> lacking.addAll(held(range).complement().subRangeSet(offsets(range))));
        return lacking;
    }

    private RangeSet<Long> held(EpochRange range) {
        return byEpoch.computeIfAbsent(range.epoch(), unused -> TreeRangeSet.create());
    }

    private static Range<Long> offsets(EpochRange range) {
        return Range.closedOpen(range.start(), range.endExclusive());
    }
}
