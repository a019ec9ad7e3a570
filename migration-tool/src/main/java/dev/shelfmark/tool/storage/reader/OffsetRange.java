package dev.shelfmark.tool.storage.reader;

import java.util.Optional;

/**
 * Consecutive offsets of a partition.
 *
 * @param end exclusive
 */
public record OffsetRange(long start, long end) {
    /** Returns the number of offsets. */
    public long size() {
        return end - start;
    }

    /** Returns whether the offset is one of these. */
    public boolean contains(long offset) {
        return start <= offset && offset < end;
    }

    /** Returns the offsets that both ranges have, if there are any. */
    public Optional<OffsetRange> intersection(OffsetRange other) {
        OffsetRange common = new OffsetRange(Math.max(start, other.start), Math.min(end, other.end));
        return common.start < common.end ? Optional.of(common) : Optional.empty();
    }

    /** Names the first and the last offset. */
    @Override
    public String toString() {
        return start + " to " + (end - 1);
    }
}
