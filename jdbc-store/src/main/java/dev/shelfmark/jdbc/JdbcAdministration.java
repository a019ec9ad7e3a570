package dev.shelfmark.jdbc;

import dev.shelfmark.jdbc.cluster.ClusterDao;
import dev.shelfmark.jdbc.cluster.HeartbeatDao;
import dev.shelfmark.jdbc.cluster.ProgressDao;
import dev.shelfmark.jdbc.cluster.RemovalDao;
import dev.shelfmark.jdbc.connection.Database;
import dev.shelfmark.jdbc.connection.JdbcStoreConfig;
import dev.shelfmark.jdbc.connection.PostgresDataSource;
import dev.shelfmark.jdbc.connection.Request;
import dev.shelfmark.jdbc.load.ImportDao;
import dev.shelfmark.jdbc.load.JdbcBulkLoader;
import dev.shelfmark.jdbc.partition.StateCodes;
import dev.shelfmark.jdbc.schema.Grants;
import dev.shelfmark.jdbc.schema.SchemaDao;
import dev.shelfmark.jdbc.schema.SchemaMigrator;
import dev.shelfmark.jdbc.schema.SchemaVersion;
import dev.shelfmark.store.StoreContext;
import dev.shelfmark.store.admin.BulkLoader.Checkpoint;
import dev.shelfmark.store.admin.LoadClaim;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.store.cluster.CatalogueProgress;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import java.time.Duration;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongConsumer;
import javax.sql.DataSource;

/**
 * Administers the PostgreSQL catalogue as its owner. Its connections are not pooled, because calls are few; a bulk
 * loader has a pool of its own.
 */
final class JdbcAdministration implements StoreAdministration {

    private final JdbcStoreConfig config;
    private final StoreContext context;
    private final Database database;
    private final Database migrationDatabase;
    private final SchemaMigrator migrator;
    private final ProgressDao progress;
    private volatile boolean closed;

    JdbcAdministration(JdbcStoreConfig config, StoreContext context, SchemaVersion version) {
        this.config = config;
        this.context = context;
        DataSource dataSource = new PostgresDataSource(config, context.applicationName());
        JdbcStoreConfig forMigrations = config.forMigrations();
        DataSource patient = new PostgresDataSource(forMigrations, context.applicationName());
        this.database = new Database(dataSource, config, context.listener());
        this.migrationDatabase = new Database(patient, forMigrations, context.listener());
        this.progress = new ProgressDao(config.schema());
        this.migrator = new SchemaMigrator(patient, config.schema(), version, config.migrationTimeout());
    }

    static JdbcAdministration open(JdbcStoreConfig config, StoreContext context) {
        return new JdbcAdministration(config, context, SchemaVersion.CURRENT);
    }

    @Override
    public List<String> migrate() {
        ensureOpen();
        List<String> done = new ArrayList<>(migrator.migrate());
        done.addAll(migrationDatabase.request(
                Request.ownersChange("grant", config.schema().name()),
                List::size,
                handle -> handle.inTransaction(inside -> new Grants(inside, config.schema()).apply(config))));
        return done;
    }

    @Override
    public SchemaStatus schema() {
        ensureOpen();
        return migrator.status();
    }

    @Override
    public List<String> rights() {
        return List.of();
    }

    @Override
    public List<ClusterRecord> clusters() {
        ensureOpen();
        return database.request(
                Request.read("clusters", ""),
                List::size,
                handle -> handle.attach(ClusterDao.class).all());
    }

    @Override
    public Optional<ClusterRecord> cluster(String clusterId) {
        ensureOpen();
        return database.request(
                Request.read("cluster", clusterId),
                found -> found.isPresent() ? 1 : 0,
                handle -> handle.attach(ClusterDao.class).find(clusterId));
    }

    @Override
    public boolean putCluster(ClusterRecord next) {
        ensureSupported();
        String state = StateCodes.word(next.state());
        OffsetDateTime changedAt = next.changedAt().atOffset(ZoneOffset.UTC);
        return database.request(
                Request.ownersChange("put.cluster", next.clusterId()), written -> written ? 1 : 0, handle -> {
                    ClusterDao dao = handle.attach(ClusterDao.class);
                    return next.revision() == 1
                            ? dao.create(next.clusterId(), state, changedAt, next.changedBy(), next.note())
                            : dao.update(
                                    next.clusterId(), state, next.revision(), changedAt, next.changedBy(), next.note());
                });
    }

    @Override
    public List<BrokerHeartbeat> heartbeats(String clusterId) {
        ensureOpen();
        return database.request(
                Request.read("heartbeats", clusterId),
                List::size,
                handle -> handle.attach(HeartbeatDao.class).all(clusterId));
    }

    @Override
    public void forgetBroker(String clusterId, int brokerId) {
        ensureSupported();
        database.request(
                Request.ownersChange("forget.broker", clusterId),
                rows -> rows,
                handle -> handle.attach(RemovalDao.class).forgetBroker(clusterId, brokerId));
    }

    @Override
    public void deleteCluster(String clusterId, LongConsumer deleted) {
        ensureSupported();
        migrationDatabase.request(Request.ownersChange("delete.cluster", clusterId), rows -> rows, handle -> {
            RemovalDao dao = handle.attach(RemovalDao.class);
            for (long partitions = 1; dao.deletePartition(clusterId); partitions++) {
                deleted.accept(partitions);
            }
            return dao.deleteCluster(clusterId);
        });
    }

    @Override
    public Optional<CatalogueProgress> progress(String clusterId) {
        ensureOpen();
        return database.run(
                Request.read("progress", clusterId),
                found -> found.isPresent() ? 1 : 0,
                connection -> progress.find(connection, clusterId));
    }

    @Override
    public boolean accept(String clusterId, Optional<String> current, String next, Set<String> replaces) {
        ensureSupported();
        return database.run(
                Request.ownersChange("progress.accept", clusterId),
                written -> written ? 1 : 0,
                connection -> (current.isEmpty()
                                ? progress.begin(connection, clusterId, next, replaces)
                                : progress.accept(connection, clusterId, current.get(), next, replaces))
                        == 1);
    }

    @Override
    public LoadClaim claimLoad(String clusterId, ClusterState during, String holder, Duration term) {
        ensureSupported();
        return JdbcBulkLoader.claim(config.forMigrations(), context, clusterId, during, holder, term);
    }

    @Override
    public Map<Integer, Checkpoint> checkpoints(String clusterId) {
        ensureOpen();
        return database.request(
                Request.read("import.checkpoints", clusterId),
                Map::size,
                handle -> handle.attach(ImportDao.class).checkpoints(clusterId));
    }

    @Override
    public void close() {
        closed = true;
    }

    /** Precedes every change: an older build does not know what a change means in a newer schema. */
    private void ensureSupported() {
        ensureOpen();
        int found = database.request(
                Request.read("verify", ""),
                unused -> 1,
                handle -> handle.attach(SchemaDao.class).version());
        SchemaVersion.CURRENT.require(found, config.schema());
    }

    private void ensureOpen() {
        if (closed) {
            throw Database.closed();
        }
    }
}
