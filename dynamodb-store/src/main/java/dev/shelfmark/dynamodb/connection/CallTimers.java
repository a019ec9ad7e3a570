package dev.shelfmark.dynamodb.connection;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * The timers of the SDK, made to preserve interrupts. When a call times out, the SDK interrupts its thread, and
 * afterwards clears the interrupt flag. This would also clear someone else's interrupt that arrived during a read from
 * a socket, because such a read does not react to interrupts. So the timer first notes whether the thread is already
 * interrupted.
 */
final class CallTimers extends ScheduledThreadPoolExecutor {

    /** As many as the SDK uses by default; ending a call may take a moment. */
    private static final int THREADS = 5;

    private final Set<Thread> interrupted = ConcurrentHashMap.newKeySet();

    CallTimers() {
        super(THREADS, task -> {
            Thread thread = new Thread(task, "shelfmark-dynamodb-timer");
            thread.setDaemon(true);
            return thread;
        });
        setRemoveOnCancelPolicy(true);
    }

    /** The SDK calls this on the thread that makes the call. */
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

    /** Makes a call on this thread. If someone else interrupts it meanwhile, its interrupt flag is set afterwards. */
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
