package dev.shelfmark.jdbc.cluster;

import dev.shelfmark.jdbc.connection.Database;
import dev.shelfmark.jdbc.connection.Replication;
import dev.shelfmark.jdbc.connection.Request;
import dev.shelfmark.jdbc.connection.RowReader;
import dev.shelfmark.jdbc.connection.ServerWatch;
import dev.shelfmark.jdbc.connection.Session;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.cluster.BrokerRecord;
import dev.shelfmark.store.cluster.BrokerRegistration;
import dev.shelfmark.store.cluster.BrokerStatus;
import dev.shelfmark.store.cluster.CoordinationState;
import dev.shelfmark.store.cluster.DatabaseServer;
import dev.shelfmark.store.cluster.RepairLock;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.StringJoiner;
import java.util.function.Function;
import org.jdbi.v3.core.statement.Update;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes a cluster's coordination state: the catalogue's id, the repair lock and the brokers' records.
 * {@link CoordinationColumns} lists the columns.
 */
public final class CoordinationDao {

    private static final Set<String> STATUS =
            CoordinationColumns.of(BrokerStatus.NONE).keySet();
    private static final Set<String> REGISTRATION =
            CoordinationColumns.of(BrokerRegistration.NONE).keySet();
    private static final Set<String> LOCK_COLUMNS =
            CoordinationColumns.ofRepairLock(List.of()).keySet();

    /**
     * Returns one row for each broker, or a single row if there are no brokers. The repair lock may list many
     * partitions, so only the first row includes it.
     */
    private static final String FIND = """
            with server as materialized (<server>)
            select server_id, c.id, c.replaces, f.repair_lock_revision, <lock>, b.broker_id, b.counter, <broker>
            from server
            cross join <schema>.catalogue_id c
            left join <schema>.broker_coordination b on b.cluster_id = c.cluster_id
            left join <schema>.catalogue_id f on f.cluster_id = c.cluster_id
              and b.broker_id is not distinct from (select min(broker_id) from <schema>.broker_coordination where cluster_id = :clusterId)
            where c.cluster_id = :clusterId
            order by b.broker_id
            """.replace("<lock>", each(LOCK_COLUMNS, "f.?"))
            .replace("<broker>", each(STATUS, "b.?") + ", " + each(REGISTRATION, "b.?"));

    private static final String FIND_WITH_SERVER = FIND.replace("<server>", ServerWatch.IDENTIFY);
    private static final String FIND_WITHOUT_SERVER = FIND.replace("<server>", ServerWatch.UNIDENTIFIED);

    private static final String INIT_ID = """
            insert into <schema>.catalogue_id (cluster_id, id, replaces)
            values (:clusterId, :id, :replaces)
            on conflict (cluster_id) do nothing
            """;

    private static final String REPLACE_ID = """
            update <schema>.catalogue_id
            set id = :id, replaces = :replaces, <assignments>
            where cluster_id = :clusterId and id = :current
            """.replace("<assignments>", each(LOCK_COLUMNS, "? = null"));

    private static final String PUT_REPAIR_LOCK = """
            update <schema>.catalogue_id
            set repair_lock_revision = :revision, <assignments>
            where cluster_id = :clusterId and repair_lock_revision = :revision - 1
            """.replace("<assignments>", each(LOCK_COLUMNS, "? = :?"));

    private static final String PUT_STATUS = withColumns(STATUS, """
            insert into <schema>.broker_coordination as last (cluster_id, broker_id, counter, <columns>)
            values (:clusterId, :brokerId, :counter, <values>)
            on conflict (cluster_id, broker_id) do update
            set counter = excluded.counter, <assignments>
            where last.counter <= excluded.counter
            """);

    private static final String PUT_REGISTRATION = withColumns(REGISTRATION, """
            insert into <schema>.broker_coordination (cluster_id, broker_id, <columns>)
            values (:clusterId, :brokerId, <values>)
            on conflict (cluster_id, broker_id) do update
            set <assignments>
            """);

    private final Database database;

    public CoordinationDao(Database database) {
        this.database = database;
    }

    private static String withColumns(Set<String> columns, String upsert) {
        return upsert.replace("<columns>", each(columns, "?"))
                .replace("<values>", each(columns, ":?"))
                .replace("<assignments>", each(columns, "? = excluded.?"));
    }

    /**
     * Repeats a pattern for each column, and replaces {@code ?} with the column's name. For example, {@code b.?} gives
     * {@code b.x, b.y}.
     */
    private static String each(Collection<String> columns, String pattern) {
        StringJoiner list = new StringJoiner(", ");
        for (String column : columns) {
            list.add(pattern.replace("?", column));
        }
        return list.toString();
    }

    /** Returns a cluster's coordination state, or empty if its catalogue has no id. */
    public Optional<CoordinationState> find(String clusterId) {
        long serverChanges = database.servers().changes();
        return database.run(
                Request.read("coordination", clusterId).ofPoll(), session -> find(session, clusterId, serverChanges));
    }

    private Optional<CoordinationState> find(Session session, String clusterId, long serverChanges) {
        ServerWatch servers = database.servers();
        Optional<CoordinationState> found = session.query(
                        servers.isIdentifiable() ? FIND_WITH_SERVER : FIND_WITHOUT_SERVER)
                .bind("clusterId", clusterId)
                .map(session.counting(row -> readCoordination(clusterId, row)))
                .findFirst();
        found.ifPresent(coordination -> servers.confirm(coordination.server(), serverChanges));
        return found;
    }

    /** Builds the state from the current row and all remaining rows, one for each broker. */
    private CoordinationState readCoordination(String clusterId, ResultSet row) throws SQLException {
        String id = row.getString("id");
        Set<String> replaces = TextualId.split(row.getString("replaces"));
        RepairLock repairLock = readRepairLock(clusterId, row);
        DatabaseServer server = database.servers().read(row);
        List<BrokerRecord> brokers = new ArrayList<>();
        do {
            int broker = row.getInt("broker_id");
            if (!row.wasNull()) {
                brokers.add(
                        readStatus(clusterId, broker, row).withRegistration(readRegistration(clusterId, broker, row)));
            }
        } while (row.next());
        return new CoordinationState(id, replaces, brokers, repairLock, server);
    }

    private static RepairLock readRepairLock(String clusterId, ResultSet row) throws SQLException {
        try {
            return CoordinationColumns.readRepairLock(clusterId, row);
        } catch (RuntimeException e) {
            throw CoordinationState.unreadable("the row of cluster " + clusterId + " in table catalogue_id", e);
        }
    }

    private static BrokerRecord readStatus(String clusterId, int broker, ResultSet row) throws SQLException {
        try {
            return new BrokerRecord(broker, row.getLong("counter"), CoordinationColumns.readStatus(clusterId, row));
        } catch (RuntimeException e) {
            throw unreadable(clusterId, broker, e);
        }
    }

    private static BrokerRegistration readRegistration(String clusterId, int broker, ResultSet row)
            throws SQLException {
        try {
            return CoordinationColumns.readRegistration(row);
        } catch (RuntimeException e) {
            throw unreadable(clusterId, broker, e);
        }
    }

    private static StoreException unreadable(String clusterId, int broker, RuntimeException cause) {
        return CoordinationState.unreadable(
                "the row of broker " + broker + " of cluster " + clusterId + " in table broker_coordination", cause);
    }

    /** Resets any status, registration or repair lock that cannot be read. The brokers' counters are kept. */
    public void discardUnreadable(String clusterId) {
        List<List<Runnable>> resets = database.run(
                Request.read("coordination", clusterId).ofPoll(),
                session -> session.query(FIND_WITHOUT_SERVER)
                        .bind("clusterId", clusterId)
                        .map(session.counting(row -> resetsOf(clusterId, row)))
                        .list());
        resets.forEach(ofRow -> ofRow.forEach(Runnable::run));
    }

    /** Returns the writes that reset the unreadable parts of a row. */
    private List<Runnable> resetsOf(String clusterId, ResultSet row) throws SQLException {
        Request request = Request.ownersChange("coordination.discard", clusterId);
        List<Runnable> resets = new ArrayList<>();
        if (!isReadable(row, each -> readRepairLock(clusterId, each))) {
            String id = row.getString("id");
            Set<String> replaces = TextualId.split(row.getString("replaces"));
            resets.add(() -> putId(request, clusterId, id, id, replaces));
        }
        Integer broker = row.getObject("broker_id", Integer.class);
        if (broker != null && !isReadable(row, each -> readStatus(clusterId, broker, each))) {
            long counter = Math.max(0, row.getLong("counter"));
            resets.add(() -> put(clusterId, new BrokerRecord(broker, counter, BrokerStatus.NONE)));
        }
        if (broker != null && !isReadable(row, each -> readRegistration(clusterId, broker, each))) {
            resets.add(() -> put(request, clusterId, broker, BrokerRegistration.NONE));
        }
        return resets;
    }

    private static boolean isReadable(ResultSet row, RowReader<?> part) throws SQLException {
        try {
            part.read(row);
            return true;
        } catch (StoreException.Corrupt e) {
            return false;
        }
    }

    /**
     * Sets the catalogue's id, and releases the repair lock.
     *
     * @param current the id that the catalogue is expected to have, or null if it should have none yet
     * @return false if the stored id does not match {@code current}
     */
    public boolean putId(Request request, String clusterId, @Nullable String current, String id, Set<String> replaces) {
        int written = database.update(
                request,
                session -> session.update(current == null ? INIT_ID : REPLACE_ID)
                        .bind("clusterId", clusterId)
                        .bind("current", current)
                        .bind("id", id)
                        .bind("replaces", TextualId.join(replaces))
                        .addCustomizer(Replication.CHECK));
        return written == 1;
    }

    /**
     * Writes the repair lock if the stored lock is exactly one revision behind, and returns whether the write
     * succeeded.
     */
    public boolean putRepairLock(String clusterId, RepairLock next) {
        int written = database.update(
                Request.ownersChange("coordination.repair-lock", clusterId),
                session -> bind(session.update(PUT_REPAIR_LOCK), CoordinationColumns.ofRepairLock(next.partitions()))
                        .bind("clusterId", clusterId)
                        .bind("revision", next.revision()));
        return written == 1;
    }

    /** Writes a broker's counter and status, unless the stored counter is higher. The registration is left alone. */
    public void put(String clusterId, BrokerRecord brokerRecord) {
        write(
                Request.change("coordination.put", "broker " + brokerRecord.brokerId() + " of cluster " + clusterId)
                        .ofPoll(),
                session -> bind(session.update(PUT_STATUS), CoordinationColumns.of(brokerRecord.status()))
                        .bind("clusterId", clusterId)
                        .bind("brokerId", brokerRecord.brokerId())
                        .bind("counter", brokerRecord.counter()));
    }

    public void put(Request request, String clusterId, int brokerId, BrokerRegistration registration) {
        write(
                request,
                session -> bind(session.update(PUT_REGISTRATION), CoordinationColumns.of(registration))
                        .bind("clusterId", clusterId)
                        .bind("brokerId", brokerId));
    }

    private void write(Request request, Function<Session, Update> statement) {
        database.update(request, session -> statement.apply(session).addCustomizer(Replication.CHECK));
    }

    private static Update bind(Update statement, Map<String, @Nullable Object> columns) {
        columns.forEach(statement::bind);
        return statement;
    }
}
