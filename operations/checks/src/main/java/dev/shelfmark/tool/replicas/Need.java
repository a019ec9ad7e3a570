package dev.shelfmark.tool.replicas;

import java.util.Locale;

/** What a partition needs next. The cure can meet the needs up to {@link #NOTHING}, and the others are left to the operator. */
enum Need {
    /** A late replica leads or is the preferred leader, and a whole one is in sync. */
    ELECTION,
    /** Without the late replica, fewer than {@code min.insync.replicas} would remain. */
    SPARE_REPLICA,
    /** No replica is whole, but a late leader can sometimes start one that is. */
    ADDITIONAL_REPLICA,
    REMOVAL,
    /** The cure has removed a replica, and has yet to add it back. */
    ADDING_BACK,
    /** A reassignment of the cure has not finished. */
    CATCHING_UP,
    ORIGINAL_ORDER,
    NOTHING,
    /** Somebody else's reassignment adds or keeps a late replica, and may remove the whole ones when it finishes. */
    CANCELLATION,
    /** Somebody else's reassignment has not finished. */
    END_OF_REASSIGNMENT,
    /** A replica is out of sync or was not examined, or a removed replica's broker is down. */
    OTHER_REPLICAS,
    /** Like {@link #SPARE_REPLICA}, but every running broker already holds the partition. */
    ANOTHER_BROKER,
    /** No replica is whole, and no other broker could get one. */
    GIVING_UP;

    boolean isLeftToOperator() {
        return compareTo(NOTHING) > 0;
    }

    String label() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
