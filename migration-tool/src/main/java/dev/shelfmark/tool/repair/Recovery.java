package dev.shelfmark.tool.repair;

import dev.shelfmark.audit.status.Refusals;
import dev.shelfmark.store.admin.BulkLoader;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.store.cluster.CatalogueCondition;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.QuarantinedPartition;
import dev.shelfmark.tool.support.cluster.ClusterRecords;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;

/**
 * Pauses tiered storage for a whole cluster while {@code repair} rewrites its catalogue, until {@link #resume} is called. If the
 * repair fails or is killed, tiered storage stays paused, and the cluster's record says that the repair has not finished.
 */
final class Recovery implements AutoCloseable {

    private static final String UNFINISHED_NOTE = "'shelfmark repair' has not finished";
    private static final String RECONCILED_NOTE = "reconciled with the remote storage";

    private final ClusterRecords records;
    private final RenewedClaim claim;
    private final CatalogueIdentity identity;
    private ClusterRecord cluster;

    /** Pauses tiered storage in a cluster. Registers the cluster if it is unknown. */
    Recovery(
            StoreAdministration administration,
            ClusterRecords records,
            String clusterId,
            Supplier<BulkLoader> claiming,
            Duration renewal) {
        this.records = records;
        records.registerIfUnknown(
                clusterId, ClusterState.RESTORING, CatalogueCondition.REPAIR_UNFINISHED, UNFINISHED_NOTE);
        cluster = records.get(clusterId);
        claim = new RenewedClaim(clusterId, claiming.get(), renewal);
        try {
            cluster = records.move(
                    cluster, ClusterState.RESTORING, CatalogueCondition.REPAIR_UNFINISHED, UNFINISHED_NOTE);
            // Only now: the discarded state may have held quarantines, which this recovery's proof replaces.
            administration.discardUnreadableCoordination(clusterId);
            identity = new CatalogueIdentity(administration, clusterId);
        } catch (RuntimeException e) {
            close();
            throw e;
        }
    }

    /** Whether a broker has seen that it must pause. */
    boolean isAcknowledgedBy(BrokerHeartbeat heartbeat) {
        return heartbeat.acknowledgedRevision() == cluster.revision();
    }

    /** Fails if tiered storage is no longer paused, or someone else recovers it. */
    void check() {
        claim.check();
    }

    /**
     * Makes sure that no failover loses this recovery's writes unnoticed, by writing a new revision of the cluster's record.
     *
     * <p>It fails if the database has failed over, or if somebody else has changed the record. If a later failover loses an
     * earlier write, it also loses this revision, and the next change of the record fails.
     */
    void writeBarrier() {
        cluster = records.move(cluster, ClusterState.RESTORING, CatalogueCondition.REPAIR_UNFINISHED, UNFINISHED_NOTE);
        identity.requireSameServer();
    }

    /** Records that the catalogue agrees with the bucket, and leaves tiered storage paused. */
    void markReconciled() {
        writeBarrier();
        cluster = records.move(cluster, ClusterState.RESTORING, CatalogueCondition.RECONCILED, RECONCILED_NOTE);
    }

    /**
     * Gives the catalogue a new id, and lets the brokers resume tiered storage. The new id makes brokers forget what they have seen of the old
     * catalogue. It also clears the repair lock and all quarantines that brokers have reported.
     *
     * @param unproved the partitions that stay quarantined. They are locked for repair under the new id
     */
    void resume(Refusals refusals, List<QuarantinedPartition> unproved, PartitionLocker locker) {
        writeBarrier();
        if (!identity.replaceId(refusals.seenIds())) {
            throw claim.takenOver();
        }
        if (!unproved.isEmpty()) {
            locker.add(unproved);
        }
        // The new id and the lock must not be lost either.
        writeBarrier();
        cluster = records.move(cluster, ClusterState.READY, CatalogueCondition.RECONCILED, RECONCILED_NOTE);
    }

    @Override
    public void close() {
        claim.close();
    }
}
