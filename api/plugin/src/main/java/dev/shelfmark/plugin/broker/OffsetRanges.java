package dev.shelfmark.plugin.broker;

import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/** A set of offsets, kept as ranges that exclude their end. Ranges that touch are merged. Not thread-safe. */
final class OffsetRanges {

    private final NavigableMap<Long, Long> endByStart = new TreeMap<>();

    void add(long start, long end) {
        Map.Entry<Long, Long> before = endByStart.floorEntry(start);
        long mergedStart = before != null && before.getValue() >= start ? before.getKey() : start;
        long mergedEnd = firstMissingFrom(end);
        endByStart.subMap(mergedStart, true, mergedEnd, false).clear();
        endByStart.put(mergedStart, mergedEnd);
    }

    /** Returns the lowest offset at or above the given one that is not in the set. */
    long firstMissingFrom(long offset) {
        Map.Entry<Long, Long> range = endByStart.floorEntry(offset);
        return range == null ? offset : Math.max(offset, range.getValue());
    }

    /** Returns the highest offset, or -1 if the set is empty. */
    long highest() {
        return endByStart.isEmpty() ? -1 : endByStart.lastEntry().getValue() - 1;
    }
}
