package dev.shelfmark.jdbc.connection;

import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.SQLWarning;
import java.sql.Statement;
import org.jdbi.v3.core.statement.StatementContext;
import org.jdbi.v3.core.statement.StatementCustomizer;

/**
 * Notices a commit that no standby has. If somebody cancels a commit that waits for its synchronous standby, or if it
 * waits longer than the statement timeout, PostgreSQL applies it on the primary and reports success with a warning. A
 * failover would then take it back.
 */
public final class Replication {

    /** SQLSTATE: statement completion unknown. */
    private static final String UNKNOWN = "40003";

    /** Writes to the log, and so its commit waits like any other; changes nothing. */
    private static final String WAIT = "select pg_logical_emit_message(true, 'shelfmark', '')";

    /** Makes a statement fail with an unknown outcome if its change may not be on the standby. */
    public static final StatementCustomizer CHECK = new StatementCustomizer() {
        @Override
        public void afterExecution(PreparedStatement statement, StatementContext context) throws SQLException {
            check(statement);
        }
    };

    private Replication() {}

    /** Throws if the server has warned about a change that was just made. */
    private static void check(Statement change) throws SQLException {
        for (SQLWarning warning = change.getWarnings(); warning != null; warning = warning.getNextWarning()) {
            String state = warning.getSQLState();
            if (state != null && state.startsWith("01")) {
                throw new SQLException(
                        "the change may not be on any standby yet: " + warning.getMessage(), UNKNOWN, warning);
            }
        }
    }

    /** Waits until everything that was committed before is on the standby too. Throws if the server gives up waiting. */
    static void await(Session session) {
        session.update(WAIT).addCustomizer(CHECK).execute();
    }
}
