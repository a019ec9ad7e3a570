package dev.shelfmark.jdbc.load;

import dev.shelfmark.jdbc.connection.Database;
import dev.shelfmark.jdbc.connection.Request;
import dev.shelfmark.jdbc.connection.Session;
import dev.shelfmark.jdbc.partition.Rows;
import dev.shelfmark.jdbc.partition.StateCodes;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.admin.BulkLoader;
import dev.shelfmark.store.admin.BulkLoader.ImportPosition;
import dev.shelfmark.store.admin.BulkLoader.LoadResult;
import dev.shelfmark.store.admin.LoadClaim;
import dev.shelfmark.store.admin.PartitionLoad;
import dev.shelfmark.store.cluster.ClusterState;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jdbi.v3.core.statement.SqlStatement;

/**
 * Writes the data of an import to PostgreSQL. A loader must hold the <em>claim</em>, a lock that allows only one import
 * per cluster at a time. Each {@link BulkStep} is one transaction, which can cover any number of partitions and writes
 * the segments with COPY.
 */
public final class JdbcBulkLoader implements BulkLoader {

    private static final int MAX_SEGMENTS_PER_LOAD = 100_000;

    /** How long the server keeps a transaction's locks after it has last heard from us. */
    private static final Duration LONGEST_SILENCE = Duration.ofSeconds(30);

    /**
     * Makes the server end this transaction if our connection vanishes, because its locks would keep everybody from
     * changing the cluster's state. A session that waits for the rest of a COPY is not idle and ignores the statement
     * timeout, so only the keepalive probes end it, or the transaction timeout of PostgreSQL 17 and newer.
     */
    private static final String END_IF_ORPHANED = """
            select set_config(name, millis || 'ms', true)
            from (values ('idle_in_transaction_session_timeout', :silence), ('transaction_timeout', :limit),
                         ('tcp_user_timeout', :silence), ('tcp_keepalives_idle', 1000), ('tcp_keepalives_interval', 1000)
                 ) as settings (name, millis)
            where millis > 0 and current_setting(name, true) is not null
            """;

    /**
     * Takes the claim unless someone else's is still valid. Returns the claim that is in force afterwards. If someone
     * else takes the claim at the same moment, the result may be no row, or the expired claim.
     */
    private static final String CLAIM = """
            with taken as (
              insert into <schema>.import_claim as c (cluster_id, token, holder, until)
              values (:clusterId, :token, :holder, clock_timestamp() + :termMillis * interval '1 millisecond')
              on conflict (cluster_id) do update
              set token = excluded.token, holder = excluded.holder, until = excluded.until
              where c.until <= clock_timestamp()
              returning token, holder, until
            )
            select token, holder, until from taken
            union all
            select token, holder, until from <schema>.import_claim
            where cluster_id = :clusterId and not exists (select from taken)
            """;

    /** Renews the claim unless it has been lost, and locks its row until the transaction ends. */
    private static final String RENEW = """
            update <schema>.import_claim
            set until = clock_timestamp() + :termMillis * interval '1 millisecond'
            where cluster_id = :clusterId and token = :token
            """;

    private static final String RELEASE =
            "delete from <schema>.import_claim where cluster_id = :clusterId and token = :token";

    /** Returns the cluster's state, and locks it against changes until the transaction ends. */
    private static final String LOCK_STATE =
            "select state from <schema>.cluster where cluster_id = :clusterId for share";

    private static final String EMPTY =
            "select not exists (select from <schema>.topic_partition where cluster_id = :clusterId)";

    private static final String POSITIONS =
            "select source, source_id, next_offset from <schema>.import_position where cluster_id = :clusterId";

    private static final String PUT_POSITION = """
            with forgotten as (
              delete from <schema>.import_progress
              where cluster_id = :clusterId and source = :source and next_offset <= :nextOffset
            )
            insert into <schema>.import_position (cluster_id, source, source_id, next_offset)
            values (:clusterId, :source, :sourceId, :nextOffset)
            on conflict (cluster_id, source) do update
            set source_id = excluded.source_id, next_offset = excluded.next_offset
            """;

    private static final String PROGRESS = """
            select topic_id, partition, next_offset from <schema>.import_progress
            where cluster_id = :clusterId and source = :source
            """;

    private final Database database;
    private final String clusterId;
    private final ClusterState during;
    private final UUID token = UUID.randomUUID();
    private final Duration term;
    private boolean closed;

    /** Creates a loader that does not hold the claim yet. */
    public JdbcBulkLoader(Database database, String clusterId, ClusterState during, Duration term) {
        this.database = database;
        this.clusterId = clusterId;
        this.during = during;
        this.term = term;
    }

    /** Takes the claim, unless someone else's is still valid. */
    public LoadClaim claim(String holder) {
        Optional<LoadClaim> claim = twiceIfUnknown(() -> database.run(
                Request.ownersChange("import.claim", clusterId),
                session -> bindClaim(session.query(CLAIM))
                        .bind("holder", holder)
                        .map(session.counting(this::claimInForce))
                        .findOne()));
        return claim.orElseThrow(() -> new StoreException.Unavailable(
                "the claim on the import of " + clusterId + " was just taken over: try again", null));
    }

    private LoadClaim claimInForce(ResultSet row) throws SQLException {
        return token.equals(row.getObject("token", UUID.class))
                ? new LoadClaim.Granted(this)
                : new LoadClaim.Held(row.getString("holder"), Rows.instant(row, "until"));
    }

    private <S extends SqlStatement<S>> S bindClaim(S statement) {
        return statement.bind("clusterId", clusterId).bind("token", token).bind("termMillis", term.toMillis());
    }

    @Override
    public boolean empty() {
        return database.run(
                Request.read("import.empty", clusterId),
                session -> session.query(EMPTY)
                        .bind("clusterId", clusterId)
                        .map(session.counting(row -> row.getBoolean(1)))
                        .one());
    }

    @Override
    public Map<Integer, ImportPosition> positions() {
        return positions(database, clusterId);
    }

    /** Reads the position of each partition of the metadata topic. The caller does not need to hold the claim. */
    public static Map<Integer, ImportPosition> positions(Database database, String clusterId) {
        Map<Integer, ImportPosition> found = database.run(
                Request.read("import.positions", clusterId),
                session -> session.query(POSITIONS)
                        .bind("clusterId", clusterId)
                        .map(session.counting(JdbcBulkLoader::positionBySource))
                        .collectToMap(Map.Entry::getKey, Map.Entry::getValue));
        return new TreeMap<>(found);
    }

    private static Map.Entry<Integer, ImportPosition> positionBySource(ResultSet row) throws SQLException {
        return Map.entry(
                row.getInt("source"), new ImportPosition(row.getString("source_id"), row.getLong("next_offset")));
    }

    @Override
    public Map<PartitionKey, Long> progress(int source) {
        return database.run(
                Request.read("import.progress", clusterId),
                session -> session.query(PROGRESS)
                        .bind("clusterId", clusterId)
                        .bind("source", source)
                        .map(session.counting(row -> Map.entry(Rows.key(clusterId, row), row.getLong("next_offset"))))
                        .collectToMap(Map.Entry::getKey, Map.Entry::getValue));
    }

    @Override
    public int maxSegmentsPerLoad() {
        return MAX_SEGMENTS_PER_LOAD;
    }

    @Override
    public LoadResult load(List<PartitionLoad> loads) {
        for (List<PartitionLoad> step : steps(loads)) {
            LoadResult result = change(
                    "import.load", rows(step), session -> bulkStep(session).apply(step, load -> false));
            if (result != LoadResult.LOADED) {
                return result;
            }
        }
        return LoadResult.LOADED;
    }

    /**
     * Combines the loads and the position in one transaction if possible, because each commit waits for the disk and
     * for the standby.
     */
    @Override
    public LoadResult loadAndSetPosition(List<PartitionLoad> loads, int source, ImportPosition position) {
        if (steps(loads).size() != 1) {
            return BulkLoader.super.loadAndSetPosition(loads, source, position);
        }
        Predicate<PartitionLoad> covered =
                load -> load.source() == source && load.nextOffset() <= position.nextOffset();
        return change("import.load", rows(loads) + 1, session -> {
            LoadResult result = bulkStep(session).apply(loads, covered);
            if (result == LoadResult.LOADED) {
                putPosition(session, source, position);
            }
            return result;
        });
    }

    private BulkStep bulkStep(Session session) {
        return new BulkStep(session, database.config().schema(), clusterId);
    }

    /**
     * Splits the loads into steps with at most one load per partition, because a later load builds on the earlier one.
     */
    private static List<List<PartitionLoad>> steps(List<PartitionLoad> loads) {
        List<List<PartitionLoad>> steps = new ArrayList<>();
        Set<PartitionKey> keys = new HashSet<>();
        for (PartitionLoad load : loads) {
            load.requireAtMost(MAX_SEGMENTS_PER_LOAD);
            if (steps.isEmpty() || keys.contains(load.key())) {
                steps.add(new ArrayList<>());
                keys.clear();
            }
            keys.add(load.key());
            steps.get(steps.size() - 1).add(load);
        }
        return steps;
    }

    private static long rows(List<PartitionLoad> loads) {
        return loads.stream()
                .mapToLong(load ->
                        2L + load.size() + load.summary().storedOffsets().size())
                .sum();
    }

    @Override
    public LoadResult setPosition(int source, ImportPosition position) {
        return change("import.position", 1, session -> {
            putPosition(session, source, position);
            return LoadResult.LOADED;
        });
    }

    private void putPosition(Session session, int source, ImportPosition position) {
        session.update(PUT_POSITION)
                .bind("clusterId", clusterId)
                .bind("source", source)
                .bind("sourceId", position.sourceId())
                .bind("nextOffset", position.nextOffset())
                .execute();
    }

    @Override
    public LoadResult renew() {
        return change("import.renew", 1, session -> LoadResult.LOADED);
    }

    /**
     * Runs work in a transaction that locks the claim and the cluster's state, so that neither can change meanwhile.
     * Rolls back if the result is not {@code LOADED}.
     */
    private LoadResult change(String operation, long rows, Session.Work<LoadResult> work) {
        if (closed) {
            throw new StoreException.Unavailable("the loader is closed", null);
        }
        return database.transaction(Request.ownersChange(operation, clusterId), session -> {
            endIfOrphaned(session);
            LoadResult result = permitted(session);
            if (result == LoadResult.LOADED) {
                result = work.run(session);
            }
            if (result == LoadResult.LOADED) {
                session.countRows(rows);
            } else {
                session.handle().rollback();
            }
            return result;
        });
    }

    private void endIfOrphaned(Session session) {
        Optional<Duration> limit = database.requestLimit();
        session.update(END_IF_ORPHANED)
                .bind("silence", Math.min(limit.orElse(LONGEST_SILENCE).toMillis(), LONGEST_SILENCE.toMillis()))
                .bind("limit", limit.orElse(Duration.ZERO).toMillis())
                .execute();
    }

    private LoadResult permitted(Session session) {
        if (bindClaim(session.update(RENEW)).execute() == 0) {
            return LoadResult.CLAIM_LOST;
        }
        Optional<String> state = session.query(LOCK_STATE)
                .bind("clusterId", clusterId)
                .mapTo(String.class)
                .findOne();
        return state.equals(Optional.of(StateCodes.word(during))) ? LoadResult.LOADED : LoadResult.NOT_IMPORTING;
    }

    @Override
    public void close() {
        if (!closed) {
            closed = true;
            twiceIfUnknown(() -> database.update(
                    Request.ownersChange("import.release", clusterId), session -> bindClaim(session.update(RELEASE))));
        }
    }

    /** Our token makes it safe to take or release the claim twice, whereas a claim that nobody knows of blocks the next run. */
    private static <T> T twiceIfUnknown(Supplier<T> request) {
        try {
            return request.get();
        } catch (StoreException.OutcomeUnknown e) {
            return request.get();
        }
    }
}
