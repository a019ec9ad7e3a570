package dev.shelfmark.tool.storage.reader;

/**
 * Which records of a partition to read. Times stand for offsets, as they do when a consumer seeks.
 *
 * @param sinceMs begin at the first record whose timestamp is at least this
 * @param untilMs end before the first record from there on whose timestamp is at least this
 */
public record RecordSelection(OffsetRange offsets, long sinceMs, long untilMs, Isolation isolation) {

    /** What becomes of the records of transactions. */
    public enum Isolation {
        /** All records are read. */
        UNCOMMITTED,
        /** As for a {@code read_committed} consumer: reading stops at the first open transaction. */
        COMMITTED_UNTIL_OPEN,
        /** An open transaction counts as aborted, and the records after it are read. */
        ALL_COMMITTED
    }

    /** Selects all committed records of a range. */
    public static RecordSelection committed(OffsetRange offsets) {
        return new RecordSelection(offsets, Long.MIN_VALUE, Long.MAX_VALUE, Isolation.ALL_COMMITTED);
    }
}
