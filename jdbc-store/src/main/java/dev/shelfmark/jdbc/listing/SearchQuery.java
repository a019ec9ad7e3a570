package dev.shelfmark.jdbc.listing;

import static dev.shelfmark.jdbc.listing.TotalsQuery.ROWS_OF_STATEMENT;
import static dev.shelfmark.store.admin.CatalogueListing.MAX_PAGE;

import dev.shelfmark.jdbc.connection.Session;
import dev.shelfmark.jdbc.partition.SegmentColumns;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.admin.CatalogueListing.Kept;
import dev.shelfmark.store.admin.CatalogueListing.Listed;
import dev.shelfmark.store.admin.CatalogueListing.Page;
import dev.shelfmark.store.admin.Matches;
import dev.shelfmark.store.admin.SegmentSearch;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jdbi.v3.core.statement.Query;
import org.jspecify.annotations.Nullable;

/**
 * Filters segments on the server. A statement walks through its partitions one after the other, and stops when it has
 * found a page of segments, or has examined {@link TotalsQuery#ROWS_OF_STATEMENT} rows. It reads only the indexes that can
 * have a match, so a search for unfinished segments costs nothing for the finished ones.
 */
public final class SearchQuery {

    /**
     * Numbers the examined rows as {@code n}, and returns the last of them even if it does not match, because the next
     * statement continues there. The lateral join keeps each partition's rows together and in their order. Sorting them
     * again would read whole partitions before the limit could apply.
     */
    private static final String TEMPLATE =
            """
            select s.ordinal, s.n, s.matches,
            """ + SegmentColumns.SELECTED + """
            from (
              select wanted.ordinal, row_number() over (order by wanted.ordinal rows unbounded preceding) as n, s.*,
            """ + SqlCriteria.CONDITION + """
                     and s.max_timestamp_ms >= :minTimestampMs as matches
              from unnest(:topicIds, :partitions) with ordinality as wanted (topic_id, partition, ordinal)
            """ + SetStatements.SUMMARY + """
              cross join lateral (%s) s
              order by wanted.ordinal
              limit :rows
            ) s
            where s.matches or s.n = :rows
            limit :page
            """;

    /** The unfinished segments are always examined, because a row with an unknown state is among them. */
    public static final String LIVE = TEMPLATE.replace(
            "%s",
            "(" + inOrder("s.deleted_at is null and s.state = 1 and :withFinished") + ") union all ("
                    + inOrder("s.deleted_at is null and s.state <> 1") + ") order by start_offset, segment_id");

    public static final String DELETED = TEMPLATE.replace("%s", inOrder("s.deleted_at is not null"));

    /** The limit makes the planner look up the primary key in each partition. */
    public static final String BY_ID = TEMPLATE.replace("%s", """
            select * from <schema>.segment s
            where s.partition_id = p.partition_id and s.segment_id = :segmentId and (s.deleted_at is null) = :live
            limit 1""");

    private record Row(int partition, int n, boolean matches, ListedRow<SegmentRecord> segment) {}

    private SearchQuery() {}

    private static String inOrder(String condition) {
        return "select * from <schema>.segment s where s.partition_id = p.partition_id and " + condition
                + " and (s.start_offset, s.segment_id) > (:afterNumber, :afterId)"
                + " order by s.start_offset, s.segment_id limit :rows";
    }

    static Matches read(
            Session session, List<PartitionKey> keys, Kept kept, SegmentSearch search, @Nullable String after) {
        List<Row> rows = query(session, keys, kept, search, after)
                .map(session.counting(row -> new Row(
                        row.getInt("ordinal") - 1, row.getInt("n"), row.getBoolean("matches"), ListedRow.segment(row))))
                .list();
        Row last = rows.isEmpty() ? null : rows.get(rows.size() - 1);
        Row stop = last != null && (rows.size() == MAX_PAGE || last.n() == ROWS_OF_STATEMENT) ? last : null;

        List<List<Listed<SegmentRecord>>> found = Stream.<List<Listed<SegmentRecord>>>generate(ArrayList::new)
                .limit(stop == null ? keys.size() : stop.partition() + 1)
                .toList();
        rows.stream()
                .filter(Row::matches)
                .forEach(row -> found.get(row.partition()).add(row.segment().item()));
        List<Page<SegmentRecord>> pages = new ArrayList<>();
        for (int i = 0; i < found.size(); i++) {
            // A partition has no second segment with the same id.
            String next = stop != null && stop.partition() == i && search.segmentId() == null
                    ? stop.segment().position().text()
                    : null;
            pages.add(new Page<>(found.get(i), next));
        }
        return new Matches(pages, Math.max(pages.size(), last == null ? 0 : last.n()));
    }

    private static Query query(
            Session session, List<PartitionKey> keys, Kept kept, SegmentSearch search, @Nullable String after) {
        Query query;
        if (search.segmentId() != null) {
            query = SetStatements.query(session, BY_ID, keys)
                    .bind("segmentId", search.segmentId())
                    .bind("live", kept == Kept.LIVE);
        } else if (kept == Kept.LIVE) {
            query = Position.bind(after, SetStatements.query(session, LIVE, keys))
                    .bind("withFinished", search.criteria().states().contains(SegmentState.COPY_SEGMENT_FINISHED));
        } else {
            query = Position.bind(after, SetStatements.query(session, DELETED, keys));
        }
        return SqlCriteria.bind(query, search.criteria())
                .bind("minTimestampMs", search.minTimestampMs())
                .bind("rows", ROWS_OF_STATEMENT)
                .bind("page", MAX_PAGE);
    }
}
