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
 * Checks with a single request whether many cached partitions are still current.
 *
 * <p>Retention and consumers go through a broker's partitions one after the other, and each answer would otherwise need
 * its own request. This class only compares versions. If a partition has changed, its next reader fetches the changes.
 */
final class BatchedVersionCheck {

    /**
     * Batching is off if the staleness limit is below this, because a check would expire before Kafka's retention had
     * visited all partitions.
     */
    private static final Duration MIN_STALENESS = Duration.ofSeconds(1);

    /** How long batching is suspended after a slow or failed check. The store may still cope with single partitions. */
    private static final Duration PAUSE = Duration.ofSeconds(30);

    /** How long to wait for another thread's check. A healthy store needs a few milliseconds. */
    private static final long LOCK_WAIT_MS = 50;

    private final BoundedReads reads;
    private final Duration staleness;
    private final Ticker ticker;
    private final ReentrantLock lock = new ReentrantLock();
    private volatile Deadline pause;

    /**
     * The period over which {@link #spentNanos} adds up the time spent on checks. Both fields are guarded by
     * {@link #lock}.
     */
    private Deadline period;

    private long spentNanos;

    /** Something that a broker has cached about one version of a partition. */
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
     * Confirms the cached partitions that have not changed. This is only an optimisation and may do nothing, in which
     * case the caller checks its own partition.
     *
     * @param due returns the partitions to check. It is called only after any other thread's check has ended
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
                        () -> reads.checkedServer.read(() -> store.versions(clusterId, keys)),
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
     * Suspends batching if the checks take up more than half of the time. Otherwise, a check would expire before Kafka
     * had visited all the partitions in the batch, and each further call would trigger another whole batch.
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
