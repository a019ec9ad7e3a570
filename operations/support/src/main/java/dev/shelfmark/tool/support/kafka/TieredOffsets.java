package dev.shelfmark.tool.support.kafka;

/**
 * What the leader of a tiered partition expects the remote storage to hold. Fetch this before reading the catalogue, or
 * an upload in between would look like a gap.
 *
 * @param localStart the first offset on the leader's disk. Earlier records exist only in the remote storage
 * @param latestTiered the last offset that the leader considers uploaded, or -1 if it knows none. The leader never
 *     uploads records up to this offset again, and local retention may delete them
 */
public record TieredOffsets(long localStart, long latestTiered) {
    /** Returns the exclusive end of the offsets that finished segments must cover. */
    public long end() {
        return Math.max(localStart, latestTiered + 1);
    }
}
