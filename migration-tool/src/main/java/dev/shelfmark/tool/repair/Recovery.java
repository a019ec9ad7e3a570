package dev.shelfmark.tool.repair;

import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.admin.BulkLoader;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.store.cluster.CatalogueCondition;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.CoordinationState;
import dev.shelfmark.store.cluster.DatabaseServer;
import dev.shelfmark.store.cluster.QuarantinedPartition;
import dev.shelfmark.tool.support.cluster.ClusterRecords;
import dev.shelfmark.tool.support.cluster.Heartbeats;
import dev.shelfmark.tool.support.cluster.Refusals;
import dev.shelfmark.tool.support.failure.CommandException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Keeps a catalogue closed to brokers and to other recoveries, until {@link #open} is called. If the recovery fails or
 * is killed, the catalogue stays closed, and the cluster's record says that the repair has not finished.
 */
final class Recovery implements AutoCloseable {

    private static final String UNFINISHED_NOTE = "'shelfmark repair' has not finished";
    private static final String RECONCILED_NOTE = "reconciled with the remote storage";

    private final StoreAdministration administration;
    private final ClusterRecords records;
    private final RenewedClaim claim;
    private ClusterRecord cluster;

    /** The server that takes the recovery's writes. */
    private final DatabaseServer server;

    /** Closes a cluster's catalogue. Registers the cluster if it is unknown. */
    Recovery(
            StoreAdministration administration,
            ClusterRecords records,
            String clusterId,
            Supplier<BulkLoader> claiming,
            Duration renewal) {
        this.administration = administration;
        this.records = records;
        records.registerIfUnknown(
                clusterId, ClusterState.RESTORING, CatalogueCondition.REPAIR_UNFINISHED, UNFINISHED_NOTE);
        cluster = records.get(clusterId);
        claim = new RenewedClaim(clusterId, claiming.get(), renewal);
        try {
            cluster = records.move(
                    cluster, ClusterState.RESTORING, CatalogueCondition.REPAIR_UNFINISHED, UNFINISHED_NOTE);
            // Only after closing: the discarded state may have held quarantines, and this recovery's proof replaces
            // them.
            administration.discardUnreadableCoordination(clusterId);
            if (readServer().isEmpty()) {
                // Only a catalogue with an id reports its server. A broker may create the id first, which is as good.
                administration.replaceCatalogueId(
                        clusterId, Optional.empty(), TextualId.of(UUID.randomUUID()), Set.of());
            }
            server = readServer().orElseThrow(Recovery::failedOver);
        } catch (RuntimeException e) {
            close();
            throw e;
        }
    }

    /**
     * Waits until all running brokers have acknowledged the closure, or one broker has refused the catalogue, which stops
     * all of them. A refusal names the catalogue id that the broker expects, and {@link #open} must replace that id.
     *
     * @return false if the time ran out
     */
    boolean awaitBrokers(Map<Integer, Boolean> brokers, Supplier<Refusals> refusals, BrokerWait wait) {
        Predicate<BrokerHeartbeat> stopped = beat -> beat.acknowledgedRevision() == cluster.revision();
        return wait.until(
                () -> Heartbeats.brokersWithout(brokers, administration.heartbeats(cluster.clusterId()), stopped)
                                .isEmpty()
                        || refusals.get().isCatalogueRefused());
    }

    /** Fails if the catalogue is no longer closed, or someone else recovers it. */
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
        if (readServer().map(server::differsFrom).orElse(true)) {
            throw failedOver();
        }
    }

    private static CommandException failedOver() {
        return CommandException.refused(
                "the catalogue stays closed: the database has failed over during the repair; run this again");
    }

    private Optional<DatabaseServer> readServer() {
        return administration.coordination(cluster.clusterId()).map(CoordinationState::server);
    }

    /** Records that the catalogue agrees with the bucket, and leaves it closed. */
    void markReconciled() {
        writeBarrier();
        cluster = records.move(cluster, ClusterState.RESTORING, CatalogueCondition.RECONCILED, RECONCILED_NOTE);
    }

    /**
     * Gives the catalogue a new id, and opens it to brokers. The new id makes brokers forget what they have seen of the old
     * catalogue. It also clears the repair lock and all quarantines that brokers have reported.
     *
     * @param unproved the partitions that stay quarantined. They are locked for repair under the new id
     */
    void open(Refusals refusals, List<QuarantinedPartition> unproved, PartitionLocker locker) {
        writeBarrier();
        replaceId(administration.coordination(cluster.clusterId()).orElseThrow(Recovery::failedOver), refusals);
        if (!unproved.isEmpty()) {
            locker.add(unproved);
        }
        // The new id and the lock must not be lost either.
        writeBarrier();
        cluster = records.move(cluster, ClusterState.READY, CatalogueCondition.RECONCILED, RECONCILED_NOTE);
    }

    private void replaceId(CoordinationState coordination, Refusals refusals) {
        Set<String> replaced = new TreeSet<>(refusals.seenIds());
        replaced.add(coordination.catalogueId());
        replaced.addAll(coordination.replaces());
        if (!administration.replaceCatalogueId(
                cluster.clusterId(),
                Optional.of(coordination.catalogueId()),
                TextualId.of(UUID.randomUUID()),
                replaced)) {
            throw claim.takenOver();
        }
    }

    @Override
    public void close() {
        claim.close();
    }
}
