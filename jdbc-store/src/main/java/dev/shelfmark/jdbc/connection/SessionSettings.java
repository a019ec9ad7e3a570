package dev.shelfmark.jdbc.connection;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;

/**
 * The server settings that Shelfmark needs. On a direct connection, we set them for the session. Behind a pooler,
 * session settings would be lost or would affect other clients, and poolers do not pass on start-up options either. For
 * that case, roles.sql gives the roles the same settings.
 */
final class SessionSettings {

    /**
     * Plans each statement once, because one plan is right for all values and planning takes several times as long as
     * execution.
     *
     * <p>Such a generic plan is based on averages, and may be older than the data. Every statement of a broker can use
     * an index, so sequential scans are disabled: a table that was small or empty when the plan was made would
     * otherwise be scanned later. JIT compilation is off because it takes 100 ms, while our statements run for less
     * than 1 ms.
     */
    private static final String PLANS =
            "set plan_cache_mode = force_generic_plan; set enable_seqscan = off; set jit = off;";

    /**
     * Fails a query if a row-level security policy would hide rows, because hidden rows would look like missing ones.
     */
    private static final String WHOLE_ANSWERS = "set row_security = off;";

    /**
     * Resolves functions and operators only in pg_catalog. PostgreSQL prefers the function whose parameters fit best,
     * wherever it is on the search path. With the default search path, another role could therefore plant a function in
     * the schema {@code public}, and have it run with our privileges.
     */
    private static final String OWN_NAMES = "set search_path = pg_catalog, pg_temp;";

    /**
     * Makes sure that we receive warnings, because a warning is the only sign that a commit stopped waiting for the
     * standby. See {@link Replication}.
     */
    private static final String WARNINGS = "set client_min_messages = warning;";

    private final String statements;

    SessionSettings(JdbcStoreConfig config) {
        Duration idle = config.duration(JdbcStoreConfig.IDLE_IN_TRANSACTION_TIMEOUT);
        statements = PLANS
                + WHOLE_ANSWERS
                + OWN_NAMES
                + WARNINGS
                + limit("statement_timeout", config.duration(JdbcStoreConfig.STATEMENT_TIMEOUT))
                + limit("lock_timeout", config.duration(JdbcStoreConfig.LOCK_TIMEOUT))
                + limit("idle_in_transaction_session_timeout", idle);
    }

    private static String limit(String name, Duration limit) {
        return limit.isZero() ? "" : "set " + name + " = " + limit.toMillis() + ";";
    }

    /** Applies the settings to a direct connection, with one round trip. */
    void apply(Connection connection) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(statements);
        }
    }
}
