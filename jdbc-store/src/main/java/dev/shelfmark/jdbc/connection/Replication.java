package dev.shelfmark.jdbc.connection;

import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.SQLWarning;
import java.sql.Statement;
import java.time.Duration;
import org.jdbi.v3.core.statement.StatementContext;
import org.jdbi.v3.core.statement.StatementCustomizer;
import org.postgresql.util.PSQLWarning;
import org.postgresql.util.ServerErrorMessage;

/**
 * Detects commits that may not have reached the synchronous standby. If a commit is cancelled while it waits for its
 * synchronous standby, PostgreSQL applies it on the primary and reports success with a warning. A failover would then
 * lose the commit.
 */
public final class Replication {

    /** SQLSTATE: statement completion unknown. */
    private static final String UNKNOWN = "40003";

    /** Writes a WAL record without changing any data, so that its commit waits for the standby like any other. */
    private static final String WAIT = "select pg_logical_emit_message(true, 'shelfmark', '')";

    /**
     * The PostgreSQL function that issues the warning. We match its name, because the warning's text depends on the
     * language.
     */
    private static final String WAITING_ROUTINE = "SyncRepWaitForLSN";

    private static final String SEES_SESSIONS = "select has_table_privilege('pg_catalog.pg_stat_activity', 'select')";

    private static final String STALLED_COMMITS = """
            select count(*) from pg_catalog.pg_stat_activity
            where usename = session_user and wait_event = 'SyncRep'
              and coalesce(query_start, backend_start) < now() - :millis * interval '1 millisecond'""";

    /** Makes a statement fail with an unknown outcome if its change may not be on the standby. */
    public static final StatementCustomizer CHECK = new StatementCustomizer() {
        @Override
        public void afterExecution(PreparedStatement statement, StatementContext context) throws SQLException {
            check(statement);
        }
    };

    private Replication() {}

    /** Throws if the server has stopped waiting for the standby to confirm a change that was just made. */
    private static void check(Statement change) throws SQLException {
        for (SQLWarning warning = change.getWarnings(); warning != null; warning = warning.getNextWarning()) {
            if (isCancelledWait(warning)) {
                throw new SQLException(
                        "the change may not be on any standby yet: " + warning.getMessage(), UNKNOWN, warning);
            }
        }
    }

    /** Waits until all earlier commits have reached the standby. Throws if the server gives up waiting. */
    static void await(Session session) {
        session.update(WAIT).addCustomizer(CHECK).execute();
    }

    /**
     * Whether a warning may mean that the wait for the standby was cancelled. If the warning's origin is unknown, we
     * assume so.
     */
    static boolean isCancelledWait(SQLWarning warning) {
        if (!SqlErrors.state(warning).startsWith("01")) {
            return false;
        }
        ServerErrorMessage message = warning instanceof PSQLWarning sent ? sent.getServerErrorMessage() : null;
        return message == null || message.getRoutine() == null || WAITING_ROUTINE.equals(message.getRoutine());
    }

    /**
     * Throws if one of this role's commits has been waiting for the standby for longer than {@code limit}. The server
     * keeps the waiting session even after the client has disconnected or the statement timeout has passed, so every
     * further commit would use up another session. We do not cancel the wait, because other brokers would then see a
     * change that a failover can still lose.
     */
    static void requireNoStalledCommits(Session session, Duration limit) throws SQLException {
        if (!session.query(SEES_SESSIONS).mapTo(Boolean.class).one()) {
            return;
        }
        long stalled = session.query(STALLED_COMMITS)
                .bind("millis", limit.toMillis())
                .mapTo(Long.class)
                .one();
        if (stalled > 0) {
            throw new SQLException("commits that still wait for it: " + stalled);
        }
    }
}
