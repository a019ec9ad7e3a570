package dev.shelfmark.threads;

import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicInteger;

/** Creates numbered threads that never keep their process alive, such as {@code shelfmark-jdbc-pool-1}. */
public final class DaemonThreads implements ThreadFactory {

    private final String name;
    private final ClassLoader classes;
    private final AtomicInteger created = new AtomicInteger();

    /** The threads get Shelfmark's class loader, because a broker's threads have one that lacks our libraries. */
    public DaemonThreads(String name) {
        this(name, DaemonThreads.class.getClassLoader());
    }

    public DaemonThreads(String name, ClassLoader classes) {
        this.name = name;
        this.classes = classes;
    }

    @Override
    public Thread newThread(Runnable task) {
        Thread thread = new Thread(task, name + "-" + created.incrementAndGet());
        thread.setDaemon(true);
        thread.setContextClassLoader(classes);
        return thread;
    }
}
