package dev.shelfmark.store.cluster;

import java.util.List;

/**
 * The partitions that {@code shelfmark repair} has locked. Brokers refuse them until the repair ends.
 *
 * @param revision rises by one with each change; brokers acknowledge it in their {@link QuarantineNotice}
 * @param partitions at most {@link QuarantineNotice#MAX_NAMED} partitions
 */
public record RepairLock(long revision, List<QuarantinedPartition> partitions) {

    /** The lock of a catalogue in which no partition has ever been locked. */
    public static final RepairLock NONE = new RepairLock(0, List.of());

    public RepairLock {
        partitions = List.copyOf(partitions);
    }
}
