package dev.shelfmark.audit;

import java.util.List;

/**
 * {@link Catalogue#changesAfter} cannot give every change of some partitions exactly once. Either entries have expired or
 * were never recorded, as between a rollback and the next migration, or the database has gone back in time, and has lost
 * changes that you already have. The message says which of these happened. Asking again with the same position does
 * not help.
 */
public final class HistoryGapException extends AuditException {
    private static final long serialVersionUID = 1;

    private final transient List<Partition> partitions;
    private final String position;

    /** Creates an exception of the kind {@link Kind#HISTORY_GAP}. */
    public HistoryGapException(String message, List<Partition> partitions, String position) {
        super(Kind.HISTORY_GAP, message, null);
        this.partitions = List.copyOf(partitions);
        this.position = position;
    }

    /**
     * Returns the partitions that have a gap. If your program keeps their current state, read that state again with
     * {@link Catalogue#segments}.
     */
    public List<Partition> partitions() {
        return partitions;
    }

    /**
     * Returns a position that accepts these gaps. From there you get what is left of the changes that you have not seen in
     * these partitions, and every change in the other partitions. After the database has gone back, a new change can have
     * the same {@linkplain Change#version version} as one that was lost.
     */
    public String position() {
        return position;
    }
}
