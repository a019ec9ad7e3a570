package dev.shelfmark.plugin.healing;

import dev.shelfmark.catalogue.CommitJournal;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.retry.Ticker;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.cluster.BrokerProgress;
import dev.shelfmark.store.cluster.BrokerStatus;
import dev.shelfmark.store.cluster.CatalogueProgress;
import dev.shelfmark.store.cluster.DatabaseServer;
import dev.shelfmark.store.cluster.JournalMark;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Writes this broker's counter and status. Each method compares with what the poll has read, so a write that was lost or
 * overtaken is repeated. Each returns the progress after its write, and throws {@link StoreException} if that fails. Not
 * thread-safe, except for {@link #onCommit}.
 */
public final class ProgressWriter {

    /** An idle broker writes a mark this often, which shows that it is running. */
    private static final Duration IDLE_MARK_INTERVAL = Duration.ofMinutes(1);

    private final CatalogueStore store;
    private final BrokerIdentity broker;
    private final CommitJournal journal;
    private final Assignments assignments;
    private final Ticker ticker;
    private final AtomicBoolean uncounted = new AtomicBoolean();
    private Deadline nextIdleMark;

    /** Creates a writer that has written nothing yet. */
    public ProgressWriter(CatalogueStore store, BrokerIdentity broker, BrokerMemory memory, Ticker ticker) {
        this.store = store;
        this.broker = broker;
        this.journal = memory.journal();
        this.assignments = memory.assignments();
        this.ticker = ticker;
        this.nextIdleMark = Deadline.in(Duration.ZERO, ticker);
    }

    /** Records that this broker has committed something that its counter does not show yet. Thread-safe. */
    public void onCommit() {
        uncounted.set(true);
    }

    /** Writes a status, and leaves the counter as it is: a broker that is paused or closed must not hide a rollback. */
    public CatalogueProgress writeStatus(CatalogueProgress progress, BrokerStatus status) {
        return write(progress, progress.broker(broker.brokerId()).counter(), status);
    }

    /** Writes the status of a working broker. Raises its counter after commits, and adds a mark if one is due. */
    public CatalogueProgress writeProgress(CatalogueProgress progress, BrokerStatus status) {
        // Reset first: what is committed from here on is counted by the next call.
        boolean hasCommitted = uncounted.getAndSet(false);
        try {
            long counter = progress.broker(broker.brokerId()).counter() + (hasCommitted ? 1 : 0);
            boolean needsMark = isMarkDue(status, progress.server()) || hasCommitted;
            return write(progress, counter, needsMark ? status.withMark(nextMark(progress.server())) : status);
        } catch (RuntimeException | Error e) {
            uncounted.compareAndSet(false, hasCommitted);
            throw e;
        }
    }

    private boolean isMarkDue(BrokerStatus status, DatabaseServer server) {
        boolean gainedLeadership = assignments.takeGainedLeadership();
        boolean lastMarkIsMissing = !status.mark().equals(new JournalMark(broker.process(), journal.mark(), server));
        return gainedLeadership || lastMarkIsMissing || nextIdleMark.passed();
    }

    private JournalMark nextMark(DatabaseServer server) {
        nextIdleMark = Deadline.in(IDLE_MARK_INTERVAL, ticker);
        return new JournalMark(broker.process(), journal.nextMark(), server);
    }

    /** Writes a counter and a status, unless the store has them. */
    CatalogueProgress write(CatalogueProgress progress, long counter, BrokerStatus status) {
        BrokerProgress stored = progress.broker(broker.brokerId());
        if (stored.status().equals(status) && stored.counter() == counter) {
            return progress;
        }
        BrokerProgress next = new BrokerProgress(broker.brokerId(), counter, status, stored.registration());
        store.putProgress(broker.clusterId(), next);
        return progress.with(next);
    }
}
