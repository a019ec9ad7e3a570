package dev.shelfmark.plugin.failover;

import dev.shelfmark.catalogue.PartitionGuard;
import dev.shelfmark.catalogue.rules.PartitionUpdate;
import dev.shelfmark.store.Generations;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.StoreException;
import java.util.Optional;

/**
 * Compares a partition's state with its {@link Watermark} before that state is used. If the database has lost commits
 * of the partition, the guard refuses every answer that a missing row could make wrong.
 *
 * <p>For example, the watermark is at offset 199, but after a failover the catalogue ends at offset 99. A lookup of offset 150
 * would find no segment, and Kafka would tell the consumer that the offset is out of range. The guard makes that lookup fail
 * with a retriable error instead, until the lost upload has been replayed.
 *
 * <p>Thread-safe.
 */
final class WatermarkGuard implements PartitionGuard {

    private final Journal journal;
    private final JournalWriter writer;
    private final RepairLocks locks;
    private final Listener listener;

    /** A callback for partitions that have lost commits or have the deletion mark. */
    interface Listener {
        /**
         * Called for a partition that has lost commits. Returns whether this broker will replay them, so that a retry
         * can succeed. Never blocks.
         */
        boolean onLostCommits(PartitionKey key, Watermark watermark, PartitionSummary summary);

        /** Called for a partition that has the deletion mark. Never blocks. */
        void onDeletionMark(PartitionKey key);
    }

    WatermarkGuard(Journal journal, JournalWriter writer, RepairLocks locks, Listener listener) {
        this.journal = journal;
        this.writer = writer;
        this.locks = locks;
        this.listener = listener;
    }

    @Override
    public Check beforeRead(PartitionKey key) {
        // Get the watermark before the read, because a commit during the read may raise it above what the read finds.
        Watermark watermark = journal.watermark(key);
        return new Check() {
            @Override
            public void requireUnlocked(PartitionSummary summary) {
                if (!compare(key, watermark, summary)) {
                    listener.onLostCommits(key, watermark, summary);
                }
            }

            @Override
            public void requireComplete(PartitionSummary summary) {
                if (!compare(key, watermark, summary)) {
                    throw refusal(key, watermark, summary);
                }
            }
        };
    }

    /** Returns whether a summary has reached a watermark. Throws if the partition is locked for a repair. */
    private boolean compare(PartitionKey key, Watermark watermark, PartitionSummary summary) {
        if (locks.isLockedAt(key, summary)) {
            throw new StoreException.Corrupt(
                    "partition " + key
                            + " is quarantined, because its repair has not finished. If no repair is running, run 'shelfmark repair' again (docs/guides/repair.md)",
                    null);
        }

        if (Generations.of(summary.version()) > watermark.generation()) {
            // Record the new generation, so that this broker will notice if the database loses it.
            journal.append(
                    key,
                    new JournalEntry.WatermarkOnly(Watermark.atVersion(Generations.firstVersionOf(summary.version()))));
        }
        if (!watermark.isReachedBy(summary)) {
            journal.onLostCommits(key);
            return false;
        }
        journal.onReached(key);
        return true;
    }

    private StoreException refusal(PartitionKey key, Watermark watermark, PartitionSummary summary) {
        String what = journal.causeOfShortfall(key, summary) + ": " + watermark.describeLoss(summary);
        if (listener.onLostCommits(key, watermark, summary)) {
            return new StoreException.Unavailable(what + "; this broker is replaying them", null);
        }
        return new StoreException.Corrupt(
                what
                        + "; the partition's leader will replay them, or upload the segments again. If 'shelfmark state' names it as quarantined, run 'shelfmark repair'",
                null);
    }

    @Override
    public Optional<Long> firstOffsetNeededAfterPoll(PartitionKey key, PartitionSummary summary) {
        return writer.firstOffsetToJournal(key, summary);
    }

    @Override
    public void onDeletionMark(PartitionKey key) {
        listener.onDeletionMark(key);
    }

    @Override
    public void beforeAcknowledging(PartitionKey key, PartitionUpdate update) {
        writer.beforeAcknowledging(key, update);
    }
}
