package dev.shelfmark.tool.support.kafka;

/**
 * What the leader of a tiered partition expects the remote storage to hold. Ask for it before the catalogue is read.
 *
 * @param localStart the first offset on its disk. What lies before is in the remote storage only
 * @param latestTiered the last offset that it counts as uploaded, or -1 if it knows none. The leader never uploads
 *     records up to this offset again, and local retention may delete them
 */
public record TieredOffsets(long localStart, long latestTiered) {
    /** The answer of a leader that could not be asked. */
    public static final TieredOffsets UNKNOWN = new TieredOffsets(-1, -1);

    /** Returns the offset after the last one that a finished segment must hold. */
    public long end() {
        return Math.max(localStart, latestTiered + 1);
    }
}
