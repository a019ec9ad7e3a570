package dev.shelfmark.tool.setup;

import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import dev.shelfmark.tool.cluster.ClusterRecords;
import dev.shelfmark.tool.cluster.StateMeaning;
import java.util.List;
import java.util.Optional;

/** Registers new clusters as ready, and refuses clusters with a history. */
final class Registration {

    private final ClusterRecords records;

    Registration(ClusterRecords records) {
        this.records = records;
    }

    /**
     * Registers a cluster, unless it is registered as ready already.
     *
     * @param although register it even if there is an objection
     * @return the result, as lines for the operator
     * @throws ToolFailure if the cluster is not new
     */
    List<String> register(NewCluster cluster, boolean although) {
        String id = cluster.clusterId();
        Optional<ClusterRecord> known = records.find(id);
        if (known.isPresent()) {
            return List.of(already(known.get()));
        }
        if (cluster.objection().isPresent() && !although) {
            throw ToolFailure.refused(
                    "cluster " + id + " is not new: " + cluster.objection().get()
                            + ". Brokers would lose what is tiered. Import it with 'shelfmark migrate', bring a lost catalogue back with "
                            + "'shelfmark repair', or give it up "
                            + "with --new-although-metadata-exists. The schema is prepared; nothing was registered");
        }
        String note = "registered as new; " + cluster.howChecked()
                + cluster.objection()
                        .map(objection -> "; given up: " + objection)
                        .orElse("");
        if (records.put(id, ClusterState.READY, 1, note).isPresent()) {
            return List.of(cluster.howChecked(), "cluster " + id + " is registered as ready");
        }
        // Somebody else registered it first.
        return List.of(records.find(id)
                .map(Registration::already)
                .orElseThrow(() -> ToolFailure.refused(
                        "cluster " + id + " was registered and removed by someone else meanwhile; check "
                                + "'shelfmark state' and run this again")));
    }

    private static String already(ClusterRecord record) {
        if (record.state() != ClusterState.READY) {
            throw ToolFailure.refused("cluster " + record.clusterId() + " is registered as "
                    + StateMeaning.name(record.state()) + " (" + record.changedAt() + " by " + record.changedBy()
                    + "), so it is not new; 'shelfmark state' shows the next step");
        }
        return "cluster " + record.clusterId() + " is already registered as ready (" + record.changedAt() + " by "
                + record.changedBy() + "); nothing was changed";
    }
}
