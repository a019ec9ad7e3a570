package dev.shelfmark.tool.storage.reader;

import java.util.Optional;

/**
 * A range of offsets in a partition.
 *
 * @param end exclusive
 */
public record OffsetRange(long start, long end) {
    /** Returns the number of offsets. */
    public long size() {
        return end - start;
    }

    public boolean contains(long offset) {
        return start <= offset && offset < end;
    }

    /** Returns the offsets that both ranges have, if there are any. */
    public Optional<OffsetRange> intersection(OffsetRange other) {
        OffsetRange common = new OffsetRange(Math.max(start, other.start), Math.min(end, other.end));
        return common.start < common.end ? Optional.of(common) : Optional.empty();
    }

    /** Formats the range with its last offset included, such as "0 to 9". */
    @Override
    public String toString() {
        return start + " to " + (end - 1);
    }
}
