package dev.shelfmark.jdbc.listing;

import static dev.shelfmark.store.admin.CatalogueListing.MAX_PAGE;

import dev.shelfmark.jdbc.connection.Session;
import dev.shelfmark.jdbc.partition.Columns;
import dev.shelfmark.store.PartitionKey;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jdbi.v3.core.statement.Query;

/** What the statements have in common that read a set of partitions, each with its {@code ordinal} in the set. */
final class SetStatements {

    /** Joins the row {@code wanted} to its partition's summary {@code p}, by one lookup in the index. */
    static final String SUMMARY = """
            cross join lateral (
              select t.partition_id, t.version, t.topic_name, t.live_segments, t.max_offset_span, t.deletion
              from <schema>.topic_partition t
              where t.cluster_id = :clusterId and t.topic_id = wanted.topic_id and t.partition = wanted.partition
              limit 1
            ) p
            """;

    /** A statement's row limit. One partition cannot reach it, so the first partition is always complete. */
    private static final int ROWS_OF_SET = 5 * MAX_PAGE;

    /** Collects the rows of one partition. A partition that was never written has none. */
    interface Collector {
        void add(ResultSet row) throws SQLException;
    }

    private SetStatements() {}

    /** Prepares a statement for partitions that all belong to the same cluster. */
    static Query query(Session session, String statement, List<PartitionKey> keys) {
        Query query = session.query(statement).bind("clusterId", keys.get(0).clusterId());
        Columns.arrays(query, keys).ids("topicIds", PartitionKey::topicId).ints("partitions", PartitionKey::partition);
        return query;
    }

    /**
     * Runs a statement that is ordered by {@code ordinal} and limited to {@code :rowsOfSet}, and returns the rows of the
     * leading partitions that are complete.
     */
    static <C extends Collector> List<C> readComplete(Session session, Query query, int size, Supplier<C> collector) {
        List<C> partitions = Stream.generate(collector).limit(size).toList();
        List<Integer> partitionOfEachRow = query.bind("rowsOfSet", ROWS_OF_SET)
                .map(session.counting(row -> {
                    int index = row.getInt("ordinal") - 1;
                    partitions.get(index).add(row);
                    return index;
                }))
                .list();
        // If we hit the limit, the last partition may be incomplete, so we leave it for the next call.
        return partitions.subList(
                0, partitionOfEachRow.size() < ROWS_OF_SET ? size : partitionOfEachRow.get(ROWS_OF_SET - 1));
    }
}
