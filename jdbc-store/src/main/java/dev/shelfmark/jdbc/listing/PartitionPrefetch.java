package dev.shelfmark.jdbc.listing;

import static dev.shelfmark.store.admin.CatalogueListing.MAX_PAGE;

import dev.shelfmark.jdbc.connection.SchemaName;
import dev.shelfmark.jdbc.connection.Session;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.admin.Prefetched;
import dev.shelfmark.store.admin.Prefetched.Scope;
import java.sql.SQLException;
import java.util.List;
import java.util.Locale;
import java.util.StringJoiner;
import java.util.stream.Stream;

/**
 * Reads a set of small partitions: their segments with one statement, and then their heads with another. Each is a COPY,
 * because the driver's result sets allocate an array for each field, and an audit reads millions of rows. A COPY takes no
 * parameters, so the values are part of its text.
 *
 * <p>A partition that fills more than a page, or has a row that cannot be understood, is left to the listing's pages.
 * They report such rows.
 */
final class PartitionPrefetch {

    /** A partition that reaches this limit has more than a page of live or of deleted segments. */
    private static final int ROWS_OF_SCAN = 2 * MAX_PAGE + 1;

    /** More than one partition can have, so the first one is always complete. */
    private static final int ROWS_OF_SET = 15 * MAX_PAGE;

    private final Session session;
    private final SchemaName schema;

    PartitionPrefetch(Session session, SchemaName schema) {
        this.session = session;
        this.schema = schema;
    }

    /** Returns the leading partitions that fit into a set, at least one. The keys belong to one cluster. */
    List<Prefetched> read(List<PartitionKey> keys, Scope scope) throws SQLException {
        List<PrefetchedRows> partitions = readSegments(keys, scope);
        if (scope == Scope.SEGMENTS_AND_HEAD) {
            readHeads(keys.subList(0, partitions.size()), partitions);
        }
        return partitions.stream().map(rows -> rows.toPrefetched(scope)).toList();
    }

    private List<PrefetchedRows> readSegments(List<PartitionKey> keys, Scope scope) throws SQLException {
        List<PrefetchedRows> partitions =
                Stream.generate(PrefetchedRows::new).limit(keys.size()).toList();
        int rows = 0;
        int lastPlace = 0;
        try (CopiedRow row = new CopiedRow(session, segmentsQuery(keys, scope))) {
            while (row.next()) {
                rows++;
                lastPlace = row.readInt();
                partitions.get(lastPlace).addSegment(row);
            }
        }
        session.countRows(rows);
        // At the limit, the partition of the last row may have more. The next set begins with it.
        return rows == ROWS_OF_SET ? partitions.subList(0, lastPlace) : partitions;
    }

    private void readHeads(List<PartitionKey> keys, List<PrefetchedRows> partitions) throws SQLException {
        int rows = 0;
        try (CopiedRow row = new CopiedRow(session, headsQuery(keys))) {
            while (row.next()) {
                rows++;
                partitions.get(row.readInt()).addHead(row);
            }
        }
        session.countRows(rows);
    }

    /**
     * Selects one row for each segment, or one without a segment if a partition is large or has none. Only the partitions
     * are sorted, so the statement reads no segments beyond its limit.
     */
    private String segmentsQuery(List<PartitionKey> keys, Scope scope) throws SQLException {
        return String.format(Locale.ROOT, """
                select p.place, p.live_segments > %d, found.*
                from (%s) p left join lateral (%s) found on true
                order by p.place
                limit %d
                """, MAX_PAGE, wanted(keys), segmentsOf(scope), ROWS_OF_SET);
    }

    private String segmentsOf(Scope scope) {
        if (scope != Scope.LIVE_SEGMENTS) {
            return segmentsWhere("true");
        }
        // Finished and unfinished segments have an index each.
        return segmentsWhere("s.deleted_at is null and s.state = 1") + " union all "
                + segmentsWhere("s.deleted_at is null and s.state <> 1");
    }

    /**
     * Selects in no order, because a sort of each partition's rows costs the server more than the caller. The place in the
     * condition keeps the planner from caching the rows of each partition, which are never needed again.
     */
    private String segmentsWhere(String condition) {
        return String.format(Locale.ROOT, """
                (
                  select s.segment_id, s.version, s.start_offset, s.end_offset,
                         s.leader_epochs, s.epoch_start_offsets, s.state, s.custom_metadata,
                         s.max_timestamp_ms, s.size_in_bytes, s.txn_index_empty, s.broker_id, s.event_timestamp_ms,
                         s.finished_version, s.deleted_at is not null
                  from %s.segment s
                  where s.partition_id = p.partition_id and p.live_segments <= %d and p.place >= 0 and %s
                  limit %d
                )
                """, schema.quoted(), MAX_PAGE, condition, ROWS_OF_SCAN);
    }

    /** Selects one row for each highest offset of a head, or one without an offset if it has none. */
    private String headsQuery(List<PartitionKey> keys) throws SQLException {
        return String.format(Locale.ROOT, """
                select p.place, p.version, p.live_segments, p.max_offset_span, p.deletion, p.topic_name, found.*
                from (%s) p left join lateral (
                  select e.leader_epoch, e.highest_offset
                  from %s.epoch_highest_offset e
                  where e.partition_id = p.partition_id and e.version > 0
                  offset 0
                ) found on true
                """, wanted(keys), schema.quoted());
    }

    /** Selects the rows of the wanted partitions, each with its place in the list of keys. */
    private String wanted(List<PartitionKey> keys) throws SQLException {
        String clusterId = session.driverConnection().escapeLiteral(keys.get(0).clusterId());
        return String.format(Locale.ROOT, """
                select wanted.first_place + (t.partition - wanted.first_partition) as place, t.*
                from (values %s) as wanted (first_place, topic_id, first_partition, last_partition)
                cross join lateral (
                  select partition_id, partition, version, live_segments, max_offset_span, deletion, topic_name
                  from %s.topic_partition
                  where cluster_id = '%s' and topic_id = wanted.topic_id
                    and partition between wanted.first_partition and wanted.last_partition
                  offset 0
                ) t
                order by place
                """, rangesOf(keys), schema.quoted(), clusterId);
    }

    /** Returns the rows of {@code wanted}. Keys that follow each other in a topic share one, and so a scan of the index. */
    private static String rangesOf(List<PartitionKey> keys) {
        StringJoiner ranges = new StringJoiner(", ");
        int first = 0;
        for (int last = 0; last < keys.size(); last++) {
            PartitionKey key = keys.get(last);
            if (last + 1 == keys.size() || !follows(keys.get(last + 1), key)) {
                int firstPartition = keys.get(first).partition();
                ranges.add("(" + first + ", uuid '" + key.topicId() + "', " + firstPartition + ", " + key.partition()
                        + ")");
                first = last + 1;
            }
        }
        return ranges.toString();
    }

    private static boolean follows(PartitionKey key, PartitionKey previous) {
        return key.topicId().equals(previous.topicId()) && key.partition() == previous.partition() + 1;
    }
}
