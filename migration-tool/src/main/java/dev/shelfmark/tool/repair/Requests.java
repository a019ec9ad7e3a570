package dev.shelfmark.tool.repair;

import dev.shelfmark.tool.cli.failure.ToolFailure;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;

/** Runs a limited number of requests to the bucket at once, and stops after the first failure. */
final class Requests implements AutoCloseable {

    private final ExecutorService threads;
    private final Semaphore room;
    private final int limit;
    private final BooleanSupplier stopped;
    private final AtomicReference<Throwable> failure = new AtomicReference<>();

    /** @param stopped becomes true when the command was asked to stop */
    Requests(int limit, BooleanSupplier stopped) {
        this.limit = limit;
        this.room = new Semaphore(limit);
        this.stopped = stopped;
        this.threads = Executors.newFixedThreadPool(limit, task -> {
            Thread thread = new Thread(task, "shelfmark-bucket");
            thread.setDaemon(true);
            return thread;
        });
    }

    /** Starts a task as soon as there is room. Throws the failure of an earlier one. */
    void start(Runnable task) {
        acquire(1);
        threads.execute(() -> {
            try {
                task.run();
            } catch (RuntimeException | Error e) {
                failure.compareAndSet(null, e);
            } finally {
                room.release();
            }
        });
    }

    /** Waits until all tasks have ended. Throws the first failure. */
    void finish() {
        acquire(limit);
        room.release(limit);
    }

    private void acquire(int permits) {
        try {
            boolean acquired = false;
            while (!acquired) {
                acquired = room.tryAcquire(permits, 200, TimeUnit.MILLISECONDS);
                if (failure.get() instanceof RuntimeException e) {
                    throw e;
                } else if (failure.get() instanceof Error e) {
                    throw e;
                } else if (stopped.getAsBoolean()) {
                    throw ToolFailure.refused("stopped; run the same command again to go on");
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw ToolFailure.refused("interrupted; run the same command again to go on");
        }
    }

    /** Interrupts the tasks that still run after a failure, and waits for them, so that they change nothing later. */
    @Override
    public void close() {
        threads.shutdownNow();
        try {
            boolean unused = threads.awaitTermination(1, TimeUnit.MINUTES);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
