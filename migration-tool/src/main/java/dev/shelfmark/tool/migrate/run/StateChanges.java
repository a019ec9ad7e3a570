package dev.shelfmark.tool.migrate.run;

import dev.shelfmark.audit.status.StateMeaning;
import dev.shelfmark.store.admin.BulkLoader;
import dev.shelfmark.store.cluster.CatalogueCondition;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.migrate.shared.Cancellation;
import dev.shelfmark.tool.support.cluster.ClusterRecords;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.console.ProgressDisplay;
import dev.shelfmark.tool.support.failure.CommandException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Changes the cluster's state on behalf of one run of {@code migrate} or {@code rollback}.
 *
 * <p>This is optimistic locking: the run remembers the cluster's record as it last saw it, and each write succeeds only
 * if that record is unchanged. So if two operators migrate at once, the first run to change the record causes the other
 * run's next write to fail.
 */
public final class StateChanges {

    private final ClusterRecords records;
    private final String clusterId;
    private final ProgressDisplay progress;
    private final Cancellation cancellation;
    private @Nullable ClusterRecord record;

    StateChanges(ClusterRecords records, String clusterId, ProgressDisplay progress, Cancellation cancellation) {
        this.records = records;
        this.clusterId = clusterId;
        this.progress = progress;
        this.cancellation = cancellation;
    }

    /**
     * Fails unless this login may change a cluster's record. We try to write an impossible revision, which tests the
     * privilege without changing anything.
     */
    public void tryOwnersPrivileges() {
        Optional<ClusterRecord> unused =
                records.put(clusterId, ClusterState.IMPORTING, CatalogueCondition.ORDINARY, Long.MAX_VALUE, "");
    }

    /**
     * Reads the cluster's state from the store; empty if the cluster is not registered. The schema must already exist.
     */
    public Optional<ClusterState> stored() {
        return records.find(clusterId).map(ClusterRecord::state);
    }

    /** Registers the cluster as importing, unless it is already registered. */
    public void register() {
        boolean unused = records.registerIfUnknown(
                clusterId, ClusterState.IMPORTING, CatalogueCondition.ORDINARY, "shelfmark migrate");
    }

    /** The cluster's record as this run first read it, or last wrote it. */
    public ClusterRecord record() {
        if (record == null) {
            record = records.get(clusterId);
        }
        return record;
    }

    /**
     * Changes the cluster's state by writing the record's next revision. Fails if someone else has changed the record.
     */
    public void move(ClusterState to, String note) {
        move(to, record().condition().afterOtherChange(), note);
    }

    /** Same as {@link #move(ClusterState, String)}, but also sets the catalogue's condition. */
    public void move(ClusterState to, CatalogueCondition condition, String note) {
        requireUnchangedRecord();
        record = records.put(clusterId, to, condition, record().revision() + 1, note)
                .orElseThrow(() -> changedMeanwhile(records.get(clusterId)));
    }

    /**
     * Fails if the record has changed. Call it before each write to the topic. We compare the whole record, because
     * after a failover another run can write the same revision number.
     */
    public void requireUnchangedRecord() {
        ClusterRecord own = record();
        ClusterRecord stored = records.get(clusterId);
        if (!stored.equals(own)) {
            throw changedMeanwhile(stored);
        }
    }

    private CommandException changedMeanwhile(ClusterRecord stored) {
        String what = stored.revision() > record().revision()
                ? "another process has changed the cluster's state in the meantime: "
                : "the database has lost a change of the cluster's state, for example in a failover: ";
        return CommandException.refused(what + describe(stored) + ". Run 'shelfmark state' to see the next step");
    }

    /**
     * If a rollback is being prepared, cancels it. Brokers then return to the long lease, so that they can again work
     * through a database outage.
     */
    public void restoreLongLease(String note) {
        if (record().preparingRollback()) {
            move(ClusterState.READY, note);
            progress.line("the cluster stays ready, and its brokers can tolerate a database outage as before");
        }
    }

    /** Returns the error for a state in which this command cannot begin. */
    public CommandException wrongState() {
        return CommandException.refused(describe(record()) + ". Run 'shelfmark state' to see the next step");
    }

    public static String describe(ClusterRecord record) {
        return "cluster " + record.clusterId() + " is " + StateMeaning.name(record.state())
                + (record.state() == ClusterState.BRIDGED ? " (rolled back)" : "") + " since "
                + Formats.time(record.changedAt()) + ", by " + record.changedBy();
    }

    /**
     * Takes the claim, which is the lock that allows only one import at a time. The returned loader can write only
     * while the cluster stays in its current state.
     */
    public BulkLoader claim() {
        return records.claim(
                clusterId,
                record().state(),
                notice -> {
                    progress.line(notice);
                    cancellation.delayedBy(notice);
                },
                cancellation::check);
    }
}
