package dev.shelfmark.tool.support.cli;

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
 * Runs tasks in parallel for one calling thread. That thread receives the results and failures in the order of the
 * tasks, so it needs no locks. Each task must have a time limit of its own.
 */
public final class Workers implements AutoCloseable {

    private final ExecutorService pool;
    private final Queue<Future<Runnable>> results = new ArrayDeque<>();
    private final int backlog;
    private final BooleanSupplier stopped;

    /**
     * Creates a pool with a fixed number of threads.
     *
     * @param backlog how many tasks and results may be in memory
     * @param stopped becomes true when the command was asked to stop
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
            if (results.isEmpty()
                    || (results.size() <= left && !results.element().isDone())) {
                return;
            }
            try {
                results.element().get(200, TimeUnit.MILLISECONDS).run();
                Future<Runnable> unused = results.remove();
            } catch (TimeoutException stillRunning) {
                // The command may have been stopped meanwhile.
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            } catch (ExecutionException e) {
                if (e.getCause() instanceof Error error) {
                    throw error;
                }
                throw e.getCause() instanceof RuntimeException failure ? failure : new IllegalStateException(e);
            }
        }
        throw CommandException.refused("stopped; run the same command again to continue");
    }

    /** Interrupts the tasks that still run after a failure, and waits for them, so that they change nothing later. */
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
