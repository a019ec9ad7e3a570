package dev.shelfmark.jdbc.connection;

import dev.shelfmark.store.StoreContext.Role;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Set;
import org.postgresql.PGConnection;

/**
 * Describes the server behind a connection, as determined by a query. We cannot rely on the parameters that the server
 * announces at login, because PgBouncer repeats the values that it saw first. For example, it still reports
 * {@code in_hot_standby=on} after a promotion.
 *
 * @param access whether the server accepts changes, and if not, why
 * @param pooled whether the connection goes through a pooler
 */
record ServerStatus(Access access, boolean pooled) {

    /** What a connection may do. */
    enum Access {
        WRITABLE,
        /** The server is a primary, but this login's own setting forbids changes. */
        READ_ONLY_LOGIN,
        /** The server or the database refuses everybody's changes, for example because its disk is full, or after a switchover. */
        READ_ONLY_SERVER,
        STANDBY
    }

    /**
     * The names are schema-qualified, because this query runs before the search path is set. The query also detects a
     * standby, because all transactions on a standby are read-only.
     */
    private static final String SELECT =
            "select pg_catalog.current_setting('transaction_read_only'), pg_catalog.pg_backend_pid()";

    private static final String WHY_READ_ONLY = """
            select pg_catalog.pg_is_in_recovery(), source
            from pg_catalog.pg_settings
            where name operator(pg_catalog.=) 'default_transaction_read_only'
            """;

    /**
     * The values of {@code pg_settings.source} for a setting that comes from ALTER ROLE or the connection's options. A
     * switchover would make the whole server or database read-only instead.
     */
    private static final Set<String> OF_LOGIN = Set.of("user", "database user", "client");

    /** Queries the server's status. This takes one round trip, or two if the server is read-only. */
    static ServerStatus of(Connection connection) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(SELECT)) {
            row.next();
            boolean writable = "off".equals(row.getString(1));
            // A pooler gives its clients process ids of its own.
            boolean pooled =
                    row.getInt(2) != connection.unwrap(PGConnection.class).getBackendPID();
            return new ServerStatus(writable ? Access.WRITABLE : whyReadOnly(connection), pooled);
        }
    }

    private static Access whyReadOnly(Connection connection) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(WHY_READ_ONLY)) {
            if (!row.next() || row.getBoolean(1)) {
                return Access.STANDBY;
            }
            return OF_LOGIN.contains(row.getString(2)) ? Access.READ_ONLY_LOGIN : Access.READ_ONLY_SERVER;
        }
    }

    /**
     * Whether a client may treat the server as the primary. A read-only server or login may hide a switchover, in which case
     * the data is stale. We therefore accept one only from a client that changes nothing, and only if the URL lists no other server.
     */
    boolean isPrimaryFor(Role client, PostgresUrl url) {
        return access == Access.WRITABLE
                || (access != Access.STANDBY
                        && client == Role.READER
                        && url.hosts().size() == 1);
    }
}
