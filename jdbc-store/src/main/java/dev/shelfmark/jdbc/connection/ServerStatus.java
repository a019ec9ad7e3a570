package dev.shelfmark.jdbc.connection;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import org.postgresql.PGConnection;

/**
 * The state of the server behind a connection, found with a query. We cannot rely on the parameters that are announced
 * at login, because PgBouncer repeats the values that it saw first, such as {@code in_hot_standby=on} after a
 * promotion.
 *
 * @param writable whether the server is a primary that accepts changes
 * @param pooled whether the connection goes through a pooler
 */
record ServerStatus(boolean writable, boolean pooled) {

    /**
     * The names are qualified because this runs before the search path is set. A standby's transactions are read-only
     * too.
     */
    private static final String SELECT =
            "select pg_catalog.current_setting('transaction_read_only'), pg_catalog.pg_backend_pid()";

    /** Asks the server, with one round trip. */
    static ServerStatus of(Connection connection) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(SELECT)) {
            row.next();
            // A pooler gives its clients process ids of its own.
            int announcedPid = connection.unwrap(PGConnection.class).getBackendPID();
            return new ServerStatus("off".equals(row.getString(1)), row.getInt(2) != announcedPid);
        }
    }
}
