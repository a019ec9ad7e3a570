package dev.shelfmark.tool.support.cluster;

import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.CommitResult;
import dev.shelfmark.store.Generations;
import dev.shelfmark.store.PartitionCommit;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StoreException;
import java.time.Instant;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Withdraws the highest offsets that remain in a partition's summary after its tiering was turned off and its segments
 * were deleted. If tiering were turned on again, the leader would consider these offsets tiered, and never upload the
 * records that it still has on disk. The plugin withdraws them automatically, but Kafka's own manager does not.
 */
public final class StaleOffsets {

    /** A withdrawal does not reach the highest tiered offset that running brokers have in memory. */
    public static final String KEEP_LOCAL_RECORDS = "Before you turn tiering on again, set local.retention.ms and"
            + " local.retention.bytes to -2 until the uploads have caught up and 'shelfmark check' has no findings, or"
            + " brokers may delete records that they have yet to upload";

    private StaleOffsets() {}

    /** Returns the warning for a topic that still has rows although its tiering is off. */
    public static String leaveTieringOff(String topic) {
        return "leave tiering off for " + topic + " until its old segments are given up, or the records on disk would"
                + " be lost. First " + ClusterIdentity.CHECK_FIRST + ". Then run 'shelfmark repair --yes --topic "
                + topic + " --retire " + topic + " --age 0s', with --trust-bucket if the objects are gone";
    }

    /** Whether a partition has stale offsets, provided that its topic's tiering is off. */
    public static boolean existIn(PartitionSummary summary) {
        return summary.liveSegments() == 0 && !summary.highestOffsets().isEmpty();
    }

    /**
     * Withdraws a partition's stale offsets, if it has any. This can be interrupted and repeated at any point.
     *
     * <p>If a withdrawal does not fit into one transaction, the store ignores it rather than rejecting the commit. We
     * therefore read back the result, and try again with half as many epochs if necessary. The newest epoch goes last,
     * because {@code check} reports the partition for as long as that epoch has an offset.
     *
     * @param offAt a time at which the brokers reported that the topic's tiering was off
     * @param beforeCommit called before each commit, and may throw to stop
     * @throws StoreException.Unavailable if the store is unavailable, or somebody else is writing to the partition
     */
    public static void withdraw(CatalogueStore store, PartitionKey key, Instant offAt, Runnable beforeCommit) {
        PartitionSummary summary = read(store, key);
        int epochs = summary.highestOffsets().size();
        while (existIn(summary)) {
            if (epochs == 0) {
                throw new StoreException.Unsupported("the store does not withdraw the highest offsets of " + key, null);
            }
            beforeCommit.run();
            int before = summary.highestOffsets().size();
            commit(store, key, withdrawal(summary, epochs, offAt));
            summary = read(store, key);
            if (summary.highestOffsets().size() >= before) {
                epochs /= 2;
            }
        }
    }

    private static PartitionSummary read(CatalogueStore store, PartitionKey key) {
        return store.read(key, new Selection.SummaryOnly(), none -> {});
    }

    /** Begins a new generation, which tells brokers to forget the offsets that they have seen. */
    private static PartitionCommit withdrawal(PartitionSummary summary, int epochs, Instant offAt) {
        NavigableMap<Integer, Long> withdrawn = new TreeMap<>();
        summary.highestOffsets().keySet().stream()
                .limit(epochs)
                .forEach(epoch -> withdrawn.put(epoch, PartitionSummary.WITHDRAWN));
        PartitionSummary next = summary.with(Generations.begin(summary.version(), offAt), withdrawn);
        return new PartitionCommit(summary.lastCommit(), next, List.of(), List.of());
    }

    private static void commit(CatalogueStore store, PartitionKey key, PartitionCommit commit) {
        if (store.commit(key, commit.stamped(ThreadLocalRandom.current())) instanceof CommitResult.VersionConflict) {
            throw new StoreException.Unavailable(
                    "partition " + key + " keeps changing; run the same command again", null);
        }
    }
}
