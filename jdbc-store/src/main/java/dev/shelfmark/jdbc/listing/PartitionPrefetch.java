package dev.shelfmark.jdbc.listing;

import static dev.shelfmark.store.admin.CatalogueListing.MAX_PAGE;

import dev.shelfmark.jdbc.connection.Session;
import dev.shelfmark.jdbc.partition.Columns;
import dev.shelfmark.jdbc.partition.SegmentColumns;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.admin.Prefetched;
import dev.shelfmark.store.admin.Prefetched.Scope;
import java.util.List;
import java.util.stream.Stream;
import org.jdbi.v3.core.statement.Query;

/**
 * Reads the summaries and segments of a set of small partitions with one statement. If a partition fills more than a
 * page or has an unreadable row, the caller falls back on the ordinary listing, which reports unreadable rows.
 */
final class PartitionPrefetch {

    /** The statement's row limit. One partition cannot reach it, so the first partition is always complete. */
    private static final int ROWS_OF_SET = 5 * MAX_PAGE;

    /**
     * Selects one row for each partition's summary, and one for each of its segments. The segments are skipped if the
     * summary says that they would not fit into a page. Finished and unfinished segments need separate branches,
     * because they are in separate indexes. We sort only by partition, so that the statement can stop reading when it
     * reaches its limit.
     */
    private static final String SET = """
            select wanted.ordinal, found.*
            from unnest(:topicIds, :partitions) with ordinality as wanted (topic_id, partition, ordinal)
            cross join lateral (
              select t.partition_id, t.version, t.topic_name, t.live_segments, t.max_offset_span, t.deletion
              from <schema>.topic_partition t
              where t.cluster_id = :clusterId and t.topic_id = wanted.topic_id and t.partition = wanted.partition
              limit 1
            ) p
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
        Query query = session.query(SET)
                .bind("clusterId", keys.get(0).clusterId())
                .bind("withDeleted", scope != Scope.LIVE_SEGMENTS)
                .bind("withOffsets", scope == Scope.SEGMENTS_AND_SUMMARY)
                .bind("page", MAX_PAGE)
                .bind("rowsOfSet", ROWS_OF_SET);
        Columns.arrays(query, keys).ids("topicIds", PartitionKey::topicId).ints("partitions", PartitionKey::partition);

        List<PrefetchedRows> partitions =
                Stream.generate(PrefetchedRows::new).limit(keys.size()).toList();
        List<Integer> partitionOfEachRow = query.map(session.counting(row -> {
                    int index = row.getInt("ordinal") - 1;
                    partitions.get(index).add(row);
                    return index;
                }))
                .list();
        // If we hit the limit, the last partition may be incomplete, so we leave it for the next call.
        int complete = partitionOfEachRow.size() < ROWS_OF_SET ? keys.size() : partitionOfEachRow.get(ROWS_OF_SET - 1);
        return partitions.stream()
                .limit(complete)
                .map(rows -> rows.toPrefetched(scope))
                .toList();
    }
}
