package dev.shelfmark.plugin.failover;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** The journal's thread, under a test's control. */
final class ManualThread extends ScheduledThreadPoolExecutor {

    /** When a task runs. */
    enum Pace {
        AT_ONCE,
        /** Only when somebody waits for it, so that a missing wait leaves the file without the line. */
        WHEN_AWAITED,
        /** Not before {@link #runTasks}. Whoever waits for it times out at once. */
        HANGING
    }

    final Deque<Runnable> tasks = new ArrayDeque<>();
    final Deque<Runnable> timers = new ArrayDeque<>();
    Pace pace = Pace.AT_ONCE;
    int waits;

    ManualThread() {
        super(1);
    }

    void runTasks() {
        while (!tasks.isEmpty()) {
            tasks.remove().run();
        }
    }

    void runTimers() {
        List<Runnable> due = List.copyOf(timers);
        timers.clear();
        due.forEach(Runnable::run);
    }

    @Override
    public Future<?> submit(Runnable work) {
        FutureTask<Boolean> task = new FutureTask<>(work, true) {
            @Override
            public Boolean get(long timeout, TimeUnit unit)
                    throws InterruptedException, ExecutionException, TimeoutException {
                waits++;
                if (pace != Pace.HANGING) {
                    runTasks();
                }
                return super.get(0, unit);
            }
        };
        tasks.add(task);
        if (pace == Pace.AT_ONCE) {
            runTasks();
        }
        return task;
    }

    @Override
    public @Nullable ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
        timers.add(task);
        return null;
    }
}
