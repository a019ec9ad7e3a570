package dev.shelfmark.plugin.config;

import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Creates the plugin's threads as named daemon threads. They need the plugin's class loader as their context class
 * loader, because Kafka sets it only for the duration of its own calls.
 */
public final class PluginThreads implements ThreadFactory {

    private final String prefix;
    private final AtomicInteger created = new AtomicInteger();

    public PluginThreads(int brokerId, String purpose) {
        this.prefix = "shelfmark-" + brokerId + "-" + purpose + "-";
    }

    /** Returns a bounded pool, whose threads exit after a minute without work. */
    public ThreadPoolExecutor pool(int threads, int maxQueued) {
        ThreadPoolExecutor pool = new ThreadPoolExecutor(
                threads, threads, 1, TimeUnit.MINUTES, new LinkedBlockingQueue<>(maxQueued), this);
        pool.allowCoreThreadTimeOut(true);
        return pool;
    }

    /** Returns a single-threaded executor for tasks and timers. After a shutdown it discards new and delayed tasks. */
    public ScheduledExecutorService scheduler() {
        ScheduledThreadPoolExecutor thread =
                new ScheduledThreadPoolExecutor(1, this, new ThreadPoolExecutor.DiscardPolicy());
        thread.setRemoveOnCancelPolicy(true);
        thread.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
        return thread;
    }

    @Override
    public Thread newThread(Runnable task) {
        Thread thread = new Thread(task, prefix + created.incrementAndGet());
        thread.setDaemon(true);
        thread.setContextClassLoader(PluginThreads.class.getClassLoader());
        return thread;
    }
}
