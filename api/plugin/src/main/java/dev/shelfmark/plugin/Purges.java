package dev.shelfmark.plugin;

import dev.shelfmark.config.RlmmConfig;
import dev.shelfmark.plugin.cluster.CallGate;
import dev.shelfmark.retry.Ticker;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.StoreException;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.IntSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Periodically removes expired history and the expired rows of deleted segments, in small batches. */
final class Purges {

    private static final Logger LOG = LoggerFactory.getLogger(Purges.class);
    private static final int PURGE_BATCH = 1_000;
    private static final int PURGE_BATCHES_AT_ONCE = 100;

    private final RlmmConfig config;
    private final CatalogueStore store;
    private final CallGate gate;
    private final ScheduledExecutorService background;
    private final Ticker ticker;

    Purges(RlmmConfig config, CatalogueStore store, CallGate gate, ScheduledExecutorService background, Ticker ticker) {
        this.config = config;
        this.store = store;
        this.gate = gate;
        this.background = background;
        this.ticker = ticker;
    }

    /** Schedules the purges after a random initial delay, so that brokers started together do not purge together. */
    void start() {
        long interval = config.duration(RlmmConfig.PURGE_INTERVAL_MS).toMillis();
        long first = ticker.jitter().nextLong(interval) + 1;
        schedulePeriodic(
                "removing records of deleted segments",
                first,
                interval,
                () -> purge(() -> store.purgeDeleted(config.clusterId(), PURGE_BATCH)));
        schedulePeriodic("removing history", first, interval, () -> purge(() -> store.purgeHistory(PURGE_BATCH)));
    }

    private void purge(IntSupplier batch) {
        int purged = PURGE_BATCH;
        for (int i = 0;
                i < PURGE_BATCHES_AT_ONCE
                        && purged == PURGE_BATCH
                        && gate.readRefusal(ticker.nanoTime()).isEmpty();
                i++) {
            purged = batch.getAsInt();
        }
    }

    /**
     * Repeats a task until the plugin is closed. We reschedule by hand, because a periodic JDK task silently stops at
     * its first exception.
     */
    private void schedulePeriodic(String what, long delayMs, long intervalMs, Runnable task) {
        Runnable turn = () -> {
            try {
                task.run();
            } catch (StoreException e) {
                LOG.warn("Cluster {}: {} failed and will be tried again: {}", config.clusterId(), what, e.getMessage());
            } catch (RuntimeException | Error e) {
                LOG.error("Cluster {}: {} failed unexpectedly", config.clusterId(), what, e);
            } finally {
                schedulePeriodic(what, intervalMs, intervalMs, task);
            }
        };
        Future<?> unused = background.schedule(turn, delayMs, TimeUnit.MILLISECONDS);
    }
}
