package dev.shelfmark.catalogue;

import dev.shelfmark.catalogue.rules.PartitionUpdate;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.StoreException;
import java.util.Optional;

/**
 * Lets a broker stop the catalogue from answering with data that the broker knows to be incomplete. For example, the broker
 * has acknowledged uploads up to offset 199, but after a failover the database ends at offset 99. A lookup of offset 150
 * must then fail, because Kafka would take an empty answer to mean that the records are gone.
 *
 * <p>The guard learns what the broker has acknowledged in {@link #beforeAcknowledging}. For each read, whether from the
 * store or from the cache, the catalogue first calls {@link #beforeRead}, and then passes the summary that it has found to
 * the returned {@link Check}. Implementations are thread-safe.
 */
public interface PartitionGuard {

    /** A guard that trusts the store, for callers other than brokers. */
    PartitionGuard NONE = new PartitionGuard() {};

    /** Decides whether the state found by one read may be used. */
    interface Check {

        /** A check that accepts every state. */
        Check NONE = new Check() {};

        /**
         * Called before an answer that is safe even if rows are missing: a lookup that found a segment, or a
         * follower's highest offset.
         *
         * @throws StoreException if the partition must not be used at all, because it is locked for a repair
         */
        default void requireUnlocked(PartitionSummary summary) {}

        /**
         * Called before every other answer, and before a commit.
         *
         * @throws StoreException if the partition must not be used, or lacks rows that the broker relies on
         */
        default void requireComplete(PartitionSummary summary) {}
    }

    /**
     * Returns the check for a read that is about to begin. The check expects only what has been acknowledged so far,
     * because the read may rightly miss a later commit.
     */
    default Check beforeRead(PartitionKey key) {
        return Check.NONE;
    }

    /** Called when a read is refused because the partition has the deletion mark. Never blocks. */
    default void onDeletionMark(PartitionKey key) {}

    /**
     * When a follower asks for its highest tiered offset, the guard may need the leader's new segments for the broker's
     * journal. Returns the offset from which the catalogue should prefetch them, or empty if none are needed. This is only
     * an optimisation (see {@link SegmentCatalogue#knownSegments}).
     */
    default Optional<Long> firstOffsetNeededAfterPoll(PartitionKey key, PartitionSummary summary) {
        return Optional.empty();
    }

    /**
     * Called before an update is acknowledged, once the store has committed any changes that it makes. May be called
     * again for the same update.
     *
     * @throws StoreException if the update must not be acknowledged yet
     */
    default void beforeAcknowledging(PartitionKey key, PartitionUpdate update) {}
}
