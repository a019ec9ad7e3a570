package dev.shelfmark.catalogue;

import dev.shelfmark.catalogue.rules.PartitionUpdate;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.StoreException;
import java.util.Optional;

/**
 * Protects a broker from a store that has lost commits. The catalogue shows a partition's state to the guard before
 * using that state, whether it comes from the store or from the cache. Implementations are thread-safe.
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

    /** Returns the check for a read that begins after this call. */
    default Check beforeRead(PartitionKey key) {
        return Check.NONE;
    }

    /** Called when a read is refused because the partition has the deletion mark. Never blocks. */
    default void onDeletionMark(PartitionKey key) {}

    /**
     * Tells the catalogue what to prefetch for a follower's poll that is answered from this summary. Returns the offset
     * from which the guard will need the finished segments, or empty if it needs none. This is only an optimisation
     * (see {@link SegmentCatalogue#knownSegments}).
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
