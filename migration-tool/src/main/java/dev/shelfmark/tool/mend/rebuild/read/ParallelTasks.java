package dev.shelfmark.tool.mend.rebuild.read;

import dev.shelfmark.tool.cli.failure.ToolFailure;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;

/** Runs a limited number of tasks in parallel, and stops after the first failure. */
public final class ParallelTasks implements AutoCloseable {

    private static final int LISTEN_MILLIS = 200;

    /** About as long as a request may take. */
    private static final int END_SECONDS = 60;

    private final ExecutorService threads;
    private final Semaphore room;
    private final int most;
    private final Pace pace;
    private final BooleanSupplier stopped;
    private final AtomicReference<Throwable> failure = new AtomicReference<>();

    /**
     * Creates an instance; nothing runs yet.
     *
     * @param most the maximum number of concurrent tasks
     * @param stopped becomes true when the command was asked to stop
     */
    public ParallelTasks(int most, Pace pace, BooleanSupplier stopped) {
        this.most = most;
        this.room = new Semaphore(most);
        this.pace = pace;
        this.stopped = stopped;
        this.threads = Executors.newFixedThreadPool(most, task -> {
            Thread thread = new Thread(task, "shelfmark-rebuild");
            thread.setDaemon(true);
            return thread;
        });
    }

    /** Starts a task as soon as the limits permit. Throws the failure of an earlier one, if there is one. */
    public void run(Runnable task) {
        pace.await();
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

    /** Waits until all tasks have ended. Throws the first failure, if there is one. */
    public void finish() {
        acquire(most);
        room.release(most);
        throwFailure();
    }

    private void acquire(int permits) {
        try {
            do {
                throwFailure();
                if (stopped.getAsBoolean()) {
                    throw ToolFailure.refused("stopped; run the same command again to go on");
                }
            } while (!room.tryAcquire(permits, LISTEN_MILLIS, TimeUnit.MILLISECONDS));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw ToolFailure.refused("interrupted; run the same command again to go on");
        }
    }

    private void throwFailure() {
        Throwable thrown = failure.get();
        if (thrown instanceof RuntimeException e) {
            throw e;
        } else if (thrown instanceof Error e) {
            throw e;
        }
    }

    /** Interrupts the tasks that still run after a failure, and waits for their end, so that they change nothing afterwards. */
    @Override
    public void close() {
        threads.shutdownNow();
        try {
            boolean unused = threads.awaitTermination(END_SECONDS, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
