package dev.shelfmark.store.cluster;

import dev.shelfmark.store.Generations;

/**
 * The reason why brokers refuse all calls for a partition. Except for {@link Cause#DAMAGED}, a quarantine ends when the
 * partition's version reaches a new {@linkplain Generations generation}. A repair begins that generation once it has
 * proved that the partition is complete.
 *
 * @param cause why the partition is refused
 * @param requiredVersion the version that ends the quarantine; 0 for {@link Cause#DAMAGED}
 */
public record Quarantine(Cause cause, long requiredVersion) {

    /** The partition's rows cannot be read, or their number differs from the count in its summary. */
    public static final Quarantine DAMAGED = new Quarantine(Cause.DAMAGED, 0);

    /** Why a partition is refused. The names are stored, so they must not change. */
    public enum Cause {
        /**
         * The database has lost uploads that the leader relies on, and the leader cannot replay them.
         */
        LOST_COMMITS,

        /** {@code shelfmark repair} is changing the partition, or has not finished. */
        UNDER_REPAIR,

        /**
         * The leader cannot load the partition. Every broker detects this by itself, and the quarantine ends once the
         * damage is repaired.
         */
        DAMAGED
    }

    /**
     * Creates the quarantine of a partition whose commits the database has lost. It ends when a repair brings the
     * partition to the given version or a later one.
     */
    public static Quarantine lostCommits(long requiredVersion) {
        return new Quarantine(Cause.LOST_COMMITS, requiredVersion);
    }

    /** Creates the quarantine of a partition whose repair will end at the given version or a later one. */
    public static Quarantine underRepair(long requiredVersion) {
        return new Quarantine(Cause.UNDER_REPAIR, requiredVersion);
    }

    /** Whether the quarantine is over for a partition at this version. Never true for {@link #DAMAGED}. */
    public boolean endsAt(long version) {
        return cause != Cause.DAMAGED && version >= requiredVersion;
    }

    /** Returns a human-readable description of the cause, as a sentence without a full stop. */
    public String describe() {
        return switch (cause) {
            case LOST_COMMITS -> "the catalogue lacks uploads that the partition's leader relies on, and cannot replay";
            case UNDER_REPAIR -> "its repair has not finished";
            case DAMAGED -> "its rows are incomplete or cannot be read";
        };
    }
}
