package dev.shelfmark.plugin.config;

import dev.shelfmark.threads.DaemonThreads;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** Creates the plugin's executors, whose threads are named after the broker and their purpose. */
public final class PluginThreads {

    private final ThreadFactory factory;

    public PluginThreads(int brokerId, String purpose) {
        this.factory = new DaemonThreads("shelfmark-" + brokerId + "-" + purpose);
    }

    /** Returns a bounded pool, whose threads exit after a minute without work. */
    public ThreadPoolExecutor pool(int threads, int maxQueued) {
        ThreadPoolExecutor pool = new ThreadPoolExecutor(
                threads, threads, 1, TimeUnit.MINUTES, new LinkedBlockingQueue<>(maxQueued), factory);
        pool.allowCoreThreadTimeOut(true);
        return pool;
    }

    /** Returns a single-threaded executor for tasks and timers. After a shutdown it discards new and delayed tasks. */
    public ScheduledExecutorService scheduler() {
        ScheduledThreadPoolExecutor thread =
                new ScheduledThreadPoolExecutor(1, factory, new ThreadPoolExecutor.DiscardPolicy());
        thread.setRemoveOnCancelPolicy(true);
        thread.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
        return thread;
    }

    public Thread newThread(Runnable task) {
        return factory.newThread(task);
    }
}
