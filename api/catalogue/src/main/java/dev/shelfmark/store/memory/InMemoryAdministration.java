package dev.shelfmark.store.memory;

import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.admin.BulkLoader.ImportPosition;
import dev.shelfmark.store.admin.LoadClaim;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.store.cluster.BrokerRegistration;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.CoordinationState;
import dev.shelfmark.store.cluster.RepairLock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongConsumer;

/** The {@link StoreAdministration} of the reference store, which has no schema and so never needs a migration. */
public class InMemoryAdministration implements StoreAdministration {

    private final InMemoryCatalogueStore.Database database;

    public InMemoryAdministration(InMemoryCatalogueStore.Database database) {
        this.database = database;
    }

    /** Runs before each request to the database. A subclass may throw to simulate a server error. */
    protected void connect() {}

    private InMemoryCluster of(String clusterId) {
        connect();
        return database.of(clusterId);
    }

    @Override
    public List<String> migrate() {
        return List.of();
    }

    @Override
    public SchemaStatus schema() {
        return new SchemaStatus(1, 1, List.of());
    }

    @Override
    public List<String> privileges() {
        return List.of();
    }

    @Override
    public List<ClusterRecord> clusters() {
        connect();
        return database.clusters();
    }

    @Override
    public Optional<ClusterRecord> cluster(String clusterId) {
        return of(clusterId).record;
    }

    @Override
    public boolean putCluster(ClusterRecord next) {
        connect();
        return database.putCluster(next);
    }

    @Override
    public List<BrokerHeartbeat> heartbeats(String clusterId) {
        connect();
        return database.heartbeats(clusterId);
    }

    @Override
    public void forgetBroker(String clusterId, int brokerId) {
        of(clusterId).heartbeats.remove(brokerId);
        of(clusterId).putRegistration(brokerId, BrokerRegistration.NONE);
    }

    @Override
    public void deleteCluster(String clusterId, LongConsumer deleted) {
        InMemoryCluster cluster = of(clusterId);
        synchronized (cluster) {
            deleted.accept(cluster.partitions.size());
            cluster.record = Optional.empty();
            database.clusters.remove(clusterId);
        }
    }

    @Override
    public boolean removeSummary(PartitionKey key, long version) {
        return of(key.clusterId()).removeSummary(key, version);
    }

    @Override
    public void discardUnreadable(PartitionKey key) {
        // Records in memory are never unreadable.
    }

    @Override
    public Optional<CoordinationState> coordination(String clusterId) {
        return of(clusterId).coordination();
    }

    @Override
    public boolean replaceCatalogueId(String clusterId, Optional<String> current, String next, Set<String> replaces) {
        return of(clusterId).replaceCatalogueId(current, next, replaces);
    }

    @Override
    public boolean putRepairLock(String clusterId, RepairLock next) {
        return of(clusterId).putRepairLock(next);
    }

    @Override
    public LoadClaim claimLoad(String clusterId, ClusterState during, String holder, Duration term) {
        return new InMemoryBulkLoader(of(clusterId), database.clock, during, holder, term).claim();
    }

    @Override
    public Map<Integer, ImportPosition> importPositions(String clusterId) {
        return Map.copyOf(of(clusterId).positions);
    }

    @Override
    public void close() {
        // There are no resources to release.
    }
}
