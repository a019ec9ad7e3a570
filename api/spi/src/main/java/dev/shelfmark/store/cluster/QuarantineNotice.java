package dev.shelfmark.store.cluster;

import java.util.List;

/**
 * The partitions that one broker refuses.
 *
 * @param partitions at most {@link #MAX_NAMED} entries
 * @param omitted how many further entries there are. The broker names them as earlier quarantines end
 * @param acknowledgedLock the {@link RepairLock#revision} whose partitions the broker refuses too
 */
public record QuarantineNotice(List<QuarantinedPartition> partitions, int omitted, long acknowledgedLock) {

    /** Every poll reads the notices of all brokers, so they must be short. */
    public static final int MAX_NAMED = 1_000;

    /** The broker refuses no partition. */
    public static final QuarantineNotice NONE = new QuarantineNotice(List.of(), 0, 0);

    public QuarantineNotice {
        partitions = List.copyOf(partitions);
    }

    /** Returns the notice that names the first of these partitions, as far as it has room. */
    public static QuarantineNotice of(List<QuarantinedPartition> all, long acknowledgedLock) {
        int named = Math.min(all.size(), MAX_NAMED);
        return new QuarantineNotice(all.subList(0, named), all.size() - named, acknowledgedLock);
    }
}
