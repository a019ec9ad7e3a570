package dev.shelfmark.tool.monitor;

import com.google.common.base.Throwables;
import com.google.common.util.concurrent.Uninterruptibles;
import dev.shelfmark.retry.Ticker;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;

/** The monitor's jobs, and the threads that run them. */
final class Monitor implements AutoCloseable {

    private static final Duration TICK = Duration.ofMillis(50);

    /** How long a job gets to notice that it should stop. It only reads, so it is safe to abandon. */
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(2);

    private final Connections connections;
    private final Rounds rounds;
    private final FullChecks full;
    private final Probes probes;
    private final StandingGroups groups;
    private final Metrics metrics;
    private final Log log;

    Monitor(
            Connections connections,
            Rounds rounds,
            FullChecks full,
            Probes probes,
            StandingGroups groups,
            Metrics metrics,
            Log log) {
        this.connections = connections;
        this.rounds = rounds;
        this.full = full;
        this.probes = probes;
        this.groups = groups;
        this.metrics = metrics;
        this.log = log;
    }

    Metrics metrics() {
        return metrics;
    }

    List<Job> jobs() {
        return List.of(rounds, full, probes, groups);
    }

    /** Lets a job do its next piece of work, and returns whether any was due. */
    boolean step(Job job) {
        boolean worked = job.runIfDue();
        if (worked) {
            log.changes(metrics::findings);
        }
        return worked;
    }

    /**
     * Gives each job a thread. Jobs handle outages themselves, so a job that throws ends the command: a monitor that
     * had silently lost one of its jobs would report that all is well.
     */
    void runUntil(BooleanSupplier stopped) {
        AtomicReference<Throwable> fatal = new AtomicReference<>();
        List<Thread> threads = jobs().stream()
                .map(job -> new Thread(
                        () -> repeat(job, stopped),
                        "shelfmark-" + job.getClass().getSimpleName()))
                .toList();
        for (Thread thread : threads) {
            thread.setDaemon(true);
            thread.setUncaughtExceptionHandler((unused, failure) -> fatal.compareAndSet(null, failure));
            thread.start();
        }
        while (!stopped.getAsBoolean()
                && fatal.get() == null
                && !Thread.currentThread().isInterrupted()) {
            Ticker.SYSTEM.sleep(TICK);
        }
        Throwable failure = fatal.get();
        threads.forEach(Thread::interrupt);
        threads.forEach(thread -> Uninterruptibles.joinUninterruptibly(thread, STOP_TIMEOUT));
        if (failure != null) {
            Throwables.throwIfUnchecked(failure);
            throw new IllegalStateException(failure);
        }
    }

    private void repeat(Job job, BooleanSupplier stopped) {
        while (!stopped.getAsBoolean() && !Thread.currentThread().isInterrupted()) {
            if (!step(job)) {
                Ticker.SYSTEM.sleep(TICK);
            }
        }
    }

    @Override
    public void close() {
        probes.close();
        connections.close();
    }
}
