package dev.shelfmark.tool.replicas;

import java.util.Locale;

/** What a partition needs next. The cure takes the steps up to {@link #NOTHING}, and leaves the others to the operator. */
enum CureStep {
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
    /** A replica is out of sync or was not examined, or its broker is down. */
    OTHER_REPLICAS,
    /** The controller would refuse the next step or a replica's return, because it names a cordoned broker. */
    UNCORDONING,
    /** Like {@link #SPARE_REPLICA} or {@link #ADDITIONAL_REPLICA}, but no other broker can take a replica now. */
    ANOTHER_BROKER,
    /** No replica is whole, and no other broker could get one. */
    GIVING_UP;

    boolean reassigns() {
        return compareTo(NOTHING) < 0 && this != CATCHING_UP;
    }

    boolean isLeftToOperator() {
        return compareTo(NOTHING) > 0;
    }

    String label() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
