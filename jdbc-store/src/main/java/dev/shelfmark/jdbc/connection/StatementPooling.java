package dev.shelfmark.jdbc.connection;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Set;
import org.postgresql.PGConnection;
import org.postgresql.PGStatement;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a connection pooler from mixing up prepared statements. pgjdbc names them S_1, S_2 and so on, starting again
 * for each connection. If a pooler shares server connections between clients and passes these names through, a client
 * can run a different statement that another client prepared under the same name, and silently get the wrong result.
 * Poolers that rename the statements are safe. Behind any other pooler, prepared statements are switched off.
 * Thread-safe.
 */
final class StatementPooling {

    private static final Logger LOG = LoggerFactory.getLogger(StatementPooling.class);

    /** SQLSTATEs: the prepared statement already exists, or does not exist. */
    private static final Set<String> MIXED_UP = Set.of("42P05", "26000");

    /** Looks for pgjdbc's statement names on the server connection that runs this query. */
    private static final String SELECT =
            "select exists (select from pg_prepared_statements where left(name, 2) = 'S_')";

    /**
     * Once a probe has found that the pooler passes names through, we stop probing, because each further probe would
     * leave an error in the server's log.
     */
    private volatile boolean namesPassThrough;

    /** Switches prepared statements off on a new connection to a pooler, unless the pooler renames them. */
    void makeSafe(Connection pooled) throws SQLException {
        PGConnection driver = pooled.unwrap(PGConnection.class);
        if (!namesPassThrough && driver.getPrepareThreshold() != 0 && findsDriversNames(pooled)) {
            namesPassThrough = true;
            LOG.info("The connection pooler does not support prepared statements, so they are turned off;"
                    + " see docs/guides/postgresql.md#pgbouncer");
        }
        if (namesPassThrough) {
            driver.setPrepareThreshold(0);
        }
    }

    private static boolean findsDriversNames(Connection connection) throws SQLException {
        try (PreparedStatement select = connection.prepareStatement(SELECT)) {
            select.unwrap(PGStatement.class).setPrepareThreshold(1);
            try (ResultSet row = select.executeQuery()) {
                return row.next() && row.getBoolean(1);
            }
        } catch (SQLException e) {
            if (MIXED_UP.contains(SqlErrors.state(e))) {
                return true;
            }
            throw e;
        }
    }
}
