package dev.shelfmark.plugin.config;

import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Creates the plugin's threads: named daemon threads with the plugin's class loader. Kafka sets that class loader only
 * around its own calls.
 */
public final class PluginThreads implements ThreadFactory {

    private final String prefix;
    private final ClassLoader loader;
    private final AtomicInteger made = new AtomicInteger();

    /** Creates a factory whose threads are named after the broker and the purpose. */
    public PluginThreads(int brokerId, String purpose) {
        this.prefix = "shelfmark-" + brokerId + "-" + purpose + "-";
        this.loader = PluginThreads.class.getClassLoader();
    }

    /** Returns a pool of at most so many of these threads. A thread ends after a minute without work. */
    public ThreadPoolExecutor pool(int threads, int maxQueued) {
        ThreadPoolExecutor pool = new ThreadPoolExecutor(
                threads, threads, 1, TimeUnit.MINUTES, new LinkedBlockingQueue<>(maxQueued), this);
        pool.allowCoreThreadTimeOut(true);
        return pool;
    }

    @Override
    public Thread newThread(Runnable task) {
        Thread thread = new Thread(task, prefix + made.incrementAndGet());
        thread.setDaemon(true);
        thread.setContextClassLoader(loader);
        return thread;
    }
}
