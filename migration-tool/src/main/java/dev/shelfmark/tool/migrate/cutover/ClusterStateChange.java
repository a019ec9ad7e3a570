package dev.shelfmark.tool.migrate.cutover;

import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import dev.shelfmark.tool.cluster.ClusterRecords;
import dev.shelfmark.tool.cluster.StateMeaning;
import java.time.Clock;
import java.util.Optional;

/**
 * Changes one cluster's record. A change applies only to the revision that was read, so of two concurrent changes one
 * succeeds.
 */
public final class ClusterStateChange {

    private final ClusterRecords records;
    private final String clusterId;

    public ClusterStateChange(StoreAdministration administration, String clusterId, Clock clock, String user) {
        this.records = new ClusterRecords(administration, clock, user);
        this.clusterId = clusterId;
    }

    /**
     * The current record.
     *
     * @throws ToolFailure if the cluster is not registered
     */
    public ClusterRecord current() {
        return records.find(clusterId)
                .orElseThrow(
                        () -> ToolFailure.refused(
                                "cluster " + clusterId + " is not registered: 'shelfmark import' "
                                        + "imports the history of one that has tiered before, 'shelfmark init' registers a new one"));
    }

    /**
     * Changes the cluster's state.
     *
     * @return the new record
     * @throws ToolFailure if someone else has changed it since it was read
     */
    public ClusterRecord move(ClusterRecord from, ClusterState to, String note) {
        return records.put(clusterId, to, from.revision() + 1, note)
                .orElseThrow(() -> movedMeanwhile(records.find(clusterId)));
    }

    /** Fails if this login may not change the record. Changes nothing. */
    void ensureMayMove(ClusterRecord read) {
        records.ensureMayPut(read);
    }

    /** Fails if someone else has changed the record since it was read. */
    void ensureStill(ClusterRecord read) {
        ClusterRecord now = current();
        if (now.revision() != read.revision()) {
            throw movedMeanwhile(Optional.of(now));
        }
    }

    private ToolFailure movedMeanwhile(Optional<ClusterRecord> found) {
        return ToolFailure.refused("someone else moved cluster " + clusterId + " meanwhile"
                + found.map(record -> " (it is " + StateMeaning.name(record.state()) + " since " + record.changedAt()
                                + ", by " + record.changedBy() + ")")
                        .orElse("")
                + "; check 'shelfmark state' and decide again");
    }
}
