package dev.shelfmark.jdbc.partition;

import dev.shelfmark.jdbc.connection.Database;
import dev.shelfmark.jdbc.connection.Request;

/** Deletes expired rows. Brokers that purge at the same time share the work. */
public final class PurgeDao {

    /**
     * Deletes the rows of deleted segments once they have been kept for the configured time. Rows that another broker
     * has locked for its own purge are skipped. A row that is restored during the purge stays, because
     * {@code for update} checks the condition again on the row's latest version, and then keeps the row from changing.
     *
     * <p>The keys are passed as arrays because the planner cannot see their length, so it assumes that they are short
     * and looks up each row by its key. With a plain join, it would expect a tenth of all expired rows, and scan the
     * whole table.
     */
    public static final String PURGE = """
            with due as materialized (
              select partition_id, segment_id
              from <schema>.segment
              where deleted_from = :clusterId and deleted_at < now() - :retentionMillis * interval '1 millisecond'
              order by deleted_at
              limit :limit
              for update skip locked
            )
            delete from <schema>.segment
            using unnest(array(select partition_id from due), array(select segment_id from due)) as d (partition_id, segment_id)
            where segment.partition_id = d.partition_id and segment.segment_id = d.segment_id
            """;

    /**
     * Deletes expired history rows like {@link #PURGE}. Brokers may delete them only through a view that shows nothing
     * else.
     */
    public static final String PURGE_CHANGES = purgeOf("expired_state_change");

    public static final String PURGE_GROUPS = purgeOf("expired_state_change_group");

    private final Database database;
    private final long retentionMillis;

    /** @param retentionMillis how long the rows of deleted segments are kept */
    public PurgeDao(Database database, long retentionMillis) {
        this.database = database;
        this.retentionMillis = retentionMillis;
    }

    private static String purgeOf(String table) {
        return """
            with due as materialized (
              select partition_id, version
              from <schema>.{table}
              where expires_at <= now()
              order by expires_at
              limit :limit
              for update skip locked
            )
            delete from <schema>.{table}
            using unnest(array(select partition_id from due), array(select version from due)) as d (partition_id, version)
            where {table}.partition_id = d.partition_id and {table}.version = d.version
            """.replace("{table}", table);
    }

    /** Purges up to {@code limit} expired rows of deleted segments, and returns how many were purged. */
    public int purgeDeleted(String clusterId, int limit) {
        // Declared as a read, because an unknown outcome does no harm: the next purge deletes whatever is left.
        return database.update(
                Request.read("purge", clusterId),
                session -> session.update(PURGE)
                        .bind("clusterId", clusterId)
                        .bind("retentionMillis", retentionMillis)
                        .bind("limit", limit));
    }

    /** Purges up to {@code limit} expired history rows, and returns how many were purged. */
    public int purgeHistory(int limit) {
        int purged = purgeHistory(PURGE_CHANGES, limit);
        return purged < limit ? purged + purgeHistory(PURGE_GROUPS, limit - purged) : purged;
    }

    private int purgeHistory(String statement, int limit) {
        return database.update(
                Request.read("purge.history", ""),
                session -> session.update(statement).bind("limit", limit));
    }
}
