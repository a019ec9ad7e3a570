package dev.shelfmark.simulation;

import dev.shelfmark.plugin.broker.LocalLogs;
import dev.shelfmark.plugin.broker.LogDirectories;
import dev.shelfmark.plugin.config.PluginEnvironment;
import dev.shelfmark.plugin.config.StateDirectory;
import dev.shelfmark.retry.Ticker;
import dev.shelfmark.store.StoreException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.Delayed;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** The time, threads and files of one simulated process. Once it has ended, none of its tasks runs and no file changes. */
final class SimulatedEnvironment implements PluginEnvironment {

    private final EventLoop loop;
    private final Disk disk;
    private final LocalLogs logs;
    private final Deque<Runnable> queuedSyncs = new ArrayDeque<>();
    private final Deque<Runnable> queuedWrites = new ArrayDeque<>();
    private boolean hasEnded;

    SimulatedEnvironment(EventLoop loop, Disk disk, LocalLogs logs) {
        this.loop = loop;
        this.disk = disk;
        this.logs = logs;
    }

    void end() {
        hasEnded = true;
    }

    boolean hasEnded() {
        return hasEnded;
    }

    @Override
    public Ticker ticker() {
        return loop;
    }

    @Override
    public Clock clock() {
        InstantSource source = () -> Instant.EPOCH.plusNanos(loop.nanoTime());
        return source.withZone(ZoneOffset.UTC);
    }

    @Override
    public boolean hasJmx() {
        return false;
    }

    void runWriters() {
        while (!queuedWrites.isEmpty()) {
            runNextWriter();
        }
    }

    private void runNextWriter() {
        Runnable task = queuedWrites.poll();
        if (task != null && !hasEnded) {
            task.run();
        }
    }

    private void later(Duration delay, Runnable task) {
        loop.schedule(delay, () -> {
            if (!hasEnded) {
                task.run();
            }
        });
    }

    @Override
    public ThreadPoolExecutor pool(int brokerId, String purpose, int threads, int maxQueued) {
        return new ThreadPoolExecutor(1, 1, 1, TimeUnit.SECONDS, new LinkedBlockingQueue<>()) {
            @Override
            public void execute(Runnable task) {
                if (purpose.equals("reader") || purpose.equals("checkpoint")) {
                    // Its caller waits for it.
                    task.run();
                } else if (purpose.equals("writer")) {
                    queuedWrites.add(task);
                    later(loop.seconds(0, 0.02), () -> runNextWriter());
                } else {
                    later(loop.seconds(0, 0.02), task);
                }
            }
        };
    }

    @Override
    public ScheduledExecutorService scheduler(int brokerId, String purpose) {
        return new ScheduledThreadPoolExecutor(1) {
            @Override
            public void execute(Runnable task) {
                later(Duration.ZERO, task);
            }

            @Override
            public Future<?> submit(Runnable task) {
                if (purpose.equals("journal")) {
                    return queueSync(task);
                }
                // Its caller waits for it.
                Timer timer = new Timer(task);
                timer.run();
                return timer;
            }

            @Override
            public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
                Timer timer = new Timer(task);
                later(Duration.ofNanos(unit.toNanos(delay)), timer);
                return timer;
            }

            /** The plugin repeats a timer only after an {@link Error}, so it runs once. */
            @Override
            public ScheduledFuture<?> scheduleWithFixedDelay(Runnable task, long first, long delay, TimeUnit unit) {
                return schedule(task, first, unit);
            }

            @Override
            public <V> ScheduledFuture<V> schedule(Callable<V> task, long delay, TimeUnit unit) {
                throw new UnsupportedOperationException("it would start a real thread");
            }
        };
    }

    /** A sync that nobody waits for takes its time, so that a kill finds the line missing. */
    private Future<?> queueSync(Runnable task) {
        FutureTask<Boolean> sync = new FutureTask<>(task, true) {
            @Override
            public Boolean get(long timeout, TimeUnit unit)
                    throws InterruptedException, ExecutionException, TimeoutException {
                runSyncs();
                return super.get(0, unit);
            }
        };
        queuedSyncs.add(sync);
        later(loop.seconds(0, 2), this::runSyncs);
        return sync;
    }

    private void runSyncs() {
        long hangsForNanos = disk.hangsUntilNanos - loop.nanoTime();
        if (hangsForNanos > 0) {
            later(Duration.ofNanos(hangsForNanos), this::runSyncs);
            return;
        }
        while (!queuedSyncs.isEmpty()) {
            queuedSyncs.remove().run();
        }
    }

    private final class Timer extends FutureTask<Boolean> implements ScheduledFuture<Boolean> {

        Timer(Runnable task) {
            super(task, true);
        }

        @Override
        protected void setException(Throwable failure) {
            if (!(failure instanceof StoreException)) {
                loop.violate("a task of the plugin has failed: " + failure);
            }
            super.setException(failure);
        }

        @Override
        public long getDelay(TimeUnit unit) {
            throw new UnsupportedOperationException("the event loop keeps the order");
        }

        @Override
        public int compareTo(Delayed other) {
            throw new UnsupportedOperationException("the event loop keeps the order");
        }
    }

    @Override
    public LocalLogs localLogs(LogDirectories directories) {
        return logs;
    }

    @Override
    public StateDirectory stateDirectory(Path path, Path logDirectory) {
        return new StateDirectory() {
            @Override
            public Path path() {
                return path;
            }

            @Override
            public Optional<List<String>> read(String name) {
                return Optional.ofNullable(disk.files.get(name)).map(List::copyOf);
            }

            @Override
            public void write(String name, List<String> lines) throws IOException {
                if (!hasEnded) {
                    disk.write(name, lines);
                }
            }

            @Override
            public void append(String name, List<String> lines) throws IOException {
                if (!hasEnded) {
                    disk.append(name, lines);
                }
            }
        };
    }
}
