package dev.shelfmark.plugin.failover;

import dev.shelfmark.catalogue.PartitionGuard;
import dev.shelfmark.catalogue.rules.PartitionUpdate;
import dev.shelfmark.store.Generations;
import dev.shelfmark.store.PartitionHead;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.StoreException;
import java.util.Optional;

/**
 * Compares each state of a partition that is about to be used with the partition's {@link Watermark}. While the catalogue is
 * behind, the guard refuses every answer that a missing row could make wrong. Thread-safe.
 */
final class WatermarkGuard implements PartitionGuard {

    private final Journal journal;
    private final JournalWriter writer;
    private final RepairLocks locks;
    private final Listener listener;

    /** Learns of partitions that are refused. */
    interface Listener {
        /** Returns whether a replay follows, so that waiting helps. Never blocks. */
        boolean onBehind(PartitionKey key, Watermark watermark, PartitionHead head);

        /** Learns of a partition with the deletion mark. Never blocks. */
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
        // Taken now: a commit during the read may raise the watermark above what the read finds.
        Watermark watermark = journal.watermark(key);
        return new Check() {
            @Override
            public void requireUnlocked(PartitionHead head) {
                if (!compare(key, watermark, head)) {
                    listener.onBehind(key, watermark, head);
                }
            }

            @Override
            public void requireComplete(PartitionHead head) {
                if (!compare(key, watermark, head)) {
                    throw refusal(key, watermark, head);
                }
            }
        };
    }

    /** Returns whether a head has reached a watermark. */
    private boolean compare(PartitionKey key, Watermark watermark, PartitionHead head) {
        if (locks.isLockedAt(key, head)) {
            throw new StoreException.Corrupt(
                    "partition " + key
                            + " is quarantined, because its repair has not finished. If no repair is running, run 'shelfmark repair' again (docs/guides/repair.md)",
                    null);
        }

        if (Generations.of(head.version()) > watermark.generation()) {
            // From now on, a catalogue that loses this generation is behind.
            journal.append(
                    key, new JournalEntry.Position(Watermark.atVersion(Generations.firstVersionOf(head.version()))));
        }
        if (!watermark.isReachedBy(head)) {
            journal.onBehind(key);
            return false;
        }
        journal.onReached(key);
        return true;
    }

    private StoreException refusal(PartitionKey key, Watermark watermark, PartitionHead head) {
        String what = "the database has lost commits of partition " + key + ": " + watermark.describeLoss(head);
        if (listener.onBehind(key, watermark, head)) {
            return new StoreException.Unavailable(what + "; this broker is replaying them", null);
        }
        return new StoreException.Corrupt(
                what
                        + "; the partition's leader will replay them, or upload the segments again. If 'shelfmark state' names it as quarantined, run 'shelfmark repair'",
                null);
    }

    @Override
    public Optional<Long> firstOffsetNeededAfterPoll(PartitionKey key, PartitionHead head) {
        return writer.firstOffsetToJournal(key, head);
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
