package dev.shelfmark.jdbc;

import dev.shelfmark.jdbc.cluster.ClusterDao;
import dev.shelfmark.jdbc.cluster.ProgressDao;
import dev.shelfmark.jdbc.connection.Database;
import dev.shelfmark.jdbc.connection.JdbcStoreConfig;
import dev.shelfmark.jdbc.connection.Request;
import dev.shelfmark.jdbc.load.JdbcBulkLoader;
import dev.shelfmark.jdbc.schema.Grants;
import dev.shelfmark.jdbc.schema.SchemaMigrator;
import dev.shelfmark.jdbc.schema.StartupChecks;
import dev.shelfmark.store.StoreContext;
import dev.shelfmark.store.admin.BulkLoader.Checkpoint;
import dev.shelfmark.store.admin.LoadClaim;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.admin.StoreAdministration.SchemaStatus;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.store.cluster.CatalogueProgress;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongConsumer;

/**
 * Administers the PostgreSQL catalogue as its owner. Its connections are not pooled, because calls are few; a bulk
 * loader has a pool of its own.
 */
final class JdbcAdministration implements StoreAdministration {

    private final StoreContext context;
    private final Database database;
    private final Database migrationDatabase;
    private final ClusterDao clusters;
    private final ProgressDao progress;

    JdbcAdministration(JdbcStoreConfig config, StoreContext context) {
        this.context = context;
        this.database = Database.unpooled(config, context);
        this.migrationDatabase = Database.unpooled(config.forMigrations(), context);
        this.clusters = new ClusterDao(database);
        this.progress = new ProgressDao(database);
    }

    @Override
    public List<String> migrate() {
        List<String> done = new ArrayList<>(new SchemaMigrator(migrationDatabase).migrate());
        done.addAll(Grants.apply(migrationDatabase));
        return done;
    }

    @Override
    public SchemaStatus schema() {
        return new SchemaMigrator(migrationDatabase).status();
    }

    @Override
    public List<String> rights() {
        return List.of();
    }

    @Override
    public List<ClusterRecord> clusters() {
        return clusters.all();
    }

    @Override
    public Optional<ClusterRecord> cluster(String clusterId) {
        return clusters.find(clusterId);
    }

    @Override
    public boolean putCluster(ClusterRecord next) {
        ensureSupported();
        return clusters.put(next);
    }

    @Override
    public List<BrokerHeartbeat> heartbeats(String clusterId) {
        return clusters.heartbeats(clusterId);
    }

    @Override
    public void forgetBroker(String clusterId, int brokerId) {
        ensureSupported();
        clusters.forgetBroker(clusterId, brokerId);
    }

    @Override
    public void deleteCluster(String clusterId, LongConsumer deleted) {
        ensureSupported();
        new ClusterDao(migrationDatabase).delete(clusterId, deleted);
    }

    @Override
    public Optional<CatalogueProgress> progress(String clusterId) {
        return progress.find(clusterId);
    }

    @Override
    public boolean accept(String clusterId, Optional<String> current, String next, Set<String> replaces) {
        ensureSupported();
        return progress.putId(
                Request.ownersChange("progress.accept", clusterId), clusterId, current.orElse(null), next, replaces);
    }

    @Override
    public LoadClaim claimLoad(String clusterId, ClusterState during, String holder, Duration term) {
        ensureSupported();
        Database pooled = Database.pooled(migrationDatabase.config(), context);
        return new JdbcBulkLoader(pooled, clusterId, during, term).claim(holder);
    }

    @Override
    public Map<Integer, Checkpoint> checkpoints(String clusterId) {
        return JdbcBulkLoader.checkpoints(database, clusterId);
    }

    @Override
    public void close() {
        database.close();
        migrationDatabase.close();
    }

    /** Precedes every change: an older build does not know what a change means in a newer schema. */
    private void ensureSupported() {
        new StartupChecks(database).requireVersion();
    }
}
