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
    private static final String RECOVERED_NOTE = "recovered from the bucket";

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
                clusterId, ClusterState.RECOVERING, CatalogueCondition.RECOVERY_UNFINISHED, UNFINISHED_NOTE);
        cluster = records.get(clusterId);
        claim = new RenewedClaim(clusterId, claiming.get(), renewal);
        try {
            cluster = records.move(
                    cluster, ClusterState.RECOVERING, CatalogueCondition.RECOVERY_UNFINISHED, UNFINISHED_NOTE);
            // Only do this once the cluster is paused, because the unreadable state may have held quarantines. The
            // recovery's own verification takes their place.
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

    /** Fails if tiered storage is no longer paused, or if someone else has taken over the recovery. */
    void check() {
        claim.check();
    }

    /**
     * Writes a new revision of the cluster's record, so that a failover cannot lose this recovery's writes unnoticed.
     *
     * <p>The call fails if the database has already failed over, or if somebody else has changed the record. If a later
     * failover loses any earlier write, it also loses this revision, so our next change of the record will fail.
     */
    void writeBarrier() {
        cluster =
                records.move(cluster, ClusterState.RECOVERING, CatalogueCondition.RECOVERY_UNFINISHED, UNFINISHED_NOTE);
        identity.requireSameServer();
    }

    /** Records that the catalogue agrees with the bucket, and leaves tiered storage paused. */
    void markRecovered() {
        writeBarrier();
        cluster = records.move(cluster, ClusterState.RECOVERING, CatalogueCondition.RECOVERED, RECOVERED_NOTE);
    }

    /**
     * Gives the catalogue a new id, and lets the brokers resume tiered storage. The new id makes brokers forget what
     * they have seen of the old catalogue. It also clears the repair lock and all quarantines that brokers have
     * reported.
     *
     * @param unproved the partitions that could not be verified, which are locked again under the new id so that they
     *     stay quarantined
     */
    void resume(Refusals refusals, List<QuarantinedPartition> unproved, PartitionLocker locker) {
        writeBarrier();
        if (!identity.replaceId(refusals.seenIds())) {
            throw claim.takenOver();
        }
        if (!unproved.isEmpty()) {
            locker.add(unproved);
        }
        // A second barrier protects the new id and the lock.
        writeBarrier();
        cluster = records.move(cluster, ClusterState.READY, CatalogueCondition.RECOVERED, RECOVERED_NOTE);
    }

    @Override
    public void close() {
        claim.close();
    }
}
