package dev.shelfmark.plugin.guard;

import dev.shelfmark.retry.Deadline;
import dev.shelfmark.retry.Ticker;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.cluster.BrokerRecord;
import dev.shelfmark.store.cluster.BrokerStatus;
import dev.shelfmark.store.cluster.CoordinationState;
import dev.shelfmark.store.cluster.QuarantineNotice;
import dev.shelfmark.store.cluster.Refusal;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Writes this broker's counter and status. We write whenever the stored record differs from what it should be, so a
 * write that was lost or overtaken is repeated at the next poll. The methods throw {@link StoreException} if a write
 * fails. Not thread-safe, except for {@link #onCommit}.
 */
final class BrokerRecordWriter {

    private static final Duration BEAT_INTERVAL = Duration.ofMinutes(1);

    private final CatalogueStore store;
    private final BrokerIdentity broker;
    private final Checkpoints checkpoints;
    private final Ticker ticker;
    private final AtomicBoolean hasUncountedCommits = new AtomicBoolean();
    private Deadline nextBeat;

    BrokerRecordWriter(CatalogueStore store, BrokerIdentity broker, Checkpoints checkpoints, Ticker ticker) {
        this.store = store;
        this.broker = broker;
        this.checkpoints = checkpoints;
        this.ticker = ticker;
        this.nextBeat = Deadline.in(Duration.ZERO, ticker);
    }

    /** Records a commit, so that the next {@link #writeRecord} raises the counter. Thread-safe. */
    void onCommit() {
        hasUncountedCommits.set(true);
    }

    /** Pauses tiered storage in the whole cluster. */
    void writePause(CoordinationState coordination, Refusal refusal) {
        int id = broker.brokerId();
        write(
                coordination,
                coordination.broker(id).counter(),
                coordination.statusOf(id).withPause(refusal));
    }

    /**
     * Writes an admitted broker's status, and raises its counter if the broker has committed anything since the last
     * call.
     */
    void writeRecord(CoordinationState coordination, QuarantineNotice notice) {
        if (hasUncountedCommits.getAndSet(false)) {
            checkpoints.raiseCounter();
        }
        BrokerStatus status = coordination.statusOf(broker.brokerId()).withQuarantine(notice);
        if (nextBeat.passed()) {
            nextBeat = Deadline.in(BEAT_INTERVAL, ticker);
            status = status.withNextBeat();
        }
        write(coordination, checkpoints.counter(), status);
    }

    private void write(CoordinationState coordination, long counter, BrokerStatus status) {
        BrokerRecord stored = coordination.broker(broker.brokerId());
        if (!stored.status().equals(status) || stored.counter() != counter) {
            store.putBrokerRecord(
                    broker.clusterId(), new BrokerRecord(broker.brokerId(), counter, status, stored.registration()));
        }
    }
}
