package dev.shelfmark.jdbc.listing;

import static dev.shelfmark.jdbc.listing.TotalsQuery.ROWS_OF_STATEMENT;
import static dev.shelfmark.store.admin.CatalogueListing.MAX_PAGE;

import dev.shelfmark.jdbc.connection.Session;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.admin.ChangeSearch;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * Rules out the partitions whose history has nothing for a search. A statement walks through its partitions until it has
 * examined {@link TotalsQuery#ROWS_OF_STATEMENT} rows. It gives up on a partition after a page of rows, because so long a
 * history is worth a request of its own.
 */
public final class HistorySieve {

    /** The inner {@code order by} makes the planner use the primary keys. */
    public static final String STATEMENT = """
            select ordinal, count(*) as examined, bool_or(matches) as matches
            from (
              select wanted.ordinal, h.matches
              from unnest(:topicIds, :partitions) with ordinality as wanted (topic_id, partition, ordinal)
            """ + SetStatements.SUMMARY + """
              cross join lateral (
                (select c.to_state <> all (:otherStates) and c.recorded_at >= to_timestamp(:sinceSeconds)
                        and (c.segment_id = cast(:segmentId as uuid) or cast(:segmentId as uuid) is null) as matches
                 from <schema>.state_change c
                 where c.partition_id = p.partition_id
                 order by c.version limit :page)
                union all
                (select not (cast(g.to_states as integer[]) <@ :otherStates) and g.recorded_at >= to_timestamp(:sinceSeconds)
                        and (cast(:segmentId as uuid) = any (g.segment_ids) or cast(:segmentId as uuid) is null)
                 from <schema>.state_change_group g
                 where g.partition_id = p.partition_id
                 order by g.version limit :page)
              ) h
              order by wanted.ordinal
              limit :rows
            ) walked
            group by ordinal
            order by ordinal
            """;

    private record Row(int partition, int examined, boolean matches) {}

    private HistorySieve() {}

    static List<Boolean> read(Session session, List<PartitionKey> keys, ChangeSearch search) {
        List<Row> rows = SqlCriteria.bind(SetStatements.query(session, STATEMENT, keys), search)
                .bind("page", MAX_PAGE)
                .bind("rows", ROWS_OF_STATEMENT)
                .map(session.counting(
                        row -> new Row(row.getInt("ordinal") - 1, row.getInt("examined"), row.getBoolean("matches"))))
                .list();
        List<Boolean> answers = new ArrayList<>(Collections.nCopies(keys.size(), false));
        rows.forEach(row -> answers.set(row.partition(), row.matches() || row.examined() >= MAX_PAGE));
        // At the limit, the last partition may be incomplete. It is never the first, and is left for the next call.
        boolean stopped = rows.stream().mapToInt(Row::examined).sum() == ROWS_OF_STATEMENT;
        return stopped ? answers.subList(0, rows.get(rows.size() - 1).partition()) : answers;
    }
}
