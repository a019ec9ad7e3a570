package dev.shelfmark.catalogue;

import dev.shelfmark.retry.Deadline;
import dev.shelfmark.retry.Ticker;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StoreException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A circuit breaker for reads, which saves each thread from running into its own timeout when the store is down. It
 * only decides which callers try the store, and never what may be answered from the cache. Thread-safe.
 *
 * <ul>
 *   <li>After a failure, a caller that needs the store fails at once, except for an occasional try at the interval that
 *       its {@link ReadPolicy} gives.
 *   <li>A caller that can be answered from the cache does not try the store for a second after a failure.
 * </ul>
 */
public final class ReadCircuitBreaker {

    private static final Duration PAUSE = Duration.ofSeconds(1);

    private final CatalogueStore store;
    private final Executor background;
    private final Ticker ticker;
    private final AtomicLong triedAtNanos = new AtomicLong();
    private final AtomicBoolean probing = new AtomicBoolean();
    private final Map<PartitionKey, Deadline> partitionPauses = new ConcurrentHashMap<>();
    private volatile @Nullable Deadline pause;
    private volatile @Nullable String failure;

    /**
     * How long a thread waits for the store.
     *
     * @param idleTimeout how long to wait for the next row before a read is abandoned. A long read that makes progress
     *     continues
     * @param retryAfter how long reads fail at once after a failure, before one of them tries the store again. With
     *     zero, every read tries the store
     * @param cacheInOutage whether the cache may answer while the store is unreachable
     */
    public record ReadPolicy(Duration idleTimeout, Duration retryAfter, boolean cacheInOutage) {}

    ReadCircuitBreaker(CatalogueStore store, Executor background, Ticker ticker) {
        this.store = store;
        this.background = background;
        this.ticker = ticker;
    }

    /**
     * Checks whether a caller that needs the store may ask it now.
     *
     * @throws StoreException.Unavailable if the store failed recently and the next try is not due
     */
    void checkAllowed(ReadPolicy caller) {
        String known = failure;
        if (known == null || caller.retryAfter().isZero()) {
            return;
        }
        long tried = triedAtNanos.get();
        long now = ticker.nanoTime();
        if (now - tried < caller.retryAfter().toNanos() || !triedAtNanos.compareAndSet(tried, now)) {
            throw new StoreException.Unavailable(
                    "a request to the database failed " + TimeUnit.NANOSECONDS.toMillis(now - tried) + " ms ago: "
                            + known,
                    null);
        }
    }

    /**
     * Records a failed read. We ignore failures that say nothing about the store as a whole, such as a damaged row, an
     * oversized record or an interrupt.
     */
    void recordFailure(StoreException e) {
        if (e instanceof StoreException.Corrupt
                || e instanceof StoreException.Unsupported
                || Thread.currentThread().isInterrupted()) {
            return;
        }
        triedAtNanos.set(ticker.nanoTime());
        failure = String.valueOf(e.getMessage());
    }

    /**
     * Records that no thread was free for a read. If the store has just failed, all threads are probably stuck waiting
     * for it, so we use the cache for a while.
     */
    void recordBusy() {
        if (failure != null) {
            pause = Deadline.in(PAUSE, ticker);
        }
    }

    /** Records that the store answered. */
    void recordSuccess() {
        failure = null;
        pause = null;
    }

    /** Records that a cached partition was brought up to date. */
    void recordRefresh(PartitionKey key) {
        partitionPauses.remove(key);
        recordSuccess();
    }

    /** Whether this partition should be answered from the cache for now, without trying the store. */
    boolean isPaused(PartitionKey key) {
        return isActive(pause) || isActive(partitionPauses.get(key));
    }

    private static boolean isActive(@Nullable Deadline pause) {
        return pause != null && !pause.passed();
    }

    /**
     * Records that a cached partition could not be brought up to date in time. At first we assume an outage, so that no
     * caller waits for an unreachable store. We then read another partition in the background, and if that succeeds,
     * only the failed partition stays paused.
     *
     * @param cached the loaded partitions, one of which is used for the background read
     */
    void recordRefreshFailure(PartitionKey key, Stream<PartitionKey> cached) {
        if (Thread.currentThread().isInterrupted()) {
            return;
        }
        pause = Deadline.in(PAUSE, ticker);
        partitionPauses.values().removeIf(Deadline::passed);
        partitionPauses.put(key, Deadline.in(PAUSE, ticker));
        Optional<PartitionKey> other =
                cached.filter(each -> !partitionPauses.containsKey(each)).findFirst();
        if (other.isPresent()) {
            runInBackground(probing, () -> {
                store.read(other.get(), new Selection.SummaryOnly(), unused -> {});
                pause = null;
            });
        }
    }

    /** Submits a background read, unless {@code running} shows that the previous one is still queued or running. */
    void runInBackground(AtomicBoolean running, Runnable read) {
        if (!running.compareAndSet(false, true)) {
            return;
        }
        try {
            background.execute(() -> {
                try {
                    read.run();
                } catch (StoreException | CatalogueException e) {
                    // Ignore the failure. The next caller that needs this data reads it again, and gets the error then.
                } finally {
                    running.set(false);
                }
            });
        } catch (RuntimeException | Error e) {
            // No thread is free, or the plugin is closing. That is fine, because the caller's answer does not depend on
            // this read.
            running.set(false);
        }
    }
}
