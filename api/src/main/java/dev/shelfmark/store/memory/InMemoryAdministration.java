package dev.shelfmark.store.memory;

import dev.shelfmark.store.admin.BulkLoader.Checkpoint;
import dev.shelfmark.store.admin.LoadClaim;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.store.cluster.BrokerProgress.Presence;
import dev.shelfmark.store.cluster.CatalogueProgress;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongConsumer;

/** The administration of a database without a schema: nothing ever needs to be migrated. */
public class InMemoryAdministration implements StoreAdministration {

    private final InMemoryCatalogueStore.Database database;

    public InMemoryAdministration(InMemoryCatalogueStore.Database database) {
        this.database = database;
    }

    /** Runs before each request to the database. A subclass may throw what a server would refuse it with. */
    protected void connect() {}

    @Override
    public List<String> migrate() {
        return List.of();
    }

    @Override
    public SchemaStatus schema() {
        return new SchemaStatus(1, 1, List.of());
    }

    @Override
    public List<String> rights() {
        return List.of();
    }

    @Override
    public List<ClusterRecord> clusters() {
        connect();
        return database.clusters();
    }

    @Override
    public Optional<ClusterRecord> cluster(String clusterId) {
        return clusters().stream()
                .filter(cluster -> cluster.clusterId().equals(clusterId))
                .findFirst();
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
        connect();
        synchronized (database) {
            database.heartbeats.getOrDefault(clusterId, new TreeMap<>()).remove(brokerId);
            database.progressOf(clusterId).put(brokerId, Presence.NONE);
        }
    }

    @Override
    public void deleteCluster(String clusterId, LongConsumer deleted) {
        connect();
        synchronized (database) {
            long before = database.partitions.size();
            database.partitions.keySet().removeIf(key -> key.clusterId().equals(clusterId));
            deleted.accept(before - database.partitions.size());
            database.imports.remove(clusterId);
            database.heartbeats.remove(clusterId);
            database.progress.remove(clusterId);
            database.clusters.remove(clusterId);
        }
    }

    @Override
    public Optional<CatalogueProgress> progress(String clusterId) {
        connect();
        return database.progressOf(clusterId).found();
    }

    @Override
    public boolean accept(String clusterId, Optional<String> current, String next, Set<String> replaces) {
        connect();
        return database.progressOf(clusterId).accept(current, next, replaces);
    }

    @Override
    public LoadClaim claimLoad(String clusterId, ClusterState during, String holder, Duration term) {
        connect();
        return new InMemoryBulkLoader(database, clusterId, during, term).claim(holder);
    }

    @Override
    public Map<Integer, Checkpoint> checkpoints(String clusterId) {
        connect();
        synchronized (database) {
            return Map.copyOf(database.importOf(clusterId).checkpoints);
        }
    }

    @Override
    public void close() {
        // Holds nothing.
    }
}
