package dev.shelfmark.catalogue;

import dev.shelfmark.retry.Deadline;
import dev.shelfmark.retry.Ticker;
import dev.shelfmark.store.BatchVersionReader;
import dev.shelfmark.store.CommitId;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.StoreException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;

/**
 * Checks the versions of many cached partitions with one read of the store. Retention and consumers ask for one led
 * partition after the other, and each answer needs to know whether the cached version is current. This class only
 * compares versions; the next reader of a changed partition reads the changes.
 */
final class BatchedVersionCheck {

    /** With a lower staleness, a shared check would expire before a retention cycle has used it for all partitions. */
    private static final Duration MIN_STALENESS = Duration.ofSeconds(1);

    /** A store that is too slow for many partitions at once may still answer for each by itself. */
    private static final Duration PAUSE = Duration.ofSeconds(30);

    /** How long to wait for another thread's check. A healthy store needs a few milliseconds. */
    private static final long LOCK_WAIT_MS = 50;

    private final BoundedReads reads;
    private final Duration staleness;
    private final Ticker ticker;
    private final ReentrantLock lock = new ReentrantLock();
    private volatile Deadline pause;

    /** The period in which the time of the checks is added up. Guarded by {@link #lock}, as is the sum. */
    private Deadline period;

    private long spentNanos;

    /** What a broker holds of a partition at one version. */
    interface Versioned {
        /** Records that this commit was the store's latest at or after the given time. */
        void confirmVersion(CommitId lastCommit, long checkedAtNanos);
    }

    BatchedVersionCheck(BoundedReads reads, Duration staleness) {
        this.reads = reads;
        this.staleness = staleness;
        this.ticker = reads.ticker;
        this.pause = Deadline.in(Duration.ZERO, ticker);
        this.period = Deadline.in(Duration.ZERO, ticker);
    }

    /**
     * Confirms the cached partitions that have not changed. May do nothing: the caller then checks its own partition.
     *
     * @param due returns the partitions to check; called after another thread's check has ended
     * @throws StoreException if the store cannot be read
     */
    void check(String clusterId, Supplier<Map<PartitionKey, ? extends Versioned>> due, Duration idleTimeout) {
        if (!(reads.store instanceof BatchVersionReader store)
                || staleness.compareTo(MIN_STALENESS) < 0
                || !pause.passed()
                || !lock()) {
            return;
        }
        try {
            long began = ticker.nanoTime();
            Map<PartitionKey, ? extends Versioned> partitions = due.get();
            // A single partition is left to its own check, which also reads the changes.
            if (partitions.size() > 1) {
                List<PartitionKey> keys = List.copyOf(partitions.keySet());
                Map<PartitionKey, CommitId> versions = reads.call(
                        "the versions of " + keys.size() + " partitions",
                        () -> reads.trust.read(() -> store.versions(clusterId, keys)),
                        idleTimeout.toNanos());

                partitions.forEach(
                        (key, partition) -> partition.confirmVersion(versions.getOrDefault(key, CommitId.NONE), began));
                pauseIfTooSlow(ticker.nanoTime() - began);
            }
        } catch (StoreException e) {
            if (!Thread.currentThread().isInterrupted()) {
                pause = Deadline.in(PAUSE, ticker);
            }
            throw e;
        } finally {
            lock.unlock();
        }
    }

    /**
     * Checks that take half of the time cannot keep up: the first partitions are due again before the last have had their
     * turn. Each of the last would then cause a whole batch.
     */
    private void pauseIfTooSlow(long tookNanos) {
        if (period.passed()) {
            period = Deadline.in(staleness, ticker);
            spentNanos = 0;
        }
        spentNanos += tookNanos;
        if (spentNanos > staleness.toNanos() / 2) {
            pause = Deadline.in(PAUSE, ticker);
            period = pause;
        }
    }

    private boolean lock() {
        try {
            return lock.tryLock(LOCK_WAIT_MS, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }
}
