package dev.shelfmark.tool.support.log;

import dev.shelfmark.store.SegmentRecord;

/** Ids that stand in for a broker's id when a change was not made by a broker. */
public final class Actor {

    /** Marks changes made by {@code shelfmark repair}. */
    public static final int REPAIR = -2;

    /**
     * Marks a deletion that a broker began and {@code shelfmark repair} completed. Such a segment is never restored.
     */
    public static final int REPAIR_OF_DELETION = -3;

    /** Marks a row that stands for {@linkplain GivenUpGaps a given-up gap} instead of a segment. */
    public static final int GIVEN_UP_GAP = SegmentRecord.GIVEN_UP_GAP;

    /** Marks such a row once some of its records can be read again, or all have left the log. The row is then purged. */
    public static final int ENDED_GAP = SegmentRecord.ENDED_GAP;

    private Actor() {}

    /** Returns whether a command has retired this row, which unlike a broker's deletion leaves the objects in the bucket. */
    public static boolean hasRetired(SegmentRecord row) {
        return !row.state().live() && isRepair(row.brokerId()) && !isOfGap(row.brokerId());
    }

    /** Returns whether a row's broker id stands for {@code shelfmark repair}. */
    public static boolean isRepair(int id) {
        return id == REPAIR || id == REPAIR_OF_DELETION || isOfGap(id);
    }

    /** Returns whether a row with this broker id stands for a gap, so that it has never had objects. */
    public static boolean isOfGap(int id) {
        return id == GIVEN_UP_GAP || id == ENDED_GAP;
    }
}
