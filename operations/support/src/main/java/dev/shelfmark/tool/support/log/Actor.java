package dev.shelfmark.tool.support.log;

/** Ids that stand in for a broker's id when a change was not made by a broker. */
public final class Actor {

    /** Marks changes made by {@code shelfmark repair}. */
    public static final int REPAIR = -2;

    /**
     * Marks a deletion that a broker began and {@code shelfmark repair} completed. Such a segment is never restored.
     */
    public static final int REPAIR_OF_DELETION = -3;

    private Actor() {}

    /** Returns whether a row's broker id stands for {@code shelfmark repair}. */
    public static boolean isRepair(int id) {
        return id == REPAIR || id == REPAIR_OF_DELETION;
    }
}
