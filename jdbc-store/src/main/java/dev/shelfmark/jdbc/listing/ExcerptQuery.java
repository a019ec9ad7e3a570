package dev.shelfmark.jdbc.listing;

import static dev.shelfmark.store.admin.CatalogueListing.MAX_PAGE;

import dev.shelfmark.jdbc.connection.Session;
import dev.shelfmark.jdbc.partition.Columns;
import dev.shelfmark.jdbc.partition.Rows;
import dev.shelfmark.jdbc.partition.SegmentColumns;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.admin.Excerpt;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.jdbi.v3.core.statement.Query;
import org.jspecify.annotations.Nullable;

/**
 * Reads the {@linkplain Excerpt excerpts} of several partitions with one statement. An excerpt holds the segments at
 * both ends of a partition's log. The result for a partition is empty if the partition was never written, or if its
 * excerpt is larger than a page or has an unreadable row. The caller then falls back on the ordinary listing, which
 * reports unreadable rows.
 */
public final class ExcerptQuery {

    /**
     * The maximum number of partitions per statement. Each partition costs about twenty random reads, and the statement
     * must finish within its timeout even if all of them go to disk.
     */
    private static final int PARTITIONS_OF_SET = 100;

    /**
     * Selects one row for each partition's summary, and one for each segment in its excerpt. Each branch of the union
     * reads a range of one index, in index order. {@code offset 0} stops the planner from inlining the subquery
     * {@code bounds}, which would then run again for every branch.
     */
    public static final String SET = """
            select wanted.ordinal, found.*
            from unnest(:topicIds, :partitions, :upTos, :froms)
              with ordinality as wanted (topic_id, partition, up_to, from_offset, ordinal)
            """ + SetStatements.SUMMARY + """
            cross join lateral (
              select
                (select coalesce(max(margin.start_offset), wanted.up_to) from (
                  select s.start_offset from <schema>.segment s
                  where s.partition_id = p.partition_id and s.state = 1 and s.start_offset > wanted.up_to
                  order by s.start_offset limit :margin) margin) as omitted_after,
                (select coalesce(min(margin.start_offset), -1) from (
                  select s.start_offset from <schema>.segment s
                  where s.partition_id = p.partition_id and s.state = 1 and s.start_offset < wanted.from_offset
                  order by s.start_offset desc limit :margin) margin) as omitted_before
              offset 0
            ) bounds
            cross join lateral (
              select p.version as summary_version, p.topic_name, p.live_segments, p.max_offset_span, p.deletion,
                     array_send(highest.epochs) as highest_epochs, array_send(highest.offsets) as highest_offsets,
                     bounds.omitted_after, bounds.omitted_before,
            """ + SegmentColumns.SELECTED + """
              from (
                select array_agg(e.leader_epoch) as epochs, array_agg(e.highest_offset) as offsets
                from <schema>.epoch_highest_offset e
                where e.partition_id = p.partition_id and e.version > 0
              ) highest
              left join <schema>.segment s on false
            """
            + unionOfRange("s.state <> 1 and s.deleted_at is null")
            + unionOfRange("s.state = 1 and s.start_offset <= bounds.omitted_after")
            + unionOfRange("s.state = 1 and s.start_offset > bounds.omitted_after"
                    + " and s.start_offset >= bounds.omitted_before")
            + unionOfRange("s.deleted_at is not null and s.start_offset >= bounds.omitted_before")
            + unionOf("and s.deleted_at is not null and s.start_offset <= bounds.omitted_after"
                    + " order by s.start_offset desc limit :margin")
            + unionOf("order by s.version desc limit :margin")
            + """
            ) found
            order by wanted.ordinal
            limit :rowsOfSet
            """;

    private ExcerptQuery() {}

    /** Selects one row more than a page holds, to see whether the excerpt is too large. */
    private static String unionOfRange(String condition) {
        return unionOf("and " + condition + " order by s.start_offset limit :page + 1");
    }

    private static String unionOf(String selection) {
        return "union all (select null, null, null, null, null, null, null, null, null, " + SegmentColumns.SELECTED
                + "from <schema>.segment s where s.partition_id = p.partition_id " + selection + ")\n";
    }

    /**
     * Reads the excerpts for as many requests from the start of the list as fit into one statement, and always for at
     * least one. All partitions must belong to the same cluster.
     */
    static List<Optional<Excerpt>> read(Session session, List<Excerpt.Request> all) {
        List<Excerpt.Request> requests = all.subList(0, Math.min(all.size(), PARTITIONS_OF_SET));
        Query query = SetStatements.query(
                        session,
                        SET,
                        requests.stream().map(Excerpt.Request::key).toList())
                .bind("margin", Excerpt.MARGIN)
                .bind("page", MAX_PAGE);
        Columns.arrays(query, requests).longs("upTos", Excerpt.Request::upTo).longs("froms", Excerpt.Request::from);
        return SetStatements.readComplete(session, query, requests.size(), Collected::new).stream()
                .map(Collected::toExcerpt)
                .toList();
    }

    private static final class Collected implements SetStatements.Collector {

        private final Map<UUID, SegmentRecord> segments = new HashMap<>();
        private @Nullable PartitionSummary summary;
        private long omittedAfter;
        private long omittedBefore;
        private boolean hasUnreadableRow;

        @Override
        public void add(ResultSet row) throws SQLException {
            try {
                if (row.getObject("summary_version") == null) {
                    SegmentRecord segment = SegmentColumns.read(row);
                    segments.put(segment.segmentId(), segment);
                } else {
                    summary = Rows.summary(row);
                    omittedAfter = row.getLong("omitted_after");
                    omittedBefore = row.getLong("omitted_before");
                }
            } catch (StoreException.Corrupt | IllegalArgumentException reportedByThePages) {
                hasUnreadableRow = true;
            }
        }

        Optional<Excerpt> toExcerpt() {
            if (summary == null || hasUnreadableRow || segments.size() > MAX_PAGE) {
                return Optional.empty();
            }
            return Optional.of(new Excerpt(summary, List.copyOf(segments.values()), omittedAfter, omittedBefore));
        }
    }
}
