package dev.shelfmark.catalogue;

import dev.shelfmark.catalogue.rules.PartitionUpdate;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.StoreException;
import java.util.Optional;

/**
 * Protects a broker from a store that has lost commits. The catalogue passes every state of a partition to the guard before using it, whether the state comes from the store or from the cache. Implementations are thread-safe.
 */
public interface PartitionGuard {

    /** Trusts the store. For a catalogue that no broker's disk depends on. */
    PartitionGuard NONE = new PartitionGuard() {};

    /** Judges the state of a partition that one read has found. */
    interface Check {

        /** Passes every state. */
        Check NONE = new Check() {};

        /**
         * Called before an answer that a missing row cannot make wrong: a segment that was found, or a follower's poll.
         *
         * @throws StoreException if the partition must not be used at all
         */
        default void requireUnlocked(PartitionSummary summary) {}

        /**
         * Called before every other answer, and before a commit.
         *
         * @throws StoreException also if the partition lacks rows that the broker relies on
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
     * Returns the offset from which the guard will need a partition's finished segments if a follower's poll is answered
     * from this summary; empty if it will need none. This only saves a read: see {@link SegmentCatalogue#knownSegments}.
     */
    default Optional<Long> firstOffsetNeededAfterPoll(PartitionKey key, PartitionSummary summary) {
        return Optional.empty();
    }

    /**
     * Called after the store has committed an update, and before the update is acknowledged. May be called again for the same update.
     *
     * @throws StoreException if the update must not be acknowledged yet
     */
    default void beforeAcknowledging(PartitionKey key, PartitionUpdate update) {}
}
