package dev.shelfmark.jdbc.connection;

import dev.shelfmark.store.CommitId;
import java.sql.ResultSet;
import java.sql.SQLException;
import org.jdbi.v3.core.JdbiException;

/**
 * Tracks whether the schema has the column {@code topic_partition.stamp}, which version 2 lacks. The column can appear
 * while brokers run, with {@code shelfmark upgrade-schema}, and disappear again if a failover loses the upgrade. Every
 * read of a head shows whether the column exists, so no extra request is needed. Thread-safe.
 */
public final class StampColumn {

    /** Selects the stamp of the table {@code p}. Through JSON, it is null instead of an error where the column is missing. */
    public static final String SELECTED = "cast(to_jsonb(p) ->> 'stamp' as bigint) as stamp";

    private static final int FIRST_SCHEMA_VERSION = 3;

    private volatile boolean exists = true;

    StampColumn() {}

    /** Records a schema version that was just read. */
    public void onSchemaVersion(int version) {
        exists = version >= FIRST_SCHEMA_VERSION;
    }

    /** Returns the {@link #SELECTED} stamp of a row. */
    public long read(ResultSet row) throws SQLException {
        Long stamp = row.getObject("stamp", Long.class);
        exists = stamp != null;
        return stamp == null ? CommitId.NO_STAMP : stamp;
    }

    /** Runs the work that names the column, or the other work if the column is missing. Both must be in autocommit mode. */
    public <T> T run(Session session, Session.Work<T> withColumn, Session.Work<T> withoutColumn) throws SQLException {
        if (exists) {
            try {
                return withColumn.run(session);
            } catch (JdbiException e) {
                if (!SqlErrors.missesColumn(e)) {
                    throw e;
                }
                exists = false;
            }
        }
        return withoutColumn.run(session);
    }
}
