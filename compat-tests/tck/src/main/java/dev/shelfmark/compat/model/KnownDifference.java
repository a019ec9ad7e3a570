package dev.shelfmark.compat.model;

/**
 * The deliberate differences between our answers and those of Kafka's cache. Any other difference fails the model
 * check. {@code docs/reference/differences.md} describes them for operators.
 */
public enum KnownDifference {

    /**
     * Lookup: Kafka finds nothing; we find a finished segment that covers the offset in the epoch.
     *
     * <p>Kafka considers only the segment with the nearest epoch start at or below the offset. If that one ends too
     * early, was replaced by a shorter one, or is being deleted, Kafka misses others that cover the offset. Within an
     * epoch an offset always names the same record, so any finished segment that covers it is correct.
     */
    READ_HOLE,

    /**
     * Lookup: both find a finished segment that covers the offset in the epoch, but ours finished later.
     *
     * <p>Kafka prefers the nearest start. Both have the same records; the newest is the least likely to be deleted.
     */
    LATER_FINISHED,

    /**
     * List of an epoch: we list live segments that Kafka has lost.
     *
     * <p>If a segment finishes with the same epoch start as another and ends below the epoch's highest offset, Kafka
     * overwrites the other. That one then appears in no epoch's list, so retention never deletes it.
     */
    LOST_FROM_EPOCH_LIST,

    /**
     * List of an epoch: Kafka lists a segment that does not have the epoch.
     *
     * <p>The segment was added again with other epochs. Kafka keeps the old epochs too; we use the last report.
     */
    STALE_IN_EPOCH_LIST,

    /**
     * List of an epoch: Kafka throws; we answer.
     *
     * <p>As above, but the segment was then deleted. Kafka finds an id without a segment and fails from then on.
     */
    EPOCH_LIST_FAILS,

    /** Size of an epoch: the sums differ exactly as the lists of the epoch do. */
    SIZE_FOLLOWS_LIST,

    /**
     * Next segment with a transaction index: Kafka finds nothing; we find a finished segment that may have one, with
     * records of the epoch at or after the offset.
     *
     * <p>Kafka stops at the first gap, real or apparent (see {@link #READ_HOLE}). Consumers with {@code read_committed}
     * would receive aborted records beyond that gap.
     */
    TXN_GAP_SKIPPED,

    /**
     * Next segment with a transaction index: ours starts before Kafka's, or starts with it and finished later.
     *
     * <p>Of overlapping segments, Kafka takes the nearest start. The caller continues after the end of the segment that
     * it gets, so only the earliest start ensures that it misses nothing.
     */
    TXN_EARLIER_OVERLAP,

    /**
     * Add of a deleted segment: Kafka recreates it; we refuse it.
     *
     * <p>Each upload has a new id, so such a report can only be late. Recreating the segment would list a missing
     * object permanently. The check hides this add from Kafka's cache, so that the other answers stay comparable.
     */
    RECREATED_AFTER_DELETE
}
