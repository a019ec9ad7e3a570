package dev.shelfmark.jdbc.connection;

import java.sql.SQLException;
import org.jdbi.v3.core.JdbiException;

/**
 * Chooses between the statements for two versions of the schema. The version changes under running brokers: with
 * {@code shelfmark upgrade-schema}, and back with a failover that loses the upgrade. A statement that misses a column
 * shows that. Thread-safe.
 */
public final class VersionedStatements {

    /** Until it is read, the schema is taken for the latest. */
    private volatile int lastSeen = Integer.MAX_VALUE;

    VersionedStatements() {}

    /** Takes note of a schema version that was just read. */
    public void assumeVersion(int version) {
        lastSeen = version;
    }

    /** Whether the schema had at least this version when it was last seen. */
    public boolean hasVersion(int version) {
        return lastSeen >= version;
    }

    /**
     * Runs the work for the version that was last seen, or the other work if that misses a column.
     *
     * @param version the first version that {@code newer} is for
     */
    public <T> T run(Session session, int version, Session.Work<T> older, Session.Work<T> newer) throws SQLException {
        boolean assumed = hasVersion(version);
        try {
            return (assumed ? newer : older).run(session);
        } catch (JdbiException e) {
            if (!SqlErrors.missesColumn(e)) {
                throw e;
            }
        }
        T result = (assumed ? older : newer).run(session);
        lastSeen = assumed ? version - 1 : version;
        return result;
    }
}
