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
 * @param writable whether the server is a primary that accepts changes
 * @param readOnlyLogin whether the server is a primary, but this login's own setting forbids changes
 * @param pooled whether the connection goes through a pooler
 */
record ServerStatus(boolean writable, boolean readOnlyLogin, boolean pooled) {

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
            return new ServerStatus(writable, !writable && isReadOnlyLogin(connection), pooled);
        }
    }

    private static boolean isReadOnlyLogin(Connection connection) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(WHY_READ_ONLY)) {
            return row.next() && !row.getBoolean(1) && OF_LOGIN.contains(row.getString(2));
        }
    }

    /**
     * Whether a client may treat the server as the primary. With a read-only login, we cannot tell whether a switchover
     * has also made the server itself read-only, in which case its data may be stale. We therefore accept such a login
     * only from a client that changes nothing, and only if the URL lists no other server.
     */
    boolean isPrimaryFor(Role client, PostgresUrl url) {
        return writable
                || (readOnlyLogin && client == Role.READER && url.hosts().size() == 1);
    }
}
