package dev.shelfmark.catalogue;

import dev.shelfmark.catalogue.ReadCircuitBreaker.ReadPolicy;
import dev.shelfmark.retry.Ticker;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StoreException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs reads of the store on separate threads, so that a caller can give up when the store does not respond. A driver's
 * call cannot be cancelled, so an abandoned read may continue until the store's own timeout, and its result is
 * discarded.
 */
public final class BoundedReads {

    final CatalogueStore store;
    final CheckedServer checkedServer;
    final Ticker ticker;
    final Supplier<ReadPolicy> readPolicy;
    private final Executor threads;

    /**
     * Uses the system clock. The caller remains responsible for closing the store.
     *
     * @param checkedServer decides whether the store may be used
     * @param threads runs the reads. With {@code Runnable::run}, callers wait for as long as the store takes
     * @param readPolicy returns how long the calling thread may wait
     */
    public BoundedReads(
            CatalogueStore store, CheckedServer checkedServer, Executor threads, Supplier<ReadPolicy> readPolicy) {
        this(store, checkedServer, threads, readPolicy, Ticker.SYSTEM);
    }

    /** Uses the given clock. A catalogue that is built on this instance uses the same clock. */
    public BoundedReads(
            CatalogueStore store,
            CheckedServer checkedServer,
            Executor threads,
            Supplier<ReadPolicy> readPolicy,
            Ticker ticker) {
        this.store = store;
        this.checkedServer = checkedServer;
        this.ticker = ticker;
        this.threads = threads;
        this.readPolicy = readPolicy;
    }

    public CatalogueStore store() {
        return store;
    }

    public CheckedServer checkedServer() {
        return checkedServer;
    }

    /**
     * Same as {@link CatalogueStore#read}, but gives up if the store is silent for longer than the calling thread may
     * wait.
     */
    public PartitionSummary read(PartitionKey key, Selection selection, Consumer<SegmentRecord> segments) {
        return read(key, selection, segments, readPolicy.get().idleTimeout().toNanos());
    }

    /**
     * Same as {@link CatalogueStore#read}, but gives up if the store is silent.
     *
     * @param idleTimeoutNanos how long to wait for the next row, including the time until a thread is free for the read
     * @throws StoreException.Unavailable if the store fails, is not trusted, or was silent for that long
     * @throws CatalogueException.Busy if most of that time passed before a thread was free
     */
    PartitionSummary read(
            PartitionKey key, Selection selection, Consumer<SegmentRecord> segments, long idleTimeoutNanos) {
        Attempt attempt = new Attempt();
        Consumer<SegmentRecord> watched = segment -> {
            attempt.recordRow();
            segments.accept(segment);
        };
        return attempt.run("partition " + key, () -> readOnThisThread(key, selection, watched), idleTimeoutNanos);
    }

    /** Reads on the calling thread, which waits for as long as the store takes. */
    PartitionSummary readOnThisThread(PartitionKey key, Selection selection, Consumer<SegmentRecord> segments) {
        PartitionSummary summary = checkedServer.read(() -> store.read(key, selection, segments));
        summary.requireNotLost(key);
        return summary;
    }

    /**
     * Same as {@link CatalogueStore#readSet}, with the same timeout and failures as a read of one partition. However, a
     * partition whose summary is lost is just left out of the result.
     */
    Map<PartitionKey, PartitionSummary> readSet(
            Map<PartitionKey, Selection.InSet> selections,
            BiConsumer<PartitionKey, SegmentRecord> segments,
            Duration idleTimeout) {
        Attempt attempt = new Attempt();
        BiConsumer<PartitionKey, SegmentRecord> watched = (key, segment) -> {
            attempt.recordRow();
            segments.accept(key, segment);
        };
        Map<PartitionKey, PartitionSummary> summaries = new HashMap<>(attempt.run(
                "a set of " + selections.size() + " partitions",
                () -> checkedServer.read(() -> store.readSet(selections, watched)),
                idleTimeout.toNanos()));
        summaries.values().removeIf(PartitionSummary::isLost);
        return summaries;
    }

    /** Runs any other read of the store, and gives up if it takes longer than {@code idleTimeoutNanos}. */
    <T> T call(String what, Supplier<T> request, long idleTimeoutNanos) {
        return new Attempt().run(what, request, idleTimeoutNanos);
    }

    private final class Attempt {
        private final long submittedAtNanos = ticker.nanoTime();
        private volatile long queuedNanos = Long.MAX_VALUE;
        private volatile long rowsRead;
        private volatile boolean abandoned;

        /** Only the reading thread calls this, so the increment need not be atomic. */
        @SuppressWarnings("NonAtomicVolatileUpdate")
        void recordRow() {
            stopIfAbandoned();
            rowsRead++;
        }

        private void stopIfAbandoned() {
            if (abandoned) {
                throw new StoreException.Unavailable("the caller has abandoned this read", null);
            }
        }

        <T> T run(String what, Supplier<T> request, long idleTimeoutNanos) {
            FutureTask<T> answer = new FutureTask<>(() -> {
                stopIfAbandoned();
                queuedNanos = ticker.nanoTime() - submittedAtNanos;
                return request.get();
            });
            try {
                threads.execute(answer);
            } catch (RuntimeException e) {
                throw new StoreException.Unavailable(what + " cannot be read: no reader thread is available", e);
            }
            long before = 0;
            while (true) {
                try {
                    return answer.get(idleTimeoutNanos, TimeUnit.NANOSECONDS);
                } catch (TimeoutException e) {
                    long now = rowsRead;
                    if (now == before) {
                        abandoned = true;
                        long ms = TimeUnit.NANOSECONDS.toMillis(idleTimeoutNanos);
                        if (now == 0 && queuedNanos > idleTimeoutNanos / 2) {
                            throw new CatalogueException.Busy(
                                    what + ": no thread was free to read from the database within " + ms + " ms");
                        }
                        throw new StoreException.Unavailable(
                                what + ": the database has not answered for " + ms + " ms", null);
                    }
                    before = now;
                } catch (InterruptedException e) {
                    abandoned = true;
                    Thread.currentThread().interrupt();
                    throw new StoreException.Unavailable(what + ": interrupted while waiting for the database", e);
                } catch (ExecutionException e) {
                    throw rethrown(e.getCause());
                }
            }
        }

        private static RuntimeException rethrown(@Nullable Throwable cause) {
            if (cause instanceof Error error) {
                throw error;
            }
            return cause instanceof RuntimeException failure
                    ? failure
                    : new StoreException.Unavailable("the store failed: " + cause, cause);
        }
    }
}
