package dev.shelfmark.jdbc.connection;

import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.cluster.DatabaseServer;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects failovers by tracking which server the pool's connections reach, and counts how often that server has
 * changed. We identify the server for each new connection, and again with each poll, because a pooler can switch
 * servers behind an open connection. Thread-safe.
 */
public final class ServerWatch {

    /**
     * Selects {@code server_id}, and needs no privilege. The id consists of the system identifier, the database's oid,
     * and the timeline, which a promotion changes. We take the timeline from the name of a WAL file, because the
     * control file shows a new timeline only after the next checkpoint.
     */
    public static final String IDENTIFY = """
            select (select system_identifier from pg_catalog.pg_control_system())
                   || '/' || (select oid from pg_catalog.pg_database where datname = current_database())
                   || '/' || case when pg_is_in_recovery() then 'standby' else left(pg_walfile_name('0/1'), 8) end as server_id""";

    /** Selects an empty {@code server_id}, for a server that cannot be identified. */
    public static final String UNIDENTIFIED = "select '' as server_id";

    private static final Logger LOG = LoggerFactory.getLogger(ServerWatch.class);

    /**
     * The SQLSTATEs that mean the server cannot run {@link #IDENTIFY}: feature not supported, unknown function, missing
     * privilege, feature switched off, and internal error.
     */
    private static final Set<String> NOT_OFFERED =
            Set.of("0A000", "42883", SqlErrors.INSUFFICIENT_PRIVILEGE, "55000", "XX000");

    private final SchemaName schema;
    private final Runnable dropConnections;
    private volatile @Nullable String serverId;
    private volatile long changes;

    ServerWatch(SchemaName schema, Runnable dropConnections) {
        this.schema = schema;
        this.dropConnections = dropConnections;
    }

    public long changes() {
        return changes;
    }

    /** Whether the server of the latest connection supports {@link #IDENTIFY}. */
    public boolean isIdentifiable() {
        return !"".equals(serverId);
    }

    /**
     * Reads the result of {@link #IDENTIFY}. We append the schema's name to the id, because each schema holds a
     * separate catalogue.
     */
    public DatabaseServer read(ResultSet row) throws SQLException {
        String id = row.getString("server_id");
        if (id == null || id.isEmpty()) {
            return DatabaseServer.UNKNOWN;
        }
        return new DatabaseServer(id + "/" + schema.name());
    }

    /** Identifies the server of a new connection, before the connection enters the pool. */
    void examine(Connection connection) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(IDENTIFY)) {
            switchTo(row.next() ? read(row) : DatabaseServer.UNKNOWN);
        } catch (SQLException e) {
            if (!NOT_OFFERED.contains(SqlErrors.state(e))) {
                throw e;
            }
            if (isIdentifiable()) {
                LOG.info(
                        "Cannot identify the PostgreSQL server ({}). A failover is detected only if it"
                                + " loses commits; see docs/guides/postgresql.md#failover",
                        e.getMessage());
            }
            switchTo(DatabaseServer.UNKNOWN);
        }
    }

    /**
     * Records which server answered a request.
     *
     * @param changesAtStart the value of {@link #changes()} when the request began
     * @throws StoreException.Unavailable if the server has changed
     */
    public synchronized void confirm(DatabaseServer answered, long changesAtStart) {
        // A late response from the former server must not count as another change.
        requireUnchanged(changesAtStart);
        switchTo(answered);
        requireUnchanged(changesAtStart);
    }

    /**
     * Throws {@link StoreException.Unavailable} if the server has changed since {@link #changes} returned
     * {@code changesAtStart}.
     */
    void requireUnchanged(long changesAtStart) {
        if (changes != changesAtStart) {
            throw new StoreException.Unavailable(
                    "the PostgreSQL server has changed, as after a failover; this request changed nothing", null);
        }
    }

    private synchronized void switchTo(DatabaseServer server) {
        String former = serverId;
        serverId = server.id();
        if (former != null && !former.equals(server.id())) {
            // Drop the connections first, so that a request that sees the new count cannot get a connection to the
            // former server.
            dropConnections.run();
            changes = changes + 1;
            LOG.info("The PostgreSQL server has changed: it is now '{}', and was '{}'", server.id(), former);
        }
    }
}
