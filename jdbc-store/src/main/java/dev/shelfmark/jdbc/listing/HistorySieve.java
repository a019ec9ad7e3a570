package dev.shelfmark.jdbc.listing;

import static dev.shelfmark.jdbc.listing.TotalsQuery.ROWS_OF_STATEMENT;
import static dev.shelfmark.store.admin.CatalogueListing.MAX_PAGE;

import dev.shelfmark.jdbc.connection.Session;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.admin.ChangeSearch;
import java.util.List;

/**
 * Rules out the partitions whose history has nothing for a search. A statement walks through its partitions until it has
 * examined {@link TotalsQuery#ROWS_OF_STATEMENT} rows. It gives up on a partition after a page of rows, because so long a
 * history is worth a request of its own.
 */
public final class HistorySieve {

    /**
     * Each step of the recursion sums up one partition, which costs much less than passing its rows on to a limit. The inner
     * {@code order by} makes the planner use the primary keys.
     */
    public static final String STATEMENT = """
            with recursive walked (ordinal, examined, remains) as (
              select 0, cast(0 as bigint), false
              union all
              select walked.ordinal + 1, walked.examined + step.examined, step.matches or step.examined >= :page
              from walked
              cross join lateral (
                select count(*) as examined, count(*) filter (where h.matches) > 0 as matches
                from (select (:topicIds)[walked.ordinal + 1] as topic_id, (:partitions)[walked.ordinal + 1] as partition) wanted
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
              ) step
              where walked.ordinal < cardinality(:partitions) and walked.examined < :rows
            )
            select remains from walked where ordinal > 0 order by ordinal
            """;

    private HistorySieve() {}

    static List<Boolean> read(Session session, List<PartitionKey> keys, ChangeSearch search) {
        return SqlCriteria.bind(SetStatements.query(session, STATEMENT, keys), search)
                .bind("page", MAX_PAGE)
                .bind("rows", ROWS_OF_STATEMENT)
                .map(session.counting(row -> row.getBoolean("remains")))
                .list();
    }
}
