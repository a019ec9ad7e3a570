package dev.shelfmark.store.cluster;

import java.util.List;

/**
 * The list of quarantined partitions that a broker publishes.
 *
 * @param partitions at most {@link #MAX_NAMED} entries
 * @param omitted how many more partitions did not fit. The broker adds them as earlier quarantines end
 * @param acknowledgedLock the {@link RepairLock#revision} that the broker has seen and obeys
 */
public record QuarantineNotice(List<QuarantinedPartition> partitions, int omitted, long acknowledgedLock) {

    /**
     * The maximum number of partitions in a notice. Every poll reads the notices of all brokers, so they must be short.
     */
    public static final int MAX_NAMED = 1_000;

    /** The notice of a broker that refuses no partitions. */
    public static final QuarantineNotice NONE = new QuarantineNotice(List.of(), 0, 0);

    public QuarantineNotice {
        partitions = List.copyOf(partitions);
    }

    /** Returns a notice with as many of these partitions as fit, starting with the first. */
    public static QuarantineNotice of(List<QuarantinedPartition> all, long acknowledgedLock) {
        int named = Math.min(all.size(), MAX_NAMED);
        return new QuarantineNotice(all.subList(0, named), all.size() - named, acknowledgedLock);
    }
}
