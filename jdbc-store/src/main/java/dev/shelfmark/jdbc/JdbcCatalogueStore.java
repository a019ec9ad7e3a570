package dev.shelfmark.jdbc;

import dev.shelfmark.jdbc.cluster.ProgressDao;
import dev.shelfmark.jdbc.connection.ConnectionPool;
import dev.shelfmark.jdbc.connection.ConnectionWork;
import dev.shelfmark.jdbc.connection.Database;
import dev.shelfmark.jdbc.connection.JdbcStoreConfig;
import dev.shelfmark.jdbc.connection.Request;
import dev.shelfmark.jdbc.connection.SchemaName;
import dev.shelfmark.jdbc.listing.JdbcListing;
import dev.shelfmark.jdbc.partition.CommitDao;
import dev.shelfmark.jdbc.partition.PartitionDao;
import dev.shelfmark.jdbc.partition.PartitionRow;
import dev.shelfmark.jdbc.partition.PurgeDao;
import dev.shelfmark.jdbc.schema.SchemaVersion;
import dev.shelfmark.jdbc.schema.ServerStatus;
import dev.shelfmark.jdbc.schema.StartupChecksDao;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.CommitResult;
import dev.shelfmark.store.PartitionCommit;
import dev.shelfmark.store.PartitionHead;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StoreContext;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.VersionReading;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.store.cluster.BrokerProgress;
import dev.shelfmark.store.cluster.BrokerProgress.Presence;
import dev.shelfmark.store.cluster.CatalogueProgress;
import dev.shelfmark.store.cluster.ClusterRecord;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A {@link CatalogueStore} on PostgreSQL. Reads and commits are single statements in autocommit mode; only reading a
 * whole partition opens a transaction, so that the driver can fetch its rows in portions.
 */
public final class JdbcCatalogueStore implements CatalogueStore, VersionReading {

    private static final Logger LOG = LoggerFactory.getLogger(JdbcCatalogueStore.class);
    private static final int MAX_SEGMENTS_PER_COMMIT = 500;
    private static final UUID LOWEST_ID = new UUID(0, 0);
    private static final Duration FOR_EVER = Duration.ofDays(365_000);

    private final ConnectionPool pool;
    private final String address;
    private final boolean broker;
    private final Database database;
    private final SchemaName schema;
    private final SchemaVersion version;
    private final long deletedSegmentMillis;
    private final long historyMillis;
    private final long statementTimeoutMillis;
    private final PartitionDao partitions;
    private final CommitDao commits;
    private final PurgeDao purges;
    private final StartupChecksDao startupChecks;
    private final ProgressDao progress;

    JdbcCatalogueStore(
            ConnectionPool pool,
            String address,
            Database database,
            SchemaName schema,
            SchemaVersion version,
            StoreContext context,
            Duration statementTimeout) {
        this.pool = pool;
        this.address = address;
        this.broker = context.applicationName().startsWith(StoreContext.BROKER);
        this.database = database;
        this.schema = schema;
        this.version = version;
        this.partitions = new PartitionDao(schema);
        this.commits = new CommitDao(schema);
        this.purges = new PurgeDao(schema);
        this.startupChecks = new StartupChecksDao(schema);
        this.progress = new ProgressDao(schema);
        this.deletedSegmentMillis = millis(context.retention().deletedSegments());
        this.historyMillis = millis(context.retention().history());
        this.statementTimeoutMillis = statementTimeout.toMillis();
    }

    /** Returns the duration in milliseconds, capped so that PostgreSQL's timestamp arithmetic cannot overflow. */
    private static long millis(Duration duration) {
        return (duration.compareTo(FOR_EVER) < 0 ? duration : FOR_EVER).toMillis();
    }

    static JdbcCatalogueStore open(JdbcStoreConfig config, StoreContext context) {
        ConnectionPool pool = ConnectionPool.open(config, context.applicationName());
        Database database = new Database(pool, config, context.listener());
        return new JdbcCatalogueStore(
                pool,
                config.address(),
                database,
                config.schema(),
                SchemaVersion.CURRENT,
                context,
                config.statementTimeout());
    }

    @Override
    public void verify() {
        Request request = Request.read("verify", "");
        version.require(database.run(request, unused -> 1, startupChecks::version), schema);
        ServerStatus server = database.run(request, unused -> 1, startupChecks::server);
        if (server.inRecovery() || server.readOnly()) {
            throw new StoreException.Unavailable(
                    "the server is " + (server.inRecovery() ? "a standby" : "read-only") + ": " + JdbcStoreConfig.URL
                            + " must lead to the primary",
                    null);
        }
        if (server.missing() != null && server.missing().contains("insert on segment, update on segment")) {
            throw new StoreException.AccessDenied(
                    "the role " + server.role() + " may only read the catalogue, as an auditor's does: "
                            + (broker
                                    ? "use the broker's role in " + JdbcStoreConfig.USER
                                    : "log in as the owner (--user)"),
                    null);
        }
        if (server.missing() != null) {
            throw new StoreException.AccessDenied(
                    "the role " + server.role() + " lacks " + server.missing() + " in the schema " + schema.name()
                            + ": set " + JdbcStoreConfig.GRANT_BROKER
                            + " and run 'shelfmark upgrade-schema' as the owner",
                    null);
        }
        if (server.hidden() != null) {
            throw ServerStatus.hidden(server.hidden(), schema);
        }
        if (broker && server.owner()) {
            LOG.warn(
                    "The role {} has the owner's rights, so whoever reads this broker's settings can open, close or drop the"
                            + " catalogue: use the broker's role in {}",
                    server.role(),
                    JdbcStoreConfig.USER);
        }
        if (server.synchronousCommit().equals("off")) {
            LOG.warn(
                    "synchronous_commit is off for the role {}: PostgreSQL then acknowledges changes of the catalogue that a"
                            + " crash of the server can take back, while the segments that they name stay or are gone. Set it to on.",
                    server.role());
        }
        if (statementTimeoutMillis > 0 && server.statementTimeoutMillis() != statementTimeoutMillis) {
            LOG.warn(
                    "{} is {}, but the server's statement_timeout for the role {} is {} ms: a pooler has dropped the connection's"
                            + " options, and {} and {} with it. Set the three limits on the role, and these settings to 0.",
                    JdbcStoreConfig.STATEMENT_TIMEOUT,
                    statementTimeoutMillis,
                    server.role(),
                    server.statementTimeoutMillis(),
                    JdbcStoreConfig.LOCK_TIMEOUT,
                    JdbcStoreConfig.IDLE_IN_TRANSACTION_TIMEOUT);
        }
    }

    @Override
    public Optional<ClusterRecord> cluster(String clusterId) {
        return database.run(
                Request.read("cluster", clusterId),
                found -> found.isPresent() ? 1 : 0,
                connection -> startupChecks.cluster(connection, clusterId));
    }

    @Override
    public PartitionHead read(PartitionKey key, Selection selection, Consumer<SegmentRecord> segments) {
        Collector rows = new Collector(segments);
        if (selection instanceof Selection.HeadOnly) {
            return read("read.head", key, rows, connection -> partitions.head(connection, key, rows));
        } else if (selection instanceof Selection.All) {
            return read("read.all", key, rows, connection -> partitions.all(connection, key, rows));
        } else if (selection instanceof Selection.ChangedSince changed) {
            return read(
                    "read.changes",
                    key,
                    rows,
                    connection -> partitions.changes(connection, key, changed.version(), rows));
        } else if (selection instanceof Selection.ById byId) {
            UUID[] ids = byId.segmentIds().toArray(UUID[]::new);
            return read("read.ids", key, rows, connection -> partitions.byId(connection, key, ids, rows));
        } else if (selection instanceof Selection.Holding holding) {
            long offset = Math.max(-1, holding.offset());
            return read(
                    "read.holding",
                    key,
                    rows,
                    connection -> partitions.holding(connection, key, offset, holding.finishedOnly(), rows));
        } else if (selection instanceof Selection.WithTxnIndex page) {
            Selection.Position after = page.after() == null ? new Selection.Position(-1, LOWEST_ID) : page.after();
            long offset = Math.max(-1, page.offset());
            return read(
                    "read.txn-index",
                    key,
                    rows,
                    connection -> partitions.withTxnIndex(
                            connection, key, offset, after.startOffset(), after.segmentId(), page.limit(), rows));
        }
        throw new IllegalArgumentException("unknown selection " + selection);
    }

    private interface Query {
        void run(Connection connection) throws SQLException;
    }

    private PartitionHead read(String operation, PartitionKey key, Collector rows, Query query) {
        return database.run(Request.read(operation, key), unused -> rows.count, connection -> {
            query.run(connection);
            return rows.head;
        });
    }

    @Override
    public Map<PartitionKey, Long> versions(String clusterId, List<PartitionKey> keys) {
        return database.run(
                Request.read("read.versions", clusterId),
                Map::size,
                connection -> partitions.versions(connection, clusterId, keys));
    }

    /** Keeps the head and passes the segments on. */
    private static final class Collector implements Consumer<PartitionRow> {
        private final Consumer<SegmentRecord> segments;
        private PartitionHead head = PartitionHead.NEW;
        private long count;

        Collector(Consumer<SegmentRecord> segments) {
            this.segments = segments;
        }

        @Override
        public void accept(PartitionRow row) {
            count++;
            if (row instanceof PartitionRow.Head found) {
                head = found.head();
            } else if (row instanceof PartitionRow.Segment found) {
                segments.accept(found.segment());
            }
        }
    }

    @Override
    public CommitResult commit(PartitionKey key, PartitionCommit commit) {
        if (commit.segments().size() > MAX_SEGMENTS_PER_COMMIT) {
            throw new StoreException.Unsupported(
                    commit.segments().size() + " segments in one commit of " + key + "; at most "
                            + MAX_SEGMENTS_PER_COMMIT + " are possible",
                    null);
        }
        boolean applied = database.run(
                Request.change("commit", key),
                done -> done
                        ? 1
                                + commit.segments().size()
                                + commit.head().highestOffsets().size()
                                + historyRows(commit)
                        : 0,
                connection -> commits.commit(connection, key, commit, historyMillis));
        return applied ? new CommitResult.Committed() : new CommitResult.VersionConflict();
    }

    private int historyRows(PartitionCommit commit) {
        return commit.changes().isEmpty() || historyMillis == 0 ? 0 : 1;
    }

    @Override
    public int maxSegmentsPerCommit() {
        return MAX_SEGMENTS_PER_COMMIT;
    }

    @Override
    public int purgeDeleted(String clusterId, int limit) {
        // Declared as a read, because an unknown outcome does no harm: the next purge deletes whatever is left.
        return database.run(
                Request.read("purge", clusterId),
                purged -> purged,
                connection -> purges.purge(connection, clusterId, deletedSegmentMillis, limit));
    }

    @Override
    public int purgeHistory(int limit) {
        int purged = purgeHistory(connection -> purges.purgeChanges(connection, limit));
        return purged < limit
                ? purged + purgeHistory(connection -> purges.purgeGroups(connection, limit - purged))
                : purged;
    }

    private int purgeHistory(ConnectionWork<Integer> work) {
        return database.run(Request.read("purge.history", ""), purged -> purged, work);
    }

    @Override
    public void heartbeat(BrokerHeartbeat beat) {
        database.run(
                Request.change("heartbeat", "broker " + beat.brokerId() + " of cluster " + beat.clusterId()),
                written -> written,
                connection -> startupChecks.beat(connection, beat));
    }

    @Override
    public Optional<CatalogueProgress> progress(String clusterId) {
        return database.run(
                Request.read("progress", clusterId),
                found -> found.isPresent() ? 1 : 0,
                connection -> progress.find(connection, clusterId));
    }

    @Override
    public void begin(String clusterId, String catalogueId) {
        int unused = database.run(
                Request.change("progress.begin", clusterId),
                written -> written,
                connection -> progress.begin(connection, clusterId, catalogueId, Set.of()));
    }

    @Override
    public void putProgress(String clusterId, BrokerProgress of) {
        int unused = database.run(
                Request.change("progress.put", "broker " + of.brokerId() + " of cluster " + clusterId),
                written -> written,
                connection -> progress.put(connection, clusterId, of));
    }

    @Override
    public void putPresence(String clusterId, int brokerId, Presence presence) {
        int unused = database.run(
                Request.change("progress.presence", "broker " + brokerId + " of cluster " + clusterId),
                written -> written,
                connection -> progress.put(connection, clusterId, brokerId, presence));
    }

    @Override
    public String address() {
        return address;
    }

    @Override
    public CatalogueListing listing() {
        return new JdbcListing(this, database, schema);
    }

    @Override
    public void close() {
        pool.close();
    }
}
