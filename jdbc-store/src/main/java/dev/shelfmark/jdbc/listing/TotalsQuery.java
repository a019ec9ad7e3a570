package dev.shelfmark.jdbc.listing;

import dev.shelfmark.jdbc.connection.Session;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.admin.CatalogueListing.Unreadable;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.store.admin.SegmentCriteria;
import dev.shelfmark.store.admin.SegmentSum;
import dev.shelfmark.store.admin.Subtotal;
import java.sql.Array;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.jdbi.v3.core.statement.Query;
import org.jspecify.annotations.Nullable;

/**
 * Computes the totals of live segments on the server, so that the rows need not be transferred. To keep statements
 * short, each covers either several small partitions, or one range of start offsets in a large partition. A segment's
 * start offset never changes, so no segment is counted twice even if brokers update it between two statements.
 */
public final class TotalsQuery {

    /**
     * The approximate maximum number of rows that one statement reads. If the catalogue is larger than the server's
     * memory, each row may need a disk read. This many reads fit within the default statement timeout, even on a
     * network disk that takes a millisecond for each.
     */
    static final int ROWS_OF_STATEMENT = 10_000;

    /** Finished and unfinished segments are in separate indexes, so each kind has its own branch. */
    private static final String LIVE_IN_RANGE = """
            (select %1$s from <schema>.segment s
             where s.partition_id = p.partition_id and s.start_offset between :first and :last
               and s.state = 1 and s.deleted_at is null %2$s)
            union all
            (select %1$s from <schema>.segment s
             where s.partition_id = p.partition_id and s.start_offset between :first and :last
               and s.state <> 1 and s.deleted_at is null %2$s)
            """;

    /**
     * Finds where the next range ends, which is the start offset of its {@code :rows}-th segment. Returns no row if
     * fewer than {@code :rows} segments are left in the partition.
     */
    public static final String END_OF_RANGE =
            """
            select live.start_offset
            from <schema>.topic_partition p
            cross join lateral (
            """ + liveInRange("s.start_offset", "order by s.start_offset limit :rows") + """
            ) live
            where p.cluster_id = :clusterId and p.topic_id = :topicId and p.partition = :partition
            order by live.start_offset
            offset :rows - 1 limit 1
            """;

    /** True for the rows that {@code SegmentColumns.read} accepts. Most segments have one epoch, and need no subquery. */
    private static final String READABLE = """
            (s.state between 0 and 3 and s.start_offset between 0 and s.end_offset
             and case cardinality(s.leader_epochs)
                   when 0 then false
                   when 1 then s.leader_epochs[1] is not null and s.epoch_start_offsets[1] is not null
                               and cardinality(s.epoch_start_offsets) = 1
                   else array_ndims(s.leader_epochs) + array_ndims(s.epoch_start_offsets) = 2 and not exists (
                     select
                     from unnest(s.leader_epochs, s.epoch_start_offsets) with ordinality as e (epoch, start_offset, n)
                     where e.epoch is null or e.start_offset is null or e.epoch >= s.leader_epochs[(e.n + 1)::int])
                 end) is true
            """;

    /**
     * Selects one row of totals for each partition. The inner {@code order by} makes the planner use the indexes on the
     * start offset, so that only the range is read. It also stops the planner from copying the expressions
     * {@code readable} and {@code selected} into each aggregate.
     */
    public static final String TOTALS = """
            select total.*
            from unnest(:topicIds, :partitions) with ordinality as wanted (topic_id, partition, ordinal)
            left join lateral (
              select t.partition_id
              from <schema>.topic_partition t
              where t.cluster_id = :clusterId and t.topic_id = wanted.topic_id and t.partition = wanted.partition
              limit 1
            ) p on true
            cross join lateral (
              select count(*) as examined,
                     count(*) filter (where readable and selected) as segments,
                     coalesce(sum(size_in_bytes) filter (where readable and selected), 0) as bytes,
                     coalesce(min(start_offset) filter (where readable and selected), -1) as start_offset,
                     coalesce(max(end_offset) filter (where readable and selected), -1) as end_offset,
                     coalesce(min(max_timestamp_ms) filter (where readable and selected and max_timestamp_ms >= 0), -1) as oldest_ms,
                     coalesce(max(max_timestamp_ms) filter (where readable and selected and max_timestamp_ms >= 0), -1) as newest_ms,
                     coalesce(sum(size_in_bytes)
                       filter (where readable and selected and state = 1 and event_timestamp_ms >= :newSinceMs), 0) as new_bytes,
                     array_agg(segment_id) filter (where not readable) as unreadable
              from (
            """
            + liveInRange(
                    "s.segment_id, s.state, s.start_offset, s.end_offset, s.size_in_bytes, s.max_timestamp_ms,"
                            + " s.event_timestamp_ms, " + READABLE + " as readable, " + SqlCriteria.CONDITION
                            + " as selected",
                    "order by s.start_offset")
            + """
              ) live
            ) total
            order by wanted.ordinal
            """;

    private final Session session;
    private final SegmentCriteria criteria;
    private final long newSinceMs;

    public TotalsQuery(Session session, SegmentCriteria criteria, long newSinceMs) {
        this.session = session;
        this.criteria = criteria;
        this.newSinceMs = newSinceMs;
    }

    private static String liveInRange(String columns, String ending) {
        return LIVE_IN_RANGE.replace("%1$s", columns).replace("%2$s", ending);
    }

    /**
     * Adds up as many partitions from the start of the list as fit into one statement. If the first partition is too
     * large, adds up only its next range, which begins above the start offset {@code after}.
     */
    List<Subtotal> read(List<ListedPartition> partitions, @Nullable String after) {
        List<PartitionKey> fitting = after == null ? leadingThatFit(partitions) : List.of();
        if (!fitting.isEmpty()) {
            return addUp(fitting, Long.MIN_VALUE, Long.MAX_VALUE);
        }
        PartitionKey large = partitions.get(0).key();
        long first = after == null ? Long.MIN_VALUE : Long.parseLong(after) + 1;
        long last = session.query(END_OF_RANGE, large)
                .bind("first", first)
                .bind("last", Long.MAX_VALUE)
                .bind("rows", ROWS_OF_STATEMENT)
                .mapTo(Long.class)
                .findOne()
                .orElse(Long.MAX_VALUE);
        return addUp(List.of(large), first, last);
    }

    private static List<PartitionKey> leadingThatFit(List<ListedPartition> partitions) {
        List<PartitionKey> fitting = new ArrayList<>();
        long room = ROWS_OF_STATEMENT;
        for (ListedPartition partition : partitions) {
            room -= Math.max(0, partition.liveSegments());
            if (room < 0) {
                break;
            }
            fitting.add(partition.key());
        }
        return fitting;
    }

    private List<Subtotal> addUp(List<PartitionKey> keys, long first, long last) {
        Query query = SqlCriteria.bind(SetStatements.query(session, TOTALS, keys), criteria)
                .bind("first", first)
                .bind("last", last)
                .bind("newSinceMs", newSinceMs);
        String next = last == Long.MAX_VALUE ? null : Long.toString(last);
        return query.map(session.counting(row -> new Subtotal(sum(row), row.getInt("examined"), unreadable(row), next)))
                .list();
    }

    private static SegmentSum sum(ResultSet row) throws SQLException {
        return new SegmentSum(
                row.getLong("segments"),
                row.getLong("bytes"),
                row.getLong("start_offset"),
                row.getLong("end_offset"),
                row.getLong("oldest_ms"),
                row.getLong("newest_ms"),
                row.getLong("new_bytes"));
    }

    private static List<Unreadable<SegmentRecord>> unreadable(ResultSet row) throws SQLException {
        Array ids = row.getArray("unreadable");
        if (ids == null) {
            return List.of();
        }
        return Stream.of((UUID[]) ids.getArray())
                .map(id -> new Unreadable<SegmentRecord>(
                        TextualId.of(id), "its state, its offsets or its leader epochs are not valid"))
                .toList();
    }
}
