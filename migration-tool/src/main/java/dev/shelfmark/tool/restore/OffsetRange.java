package dev.shelfmark.tool.restore;

/**
 * Consecutive offsets of a partition.
 *
 * @param end exclusive
 */
record OffsetRange(long start, long end) {
    long size() {
        return end - start;
    }

    /** Names the first and the last offset. */
    @Override
    public String toString() {
        return start + " to " + (end - 1);
    }
}
