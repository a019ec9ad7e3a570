package dev.shelfmark.store.cluster;

import java.util.List;

/**
 * The partitions that {@code shelfmark repair} keeps brokers away from while it changes them.
 *
 * @param revision rises by one with each change; brokers acknowledge it in their {@link QuarantineNotice}
 * @param partitions at most {@link QuarantineNotice#MAX_NAMED} partitions
 */
public record RepairLock(long revision, List<QuarantinedPartition> partitions) {

    /** No partition has ever been fenced. */
    public static final RepairLock NONE = new RepairLock(0, List.of());

    public RepairLock {
        partitions = List.copyOf(partitions);
    }
}
