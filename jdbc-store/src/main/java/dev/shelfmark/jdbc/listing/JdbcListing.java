package dev.shelfmark.jdbc.listing;

import dev.shelfmark.jdbc.cluster.ClusterDao;
import dev.shelfmark.jdbc.connection.Database;
import dev.shelfmark.jdbc.connection.Request;
import dev.shelfmark.jdbc.connection.RowReader;
import dev.shelfmark.jdbc.connection.Session;
import dev.shelfmark.jdbc.partition.Rows;
import dev.shelfmark.jdbc.partition.SegmentColumns;
import dev.shelfmark.jdbc.partition.StateCodes;
import dev.shelfmark.jdbc.schema.StartupChecks;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.CatalogueListing.Listed;
import dev.shelfmark.store.admin.ChangeSearch;
import dev.shelfmark.store.admin.Excerpt;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.store.admin.Matches;
import dev.shelfmark.store.admin.Prefetched;
import dev.shelfmark.store.admin.RecordedChange;
import dev.shelfmark.store.admin.SegmentCriteria;
import dev.shelfmark.store.admin.SegmentSearch;
import dev.shelfmark.store.admin.Subtotal;
import dev.shelfmark.store.admin.TopicPattern;
import dev.shelfmark.store.cluster.ClusterRecord;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import org.jdbi.v3.core.statement.Query;
import org.jspecify.annotations.Nullable;

/**
 * Implements the catalogue's listings on PostgreSQL. Each page is read with one statement, so no snapshot or lock
 * outlives a page. The pages use keyset pagination, which works even if the last row of the previous page has since
 * been deleted.
 */
public final class JdbcListing implements CatalogueListing {

    public static final String PARTITIONS = """
            select topic_id, partition, topic_name, version, live_segments, deletion, stamp
            from <schema>.topic_partition
            where cluster_id = :clusterId and (topic_id, partition) > (:afterId, :afterNumber)
            order by topic_id, partition
            limit :limit
            """;

    /**
     * Filters by topic name or id. The names are not indexed, because the server can scan 100,000 summaries in a
     * fraction of a second.
     */
    private static final String PARTITIONS_OF_TOPICS =
            PARTITIONS.replace("order by", "and (topic_name like :names or topic_id = cast(:id as uuid)) order by");

    private static final String SEGMENTS = "select " + SegmentColumns.SELECTED + """
            from <schema>.segment s
            where s.partition_id = (
                select p.partition_id as id
                from <schema>.topic_partition p
                where p.cluster_id = :clusterId and p.topic_id = :topicId and p.partition = :partition)
              and (s.start_offset, s.segment_id) > (:afterNumber, :afterId)
              and s.deleted_at is %s
            order by s.start_offset, s.segment_id
            limit :limit
            """;

    /** Finished and unfinished segments are in separate indexes, so we merge a page from each index. */
    public static final String LIVE = "(" + SEGMENTS.replace("%s", "null and s.state = 1") + ") union all ("
            + SEGMENTS.replace("%s", "null and s.state <> 1") + ") order by start_offset, segment_id limit :limit";

    public static final String DELETED = SEGMENTS.replace("%s", "not null");

    /**
     * Reads a page of the history. A commit with several changes is stored as one row of arrays, called a group, and
     * the groups of a partition never overlap.
     *
     * <p>The statement first finds the groups that fill the page, in index order, and then unnests only these. If we
     * simply sorted the individual changes by version, PostgreSQL would unnest all of the partition's groups, because
     * the planner assumes that there are few.
     */
    public static final String HISTORY = """
            with of_partition as materialized (
              select p.partition_id as id
              from <schema>.topic_partition p
              where p.cluster_id = :clusterId and p.topic_id = :topicId and p.partition = :partition
            ), of_page as materialized (
              select min(enough.version) as first_group, max(enough.version) as last_group
              from (
                select g.version
                from <schema>.state_change_group g
                cross join unnest(g.versions, g.segment_ids, g.to_states) as e (version, segment_id, to_state)
                where g.partition_id = (select id from of_partition)
                  and g.version > :afterVersion
                  and g.expires_at > now()
                  and g.recorded_at >= to_timestamp(:sinceSeconds)
                  and e.version > :afterVersion
                  and e.to_state <> all (:otherStates) and (e.segment_id = cast(:segmentId as uuid) or cast(:segmentId as uuid) is null)
                order by g.version
                limit :limit) enough
            )
            (
              select c.version, c.recorded_at, c.event_timestamp_ms, c.segment_id, c.broker_id, c.from_state, c.to_state, c.reason
              from <schema>.state_change c
              where c.partition_id = (select id from of_partition)
                and c.version > :afterVersion
                and c.to_state <> all (:otherStates) and (c.segment_id = cast(:segmentId as uuid) or cast(:segmentId as uuid) is null)
                and c.expires_at > now()
                and c.recorded_at >= to_timestamp(:sinceSeconds)
              order by c.version
              limit :limit
            )
            union all
            (
              select e.version, g.recorded_at, e.event_timestamp_ms, e.segment_id, e.broker_id, e.from_state, e.to_state, e.reason
              from <schema>.state_change_group g
              cross join unnest(g.versions, g.event_timestamps_ms, g.segment_ids, g.broker_ids, g.from_states, g.to_states, g.reasons)
                as e (version, event_timestamp_ms, segment_id, broker_id, from_state, to_state, reason)
              where g.partition_id = (select id from of_partition)
                and g.version between (select first_group from of_page) and (select last_group from of_page)
                and g.recorded_at >= to_timestamp(:sinceSeconds)
                and g.expires_at > now()
                and e.version > :afterVersion
                and e.to_state <> all (:otherStates) and (e.segment_id = cast(:segmentId as uuid) or cast(:segmentId as uuid) is null)
            )
            order by version
            limit :limit
            """;

    private final CatalogueStore store;
    private final Database database;

    public JdbcListing(CatalogueStore store, Database database) {
        this.store = store;
        this.database = database;
    }

    @Override
    public void verify() {
        new StartupChecks(database).requireReadable();
    }

    @Override
    public List<ClusterRecord> clusters() {
        return new ClusterDao(database).all();
    }

    @Override
    public Page<ListedPartition> partitions(String clusterId, @Nullable String after, int limit) {
        return database.run(Request.read("list.partitions", clusterId), session -> {
            Query query = Position.bind(after, session.query(PARTITIONS)).bind("clusterId", clusterId);
            return page(session, query, limit, row -> partitionEntry(clusterId, row));
        });
    }

    @Override
    public Page<ListedPartition> partitions(String clusterId, TopicPattern topics, @Nullable String after, int limit) {
        String names =
                topics.text().replaceAll("[\\\\%_]", "\\\\$0").replace('*', '%').replace('?', '_');
        return database.run(Request.read("list.partitions", clusterId), session -> {
            Query query = Position.bind(after, session.query(PARTITIONS_OF_TOPICS))
                    .bind("clusterId", clusterId)
                    .bind("names", names)
                    .bind("id", topics.id().map(UUID::toString).orElse(null));
            return page(session, query, limit, row -> partitionEntry(clusterId, row));
        });
    }

    private static ListedRow<ListedPartition> partitionEntry(String clusterId, ResultSet row) throws SQLException {
        UUID topicId = row.getObject("topic_id", UUID.class);
        int partition = row.getInt("partition");
        return ListedRow.read(
                new Position(partition, topicId),
                () -> TextualId.of(topicId) + "-" + partition,
                row,
                summary -> new ListedPartition(
                        new PartitionKey(clusterId, topicId, partition),
                        summary.getString("topic_name"),
                        summary.getLong("version"),
                        summary.getLong("live_segments"),
                        StateCodes.partitionDeletion(summary.getObject("deletion", Integer.class)),
                        summary.getLong("stamp")));
    }

    @Override
    public Page<SegmentRecord> segments(PartitionKey key, Kept kept, @Nullable String after, int limit) {
        return database.run(Request.read("list.segments", key), session -> {
            Query query = Position.bind(after, session.query(kept == Kept.LIVE ? LIVE : DELETED, key));
            return page(session, query, limit, ListedRow::segment);
        });
    }

    @Override
    public Matches search(List<PartitionKey> keys, Kept kept, SegmentSearch search, @Nullable String after) {
        return database.run(
                Request.read("list.segments", keys.get(0).clusterId()),
                session -> SearchQuery.read(session, keys, kept, search, after));
    }

    @Override
    public List<Prefetched> prefetch(List<PartitionKey> keys, Prefetched.Scope scope) {
        return database.run(
                Request.read("list.segments", keys.get(0).clusterId()),
                session -> PartitionPrefetch.read(session, keys, scope));
    }

    @Override
    public List<Optional<Excerpt>> excerpts(List<Excerpt.Request> requests) {
        return database.run(
                Request.read("list.segments", requests.get(0).key().clusterId()),
                session -> ExcerptQuery.read(session, requests));
    }

    @Override
    public List<Subtotal> totals(
            List<ListedPartition> partitions, SegmentCriteria criteria, long newSinceMs, @Nullable String after) {
        return database.run(
                Request.read("list.totals", partitions.get(0).key().clusterId()),
                session -> new TotalsQuery(session, criteria, newSinceMs).read(partitions, after));
    }

    @Override
    public Page<RecordedChange> history(PartitionKey key, @Nullable String after, int limit) {
        return historySince(key, Long.MIN_VALUE, after, limit);
    }

    @Override
    public Page<RecordedChange> historySince(PartitionKey key, long sinceMs, @Nullable String after, int limit) {
        return searchHistory(key, new ChangeSearch(sinceMs, Set.of(), null), after, limit);
    }

    @Override
    public Page<RecordedChange> searchHistory(
            PartitionKey key, ChangeSearch search, @Nullable String after, int limit) {
        long afterVersion = after == null ? 0 : Position.parse(after).number();
        return database.run(Request.read("list.history", key), session -> {
            Query query = SqlCriteria.bind(session.query(HISTORY, key), search).bind("afterVersion", afterVersion);
            return page(session, query, limit, row -> {
                long version = row.getLong("version");
                return ListedRow.read(Position.of(version), () -> Long.toString(version), row, Rows::change);
            });
        });
    }

    @Override
    public List<Boolean> mayHaveChanges(List<PartitionKey> keys, ChangeSearch search) {
        return database.run(
                Request.read("list.history", keys.get(0).clusterId()),
                session -> HistorySieve.read(session, keys, search));
    }

    /** Reads one row more than the page holds, to see whether there is another page. */
    private static <T> Page<T> page(Session session, Query query, int limit, RowReader<ListedRow<T>> reader) {
        int size = Math.min(limit, MAX_PAGE);
        List<ListedRow<T>> found =
                query.bind("limit", size + 1).map(session.counting(reader)).list();
        List<Listed<T>> items = found.stream().limit(size).map(ListedRow::item).toList();
        String next = found.size() > size ? found.get(size - 1).position().text() : null;
        return new Page<>(items, next);
    }

    @Override
    public String historyPosition(long version) {
        return Position.of(version).text();
    }

    @Override
    public PartitionSummary read(PartitionKey key, Selection selection, Consumer<SegmentRecord> segments) {
        return store.read(key, selection, segments);
    }

    @Override
    public void close() {
        store.close();
    }
}
