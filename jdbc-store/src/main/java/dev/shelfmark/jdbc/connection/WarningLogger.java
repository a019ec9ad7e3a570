package dev.shelfmark.jdbc.connection;

import dev.shelfmark.errors.LogThrottle;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.SQLWarning;
import java.time.Duration;
import org.jdbi.v3.core.statement.StatementContext;
import org.jdbi.v3.core.statement.StatementCustomizer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs the server's general warnings, but at most one an hour, because the warning about an approaching transaction id
 * wraparound comes with every commit.
 */
final class WarningLogger implements StatementCustomizer {

    private static final Logger LOG = LoggerFactory.getLogger(WarningLogger.class);
    private static final String GENERAL_WARNING = "01000";

    private final LogThrottle throttle = new LogThrottle(Duration.ofHours(1));

    @Override
    public void afterExecution(PreparedStatement statement, StatementContext context) throws SQLException {
        for (SQLWarning warning = statement.getWarnings(); warning != null; warning = warning.getNextWarning()) {
            if (GENERAL_WARNING.equals(warning.getSQLState()) && !Replication.isCancelledWait(warning)) {
                String message = String.valueOf(warning.getMessage()).replaceAll("\\p{Cntrl}", " ");
                throttle.log(
                        this, omitted -> LOG.warn("PostgreSQL warns: {}. Tell the database's administrator.", message));
            }
        }
    }
}
