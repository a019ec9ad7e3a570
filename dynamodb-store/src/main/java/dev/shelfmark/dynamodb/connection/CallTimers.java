package dev.shelfmark.dynamodb.connection;

import dev.shelfmark.threads.DaemonThreads;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * The executor that runs the SDK's timeouts, extended so that interrupts are not lost.
 *
 * <p>When a call times out, the SDK interrupts the calling thread and then clears the interrupt flag. However, a socket
 * read ignores interrupts, so someone else may have interrupted the thread in the meantime, and that interrupt would be
 * cleared too. Before a timeout fires, we therefore note whether the thread is already interrupted, and restore the
 * flag after the call.
 */
final class CallTimers extends ScheduledThreadPoolExecutor {

    /** The SDK's default. One thread is not enough, because aborting a call can take a moment. */
    private static final int THREADS = 5;

    private final Set<Thread> interrupted = ConcurrentHashMap.newKeySet();

    CallTimers() {
        super(THREADS, new DaemonThreads("shelfmark-dynamodb-timer"));
        setRemoveOnCancelPolicy(true);
    }

    /** Schedules a timeout. The SDK invokes this method on the thread that is sending the request. */
    @Override
    public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
        Thread caller = Thread.currentThread();
        return super.schedule(
                () -> {
                    if (caller.isInterrupted()) {
                        interrupted.add(caller);
                    }
                    task.run();
                },
                delay,
                unit);
    }

    /**
     * Runs a call on the current thread, and restores the interrupt flag if the SDK cleared someone else's interrupt.
     */
    <T> T keepingInterrupts(Supplier<T> call) {
        Thread caller = Thread.currentThread();
        interrupted.remove(caller);
        try {
            return call.get();
        } finally {
            if (interrupted.remove(caller)) {
                caller.interrupt();
            }
        }
    }
}
