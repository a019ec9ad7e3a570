package dev.shelfmark.jdbc;

import dev.shelfmark.jdbc.cluster.ClusterDao;
import dev.shelfmark.jdbc.cluster.CoordinationDao;
import dev.shelfmark.jdbc.connection.Database;
import dev.shelfmark.jdbc.connection.JdbcStoreConfig;
import dev.shelfmark.jdbc.connection.Request;
import dev.shelfmark.jdbc.listing.JdbcListing;
import dev.shelfmark.jdbc.partition.CommitDao;
import dev.shelfmark.jdbc.partition.PartitionDao;
import dev.shelfmark.jdbc.partition.PurgeDao;
import dev.shelfmark.jdbc.schema.StartupChecks;
import dev.shelfmark.store.BatchVersionReader;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.CommitId;
import dev.shelfmark.store.CommitResult;
import dev.shelfmark.store.PartitionCommit;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StoreContext;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.store.cluster.BrokerRecord;
import dev.shelfmark.store.cluster.BrokerRegistration;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.CoordinationState;
import dev.shelfmark.store.cluster.Safeguard;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * A {@link CatalogueStore} on PostgreSQL. Reads and commits are single statements in autocommit mode. A transaction is
 * opened only to read a whole partition or a set of partitions, because the driver needs one to fetch the rows in
 * batches.
 */
final class JdbcCatalogueStore implements CatalogueStore, BatchVersionReader {

    private static final Duration FOR_EVER = Duration.ofDays(365_000);

    private final StoreContext.Role role;
    private final Database database;
    private final PartitionDao partitions;
    private final CommitDao commits;
    private final PurgeDao purges;
    private final ClusterDao clusters;
    private final CoordinationDao coordination;

    JdbcCatalogueStore(StoreContext context) {
        this.role = context.role();
        this.database = new Database(JdbcStoreConfig.of(context.config()), context);
        this.partitions = new PartitionDao(database);
        this.commits = new CommitDao(database, millis(context.retention().history()));
        this.purges = new PurgeDao(database, millis(context.retention().deletedSegments()));
        this.clusters = new ClusterDao(database);
        this.coordination = new CoordinationDao(database);
    }

    /** Returns the duration in milliseconds, capped so that PostgreSQL's timestamp arithmetic cannot overflow. */
    private static long millis(Duration duration) {
        return (duration.compareTo(FOR_EVER) < 0 ? duration : FOR_EVER).toMillis();
    }

    @Override
    public void verify() {
        new StartupChecks(database).requireWritable(role);
    }

    @Override
    public Map<Safeguard, String> safeguardsOff() {
        return new StartupChecks(database).safeguardsOff(role);
    }

    @Override
    public Optional<ClusterRecord> cluster(String clusterId) {
        return clusters.find(clusterId);
    }

    @Override
    public PartitionSummary read(PartitionKey key, Selection selection, Consumer<SegmentRecord> segments) {
        return partitions.read(key, selection, segments);
    }

    @Override
    public Map<PartitionKey, PartitionSummary> readSet(
            Map<PartitionKey, Selection.InSet> selections, BiConsumer<PartitionKey, SegmentRecord> segments) {
        return partitions.readSet(selections, segments);
    }

    @Override
    public Map<PartitionKey, CommitId> versions(String clusterId, List<PartitionKey> keys) {
        return partitions.versions(clusterId, keys);
    }

    @Override
    public CommitResult commit(PartitionKey key, PartitionCommit commit) {
        return commits.commit(key, commit);
    }

    @Override
    public int maxSegmentsPerCommit() {
        return CommitDao.MAX_SEGMENTS;
    }

    @Override
    public int purgeDeleted(String clusterId, int limit) {
        return purges.purgeDeleted(clusterId, limit);
    }

    @Override
    public int purgeHistory(int limit) {
        return purges.purgeHistory(limit);
    }

    @Override
    public void heartbeat(BrokerHeartbeat beat) {
        clusters.put(beat);
    }

    @Override
    public Optional<CoordinationState> coordination(String clusterId) {
        return coordination.find(clusterId);
    }

    @Override
    public void initCatalogueId(String clusterId, String catalogueId) {
        coordination.putId(
                Request.change("coordination.begin", clusterId).ofPoll(), clusterId, null, catalogueId, Set.of());
    }

    @Override
    public void putBrokerRecord(String clusterId, BrokerRecord of) {
        coordination.put(clusterId, of);
    }

    @Override
    public void putRegistration(String clusterId, int brokerId, BrokerRegistration registration) {
        Request request = Request.change("coordination.registration", "broker " + brokerId + " of cluster " + clusterId)
                .ofPoll();
        coordination.put(request, clusterId, brokerId, registration);
    }

    @Override
    public long serverChanges() {
        return database.servers().changes();
    }

    @Override
    public Duration clockOffset() {
        return clusters.clockOffset();
    }

    @Override
    public String address() {
        return database.config().address();
    }

    @Override
    public Optional<String> connectionWarning() {
        return database.config().impostorWarning();
    }

    @Override
    public CatalogueListing listing() {
        return new JdbcListing(this, database);
    }

    @Override
    public StoreAdministration administration() {
        return new JdbcAdministration(database, clusters, coordination, listing());
    }

    @Override
    public void close() {
        database.close();
    }
}
