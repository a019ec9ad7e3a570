package dev.shelfmark.jdbc.connection;

import dev.shelfmark.store.StoreContext.Role;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Set;
import org.postgresql.PGConnection;

/**
 * The state of the server behind a connection, found with a query. We cannot rely on the parameters that are announced
 * at login, because PgBouncer repeats the values that it saw first, such as {@code in_hot_standby=on} after a
 * promotion.
 *
 * @param writable whether the server is a primary that accepts changes
 * @param readOnlyLogin whether the server is a primary, but this login's own setting forbids changes
 * @param pooled whether the connection goes through a pooler
 */
record ServerStatus(boolean writable, boolean readOnlyLogin, boolean pooled) {

    /** Runs before the search path is set, so each name has its schema. A standby's transactions are read-only too. */
    private static final String SELECT =
            "select pg_catalog.current_setting('transaction_read_only'), pg_catalog.pg_backend_pid()";

    private static final String WHY_READ_ONLY = """
            select pg_catalog.pg_is_in_recovery(), source
            from pg_catalog.pg_settings
            where name operator(pg_catalog.=) 'default_transaction_read_only'
            """;

    /**
     * The sources that show that a setting comes from ALTER ROLE or the connection's options, and not from a
     * switchover.
     */
    private static final Set<String> OF_LOGIN = Set.of("user", "database user", "client");

    /** Asks the server, with one round trip, or with two if it is read-only. */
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
     * Whether a client may treat the server as the primary. A read-only login hides whether a switchover has also fenced the
     * server. So it is accepted only from a client that deletes nothing, and only if the URL offers no other server.
     */
    boolean isPrimaryFor(Role client, PostgresUrl url) {
        return writable
                || (readOnlyLogin && client == Role.READER && url.hosts().size() == 1);
    }
}
