package dev.shelfmark.plugin.writes;

import dev.shelfmark.retry.Deadline;
import dev.shelfmark.retry.Ticker;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the unfinished writes. Kafka waits for a write without a timeout, so we fail each one at its deadline, or when
 * the plugin closes.
 */
public final class PendingWrites {

    private static final long RETRY_MS = 200;
    private static final String UNKNOWN = "; the outcome is unknown, but it is safe to repeat the write";

    private final Set<Write> pending;
    private final ScheduledExecutorService deadlines;
    private final Supplier<String> timeoutDetail;
    private final Ticker ticker;
    private volatile boolean accepting = true;

    /**
     * @param deadlines a thread that no write can block
     * @param timeoutDetail returns details for a timeout's message, such as the setting that defines the limit
     */
    public PendingWrites(ScheduledExecutorService deadlines, Supplier<String> timeoutDetail, Ticker ticker) {
        this(deadlines, timeoutDetail, ticker, ConcurrentHashMap.newKeySet());
    }

    PendingWrites(
            ScheduledExecutorService deadlines, Supplier<String> timeoutDetail, Ticker ticker, Set<Write> pending) {
        this.ticker = ticker;
        this.deadlines = deadlines;
        this.timeoutDetail = timeoutDetail;
        this.pending = pending;
    }

    /** An update and its outcome. */
    public static final class Write extends CompletableFuture<Void> {
        public final WriteRequest request;
        final Deadline deadline;
        private @Nullable Throwable timerFailure;

        private Write(WriteRequest request, Deadline deadline) {
            this.request = request;
            this.deadline = deadline;
        }

        /** Fails the write with a {@link RemoteStorageException}, unless it has already completed. */
        public void fail(String why, @Nullable Throwable cause) {
            completeExceptionally(new RemoteStorageException(request + ": " + why, cause));
        }
    }

    /** Starts a write's timer and passes the write to a queue. Failures are reported through the future. */
    public CompletableFuture<Void> submit(WriteRequest request, Duration limit, Consumer<Write> queue) {
        Write write = new Write(request, Deadline.in(limit, ticker));
        pending.add(write);
        CompletableFuture<Void> result = write.whenComplete((done, failure) -> pending.remove(write));
        if (!accepting) {
            // Check this only after registering the write, so that close() finds every write that was accepted.
            write.fail("the plugin is closed", null);
            return result;
        }
        try {
            Future<?> timer = deadlines.scheduleWithFixedDelay(
                    () -> failOverdue(write, limit), limit.toMillis(), RETRY_MS, TimeUnit.MILLISECONDS);
            Future<?> unused = write.whenComplete((done, failure) -> timer.cancel(false));
            queue.accept(write);
        } catch (RuntimeException | Error e) {
            // Catch even an OutOfMemoryError, because if it reached Kafka's task, that task would never run again.
            write.fail("the write has failed, or its outcome is unknown: " + e, e);
        }
        return result;
    }

    private void failOverdue(Write write, Duration limit) {
        try {
            write.fail(
                    "not written within " + limit.toMillis() + " ms " + timeoutDetail.get() + UNKNOWN,
                    write.timerFailure);
        } catch (RuntimeException | Error e) {
            // Throwing would cancel the timer. Instead, its next run tries again, with this exception as the cause.
            write.timerFailure = e;
        }
    }

    public int size() {
        return pending.size();
    }

    /**
     * Stops accepting writes, waits until the deadline for writes in flight, stops their threads, and fails the rest.
     */
    public void close(Deadline deadline, ExecutorService writers) {
        accepting = false;
        deadline.await(pending::isEmpty);
        writers.shutdownNow();
        deadlines.shutdownNow();
        pending.forEach(write -> write.fail("the plugin was closed" + UNKNOWN, null));
    }
}
