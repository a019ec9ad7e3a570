package dev.shelfmark.tool.storage.reader;

/**
 * Selects which records of a partition to read. Timestamps are resolved to offsets, as when a consumer seeks by time.
 *
 * @param sinceMs begin at the first record whose timestamp is at least this value
 * @param untilMs stop before the first record from there on whose timestamp is at least this value
 */
public record RecordSelection(OffsetRange offsets, long sinceMs, long untilMs, Isolation isolation) {

    /** How transactional records are treated. */
    public enum Isolation {
        /** All records are read. */
        UNCOMMITTED,
        /** An open transaction counts as aborted, and the records after it are read. */
        ALL_COMMITTED,
        /**
         * The same, but the outcomes come from the markers, since an index may lack an abort. Segments with transactions
         * are then read twice.
         */
        COMMITTED_BY_MARKERS
    }

    /** Selects the committed records of a range, for a caller that cannot take a record back. */
    public static RecordSelection committed(OffsetRange offsets) {
        return new RecordSelection(offsets, Long.MIN_VALUE, Long.MAX_VALUE, Isolation.COMMITTED_BY_MARKERS);
    }
}
