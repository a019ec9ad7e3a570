package dev.shelfmark.tool.repair;

import dev.shelfmark.store.SegmentRecord;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * A set of records. A record is known by its leader epoch and offset, because after an unclean election one offset may
 * have had two.
 */
final class RecordCover {

    /** For each epoch, ranges with a gap between each two: the inclusive end by the start. */
    private final Map<Integer, NavigableMap<Long, Long>> byEpoch = new HashMap<>();

    void add(SegmentRecord segment) {
        for (EpochRange range : EpochRange.of(segment)) {
            add(range.epoch(), range.start(), Math.min(range.end(), segment.endOffset()));
        }
    }

    void add(int epoch, long start, long end) {
        if (end < start) {
            return;
        }
        NavigableMap<Long, Long> ranges = ranges(epoch);
        long from = start;
        long to = end;
        Map.Entry<Long, Long> other = ranges.floorEntry(to + 1);
        while (other != null && other.getValue() >= from - 1) {
            from = Math.min(from, other.getKey());
            to = Math.max(to, other.getValue());
            ranges.remove(other.getKey());
            other = ranges.floorEntry(to + 1);
        }
        ranges.put(from, to);
    }

    /** Whether the set has every record of a segment, from the log start offset on. */
    boolean covers(SegmentRecord segment, long logStart) {
        for (EpochRange range : EpochRange.of(segment)) {
            long start = Math.max(logStart, range.start());
            long end = Math.min(range.end(), segment.endOffset());
            Map.Entry<Long, Long> held = ranges(range.epoch()).floorEntry(start);
            if (start <= end && (held == null || held.getValue() < end)) {
                return false;
            }
        }
        return true;
    }

    /** Whether the set has any record of a segment. */
    boolean touches(SegmentRecord segment) {
        return EpochRange.of(segment).stream().anyMatch(range -> {
            Map.Entry<Long, Long> held = ranges(range.epoch()).floorEntry(range.end());
            return held != null && held.getValue() >= range.start();
        });
    }

    private NavigableMap<Long, Long> ranges(int epoch) {
        return byEpoch.computeIfAbsent(epoch, unused -> new TreeMap<>());
    }
}
