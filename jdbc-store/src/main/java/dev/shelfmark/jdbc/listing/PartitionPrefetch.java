package dev.shelfmark.jdbc.listing;

import static dev.shelfmark.store.admin.CatalogueListing.MAX_PAGE;

import dev.shelfmark.jdbc.connection.Session;
import dev.shelfmark.jdbc.partition.SegmentColumns;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.admin.Prefetched;
import dev.shelfmark.store.admin.Prefetched.Scope;
import java.util.List;
import org.jdbi.v3.core.statement.Query;

/**
 * Reads the summaries and segments of a set of small partitions with one statement. If a partition fills more than a
 * page or has an unreadable row, the caller falls back on the ordinary listing, which reports unreadable rows.
 */
final class PartitionPrefetch {

    /**
     * Selects one row for each partition's summary, and one for each of its segments. The segments are skipped if the
     * summary says that they would not fit into a page. Finished and unfinished segments need separate branches,
     * because they are in separate indexes. We sort only by partition, so that the statement can stop reading when it
     * reaches its limit.
     */
    private static final String SET = """
            select wanted.ordinal, found.*
            from unnest(:topicIds, :partitions) with ordinality as wanted (topic_id, partition, ordinal)
            """ + SetStatements.SUMMARY + """
            cross join lateral (
              select p.version as summary_version, p.topic_name, p.live_segments, p.max_offset_span, p.deletion,
                     array_send(highest.epochs) as highest_epochs, array_send(highest.offsets) as highest_offsets,
                     false as is_deleted,
            """ + SegmentColumns.SELECTED + """
              from (
                select array_agg(e.leader_epoch) as epochs, array_agg(e.highest_offset) as offsets
                from <schema>.epoch_highest_offset e
                where :withOffsets and e.partition_id = p.partition_id and e.version > 0
              ) highest
              left join <schema>.segment s on false
            """
            + unionOfSegments("s.deleted_at is null and s.state = 1")
            + unionOfSegments("s.deleted_at is null and s.state <> 1")
            + unionOfSegments("s.deleted_at is not null and :withDeleted")
            + """
            ) found
            order by wanted.ordinal
            limit :rowsOfSet
            """;

    private PartitionPrefetch() {}

    /**
     * Selects one row more than a page holds, to detect a large partition even if its summary counts too few segments.
     */
    private static String unionOfSegments(String condition) {
        return """
                union all (
                  select null, null, null, null, null, null, null, s.deleted_at is not null,
                """ + SegmentColumns.SELECTED + """
                  from <schema>.segment s
                  where s.partition_id = p.partition_id and p.live_segments <= :page and %s
                  limit :page + 1
                )
                """.replace("%s", condition);
    }

    /**
     * Reads as many of the partitions as fit within the row limit, starting with the first. All keys must belong to the
     * same cluster.
     */
    static List<Prefetched> read(Session session, List<PartitionKey> keys, Scope scope) {
        Query query = SetStatements.query(session, SET, keys)
                .bind("withDeleted", scope != Scope.LIVE_SEGMENTS)
                .bind("withOffsets", scope == Scope.SEGMENTS_AND_SUMMARY)
                .bind("page", MAX_PAGE);
        return SetStatements.readComplete(session, query, keys.size(), PrefetchedRows::new).stream()
                .map(rows -> rows.toPrefetched(scope))
                .toList();
    }
}
