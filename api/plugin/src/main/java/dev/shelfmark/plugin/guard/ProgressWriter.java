package dev.shelfmark.plugin.guard;

import dev.shelfmark.retry.Deadline;
import dev.shelfmark.retry.Ticker;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.cluster.BrokerProgress;
import dev.shelfmark.store.cluster.BrokerStatus;
import dev.shelfmark.store.cluster.CatalogueProgress;
import dev.shelfmark.store.cluster.QuarantineNotice;
import dev.shelfmark.store.cluster.Refusal;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Writes this broker's counter and status. Each method compares with what the poll has read, so a write that was lost or
 * overtaken is repeated. Each throws {@link StoreException} if the write fails. Not thread-safe, except for {@link #onCommit}.
 */
final class ProgressWriter {

    private static final Duration BEAT_INTERVAL = Duration.ofMinutes(1);

    private final CatalogueStore store;
    private final BrokerIdentity broker;
    private final Checkpoints checkpoints;
    private final Ticker ticker;
    private final AtomicBoolean hasUncountedCommits = new AtomicBoolean();
    private Deadline nextBeat;

    ProgressWriter(CatalogueStore store, BrokerIdentity broker, Checkpoints checkpoints, Ticker ticker) {
        this.store = store;
        this.broker = broker;
        this.checkpoints = checkpoints;
        this.ticker = ticker;
        this.nextBeat = Deadline.in(Duration.ZERO, ticker);
    }

    /** Records that this broker has committed something that its counter does not show yet. Thread-safe. */
    void onCommit() {
        hasUncountedCommits.set(true);
    }

    /** Closes the whole cluster. */
    void writeClosure(CatalogueProgress progress, Refusal refusal) {
        int id = broker.brokerId();
        write(progress, progress.broker(id).counter(), progress.statusOf(id).withClosure(refusal));
    }

    /** Writes the status of a working broker, and raises its counter after commits. */
    void writeProgress(CatalogueProgress progress, QuarantineNotice notice) {
        if (hasUncountedCommits.getAndSet(false)) {
            checkpoints.raiseCounter();
        }
        BrokerStatus status = progress.statusOf(broker.brokerId()).withQuarantine(notice);
        if (nextBeat.passed()) {
            nextBeat = Deadline.in(BEAT_INTERVAL, ticker);
            status = status.withNextBeat();
        }
        write(progress, checkpoints.counter(), status);
    }

    private void write(CatalogueProgress progress, long counter, BrokerStatus status) {
        BrokerProgress stored = progress.broker(broker.brokerId());
        if (!stored.status().equals(status) || stored.counter() != counter) {
            store.putProgress(
                    broker.clusterId(), new BrokerProgress(broker.brokerId(), counter, status, stored.registration()));
        }
    }
}
