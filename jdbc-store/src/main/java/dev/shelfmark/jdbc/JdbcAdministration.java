package dev.shelfmark.jdbc;

import dev.shelfmark.jdbc.cluster.ClusterDao;
import dev.shelfmark.jdbc.cluster.CoordinationDao;
import dev.shelfmark.jdbc.connection.Database;
import dev.shelfmark.jdbc.connection.JdbcStoreConfig;
import dev.shelfmark.jdbc.connection.Request;
import dev.shelfmark.jdbc.listing.UnreadableRows;
import dev.shelfmark.jdbc.load.JdbcBulkLoader;
import dev.shelfmark.jdbc.schema.BrokerLogin;
import dev.shelfmark.jdbc.schema.Grants;
import dev.shelfmark.jdbc.schema.Roles;
import dev.shelfmark.jdbc.schema.SchemaMigrator;
import dev.shelfmark.jdbc.schema.StartupChecks;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.admin.BulkLoader.ImportPosition;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.LoadClaim;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.admin.StoreAdministration.SchemaStatus;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.store.cluster.BrokerRegistration;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.CoordinationState;
import dev.shelfmark.store.cluster.RepairLock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * Implements the administrative operations of the {@code shelfmark} command on PostgreSQL. It shares the store's
 * connections, and its changes require the privileges of the schema's owner, or of an administrator in the case of
 * creating roles.
 */
final class JdbcAdministration implements StoreAdministration {

    private final Database database;
    private final ClusterDao clusterDao;
    private final CoordinationDao coordinationDao;
    private final CatalogueListing listing;

    JdbcAdministration(
            Database database, ClusterDao clusterDao, CoordinationDao coordinationDao, CatalogueListing listing) {
        this.database = database;
        this.clusterDao = clusterDao;
        this.coordinationDao = coordinationDao;
        this.listing = listing;
    }

    @Override
    public List<String> migrate() {
        Grants grants = new Grants(database.withLongTimeouts());
        Optional<String> sharedLogin = grants.sharedLogin();
        List<String> done = new ArrayList<>(new SchemaMigrator(database.withLongTimeouts()).migrate());
        done.addAll(grants.apply());
        sharedLogin.ifPresent(done::add);
        return done;
    }

    @Override
    public SchemaStatus schema() {
        return new SchemaMigrator(database).status();
    }

    @Override
    public List<String> pendingUpgrade() {
        return new StartupChecks(database).pendingUpgrade();
    }

    @Override
    public List<String> pendingGrants() {
        return new Grants(database).pending();
    }

    @Override
    public List<String> privileges() {
        return BrokerLogin.find(database).isOwners() ? BrokerLogin.ADVICE : List.of();
    }

    @Override
    public List<String> createRoles(UnaryOperator<String> passwords) {
        return Roles.create(database, passwords);
    }

    @Override
    public List<String> pendingRoles() {
        return Roles.pending(database);
    }

    @Override
    public void verifyAdministrator() {
        Roles.verifyAdministrator(database);
    }

    @Override
    public void verifyOwner() {
        Roles.verifyOwner(database);
    }

    @Override
    public Map<String, String> brokerSettings() {
        JdbcStoreConfig config = database.config();
        Map<String, String> settings = new LinkedHashMap<>();
        settings.put(JdbcStoreConfig.URL, String.valueOf(config.values().get(JdbcStoreConfig.URL)));
        if (!config.schema().name().equals(JdbcStoreConfig.DEFAULT_SCHEMA)) {
            settings.put(JdbcStoreConfig.SCHEMA, config.schema().name());
        }
        settings.put(JdbcStoreConfig.USER, BrokerLogin.find(database).user());
        settings.put(JdbcStoreConfig.PASSWORD_FILE, "/etc/shelfmark/broker.password");
        return settings;
    }

    @Override
    public void limitRequests(Supplier<Optional<Duration>> limit) {
        database.limitRequests(limit);
    }

    @Override
    public List<ClusterRecord> clusters() {
        // Commands start by listing the clusters, so this is where we reject a schema that is too old. A newer schema
        // is accepted, because it can still be read.
        new StartupChecks(database).requireUpgradable();
        return clusterDao.all();
    }

    @Override
    public Optional<ClusterRecord> cluster(String clusterId) {
        return clusterDao.find(clusterId);
    }

    @Override
    public boolean putCluster(ClusterRecord next) {
        ensureSupported();
        return clusterDao.put(next);
    }

    @Override
    public List<BrokerHeartbeat> heartbeats(String clusterId) {
        return clusterDao.heartbeats(clusterId);
    }

    @Override
    public void forgetBroker(String clusterId, int brokerId) {
        ensureSupported();
        coordinationDao.put(
                Request.ownersChange("forget.broker", clusterId), clusterId, brokerId, BrokerRegistration.NONE);
        clusterDao.deleteHeartbeat(clusterId, brokerId);
    }

    @Override
    public void deleteCluster(String clusterId, LongConsumer deleted) {
        ensureSupported();
        new ClusterDao(database.withLongTimeouts()).delete(clusterId, deleted);
    }

    @Override
    public boolean removeSummary(PartitionKey key, long version) {
        ensureSupported();
        return clusterDao.removeSummary(key, version);
    }

    @Override
    public void discardUnreadable(PartitionKey key) {
        ensureSupported();
        new UnreadableRows(database, listing).discard(key);
    }

    @Override
    public void discardUnreadableCoordination(String clusterId) {
        ensureSupported();
        coordinationDao.discardUnreadable(clusterId);
    }

    @Override
    public boolean isReadOnly() {
        return database.isReadOnly();
    }

    @Override
    public Duration clockOffset() {
        return clusterDao.clockOffset();
    }

    @Override
    public Optional<CoordinationState> coordination(String clusterId) {
        return coordinationDao.find(clusterId);
    }

    @Override
    public boolean replaceCatalogueId(String clusterId, Optional<String> current, String next, Set<String> replaces) {
        ensureSupported();
        return coordinationDao.putId(
                Request.ownersChange("coordination.accept", clusterId),
                clusterId,
                current.orElse(null),
                next,
                replaces);
    }

    @Override
    public LoadClaim claimLoad(String clusterId, ClusterState during, String holder, Duration term) {
        ensureSupported();
        return new JdbcBulkLoader(database.withLongTimeouts(), clusterId, during, term).claim(holder);
    }

    @Override
    public boolean putRepairLock(String clusterId, RepairLock next) {
        ensureSupported();
        return coordinationDao.putRepairLock(clusterId, next);
    }

    @Override
    public Map<Integer, ImportPosition> importPositions(String clusterId) {
        return JdbcBulkLoader.positions(database, clusterId);
    }

    @Override
    public void close() {
        database.close();
    }

    /**
     * Called before every change to the catalogue's rows, because an older build cannot know how to write to a newer
     * schema correctly.
     */
    private void ensureSupported() {
        new StartupChecks(database).requireVersion();
    }
}
