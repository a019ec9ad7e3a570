package dev.shelfmark.tool.support.cli;

import dev.shelfmark.errors.Causes;
import dev.shelfmark.tool.support.failure.CommandException;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Runs tasks in parallel on behalf of a single calling thread. Results and failures are delivered on that thread, in
 * the order in which the tasks were started, so the caller needs no locks. Each task must enforce its own timeout.
 */
public final class Workers implements AutoCloseable {

    private final ExecutorService pool;
    private final Queue<Future<Runnable>> results = new ArrayDeque<>();
    private final int backlog;
    private final BooleanSupplier stopped;

    /**
     * Creates a pool with a fixed number of threads.
     *
     * @param backlog how many tasks and results may be in memory at once
     * @param stopped becomes true when the command is asked to stop
     */
    public Workers(int threads, int backlog, BooleanSupplier stopped) {
        this.pool = Executors.newFixedThreadPool(threads);
        this.backlog = backlog;
        this.stopped = stopped;
    }

    /** Starts a task as soon as there is room. A later call, or {@link #finish}, passes its result to {@code done}. */
    public <R> void start(Supplier<R> task, Consumer<R> done) {
        receiveAllBut(backlog - 1);
        results.add(pool.submit(() -> {
            R result = task.get();
            return () -> done.accept(result);
        }));
    }

    /** Waits for all results. */
    public void finish() {
        receiveAllBut(0);
    }

    private void receiveAllBut(int left) {
        while (!stopped.getAsBoolean() && !Thread.currentThread().isInterrupted()) {
            // The last result waits even if it is ready, because the threads would be idle while the caller handles it.
            boolean readyEarly = results.size() > 1 && results.element().isDone();
            if (results.size() <= left && !readyEarly) {
                return;
            }
            try {
                results.element().get(200, TimeUnit.MILLISECONDS).run();
                Future<Runnable> unused = results.remove();
            } catch (TimeoutException stillRunning) {
                // Go round again, to see whether the command has been stopped in the meantime.
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            } catch (ExecutionException e) {
                throw Causes.unwrap(e);
            }
        }
        throw CommandException.refused("stopped; run the same command again to continue");
    }

    /**
     * Interrupts any tasks that are still running after a failure, and waits up to a minute for them to end, so that
     * they do not change anything later.
     */
    @Override
    public void close() {
        pool.shutdownNow();
        try {
            boolean unused = pool.awaitTermination(1, TimeUnit.MINUTES);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
