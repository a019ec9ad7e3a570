package dev.shelfmark.jdbc.partition;

import dev.shelfmark.jdbc.connection.Database;
import dev.shelfmark.jdbc.connection.Request;
import dev.shelfmark.jdbc.connection.RowReader;
import dev.shelfmark.jdbc.connection.Session;
import dev.shelfmark.store.CommitId;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StoreException;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jdbi.v3.core.statement.Query;

/**
 * Reads partitions. Each read is a single statement, so it takes one round trip and sees one snapshot, even at
 * PostgreSQL's default isolation level. The statement returns the summary, if there is one, and the selected segments.
 *
 * <p>The statements materialise the summary so that its row is looked up only once. The
 * summary includes only the highest offsets that changed after the version {@code :since}, which is 0 unless the caller
 * asks for changes. If the partition has not changed since that version, the statement reads neither highest offsets
 * nor segments, and costs one index lookup.
 */
public final class PartitionDao {

    public static final String SUMMARY = """
            with summary as materialized (
              select p.partition_id as id, p.version, p.topic_name, p.live_segments, p.max_offset_span, p.deletion,
                     highest.epochs, highest.offsets, p.stamp
              from <schema>.topic_partition p
              cross join lateral (
                select array_agg(e.leader_epoch) as epochs, array_agg(e.highest_offset) as offsets
                from <schema>.epoch_highest_offset e
                where e.partition_id = p.partition_id and e.version > :since and p.version > :since
              ) highest
              where p.cluster_id = :clusterId and p.topic_id = :topicId and p.partition = :partition
            )
            select h.version as summary_version, h.stamp, h.topic_name, h.live_segments, h.max_offset_span, h.deletion,
                   array_send(h.epochs) as highest_epochs, array_send(h.offsets) as highest_offsets,
            """ + SegmentColumns.SELECTED + """
            from summary h
            left join <schema>.segment s on false
            """;

    private static final String SEGMENTS = """
            union all
            select null, null, null, null, null, null, null, null,
            """ + SegmentColumns.SELECTED + """
            from summary h
            """;

    /**
     * Selects the live segments. The partition's id comes from a subquery, because a join condition would allow the
     * planner to scan a whole index that it believes to be empty.
     */
    private static final String LIVE = SEGMENTS + """
            join <schema>.segment s on s.partition_id = (select id from summary) and s.deleted_at is null
            """;

    /** Selects all live segments, in two branches, because finished and unfinished ones are in separate indexes. */
    public static final String ALL = SUMMARY + LIVE + "and s.state = 1 " + LIVE + "and s.state <> 1";

    public static final String CHANGES = SUMMARY + SEGMENTS + """
            join <schema>.segment s on s.partition_id = h.id and s.version > :since and h.version > :since
            """;

    /**
     * Probes the primary key once for each id. With {@code = any(ids)} or a plain join, a generic plan assumes a
     * partition of average size and reads all of it, which takes a thousand times as long in the largest partition.
     */
    public static final String BY_ID = SUMMARY + SEGMENTS + """
            cross join unnest(:segmentIds) as wanted (segment_id)
            cross join lateral (
              select *
              from <schema>.segment t
              where t.partition_id = h.id and t.segment_id = wanted.segment_id
              limit 1
            ) s
            """;

    private static final String LIVE_HOLDING = LIVE + """
            and s.start_offset between :offset - (select max_offset_span from summary) and :lastOffset and s.end_offset >= :offset
            """;

    public static final String FINISHED_HOLDING = SUMMARY + LIVE_HOLDING + "and s.state = 1 ";
    public static final String HOLDING = FINISHED_HOLDING + LIVE_HOLDING + "and s.state <> 1";

    /**
     * Selects a page of the finished segments that may have a transaction index. The page starts after the given
     * position, even if the segment at that position has since been deleted.
     */
    public static final String WITH_TXN_INDEX = SUMMARY + SEGMENTS + """
            cross join lateral (
              select *
              from <schema>.segment t
              where t.partition_id = h.id and t.state = 1 and not t.txn_index_empty
                and t.start_offset >= :offset - h.max_offset_span and t.end_offset >= :offset
                and (t.start_offset, t.segment_id) > (:afterOffset, :afterId)
              order by t.start_offset, t.segment_id
              limit :limit
            ) s
            order by start_offset, segment_id
            """;

    /**
     * Selects the versions of many partitions, with one index probe for each, for the same reason as {@link #BY_ID}.
     */
    public static final String VERSIONS = """
            select wanted.ordinal, found.version, found.stamp
            from unnest(:topicIds, :partitions) with ordinality as wanted (topic_id, partition, ordinal)
            cross join lateral (
              select p.version, p.stamp
              from <schema>.topic_partition p
              where p.cluster_id = :clusterId and p.topic_id = wanted.topic_id and p.partition = wanted.partition
              limit 1
            ) found
            """;

    /**
     * For each partition of a set, selects the summary, the finished segments in a range of offsets, and optionally the
     * unfinished segments. {@code limit 1} and {@code offset 0} force the planner to use an index probe for each
     * partition.
     */
    public static final String SET = """
            with summary as materialized (
                select wanted.ordinal, wanted.first_offset, wanted.last_offset, wanted.with_unfinished, found.*, highest.*
                from unnest(:topicIds, :partitions, :firstOffsets, :lastOffsets, :withUnfinished)
                    with ordinality as wanted (topic_id, partition, first_offset, last_offset, with_unfinished, ordinal)
                cross join lateral (
                    select p.partition_id as id, p.version, p.topic_name, p.live_segments, p.max_offset_span, p.deletion, p.stamp
                    from <schema>.topic_partition p
                    where p.cluster_id = :clusterId and p.topic_id = wanted.topic_id and p.partition = wanted.partition
                    limit 1
                ) found
                cross join lateral (
                    select array_agg(e.leader_epoch) as epochs, array_agg(e.highest_offset) as offsets
                    from <schema>.epoch_highest_offset e
                    where e.partition_id = found.id
                ) highest
            )
            select h.ordinal, h.version as summary_version, h.stamp, h.topic_name, h.live_segments, h.max_offset_span, h.deletion,
                array_send(h.epochs) as highest_epochs, array_send(h.offsets) as highest_offsets,
            """ + SegmentColumns.SELECTED + """
            from summary h
            left join <schema>.segment s on false
            union all
            select h.ordinal, null, null, null, null, null, null, null, null,
            """ + SegmentColumns.SELECTED + """
            from summary h
            cross join lateral (
                select *
                from <schema>.segment t
                where t.partition_id = h.id and t.deleted_at is null and t.state = 1 and h.last_offset >= 0
                    and t.start_offset between h.first_offset - h.max_offset_span and h.last_offset
                    and t.end_offset >= h.first_offset
                union all
                select *
                from <schema>.segment t
                where t.partition_id = h.id and t.deleted_at is null and t.state <> 1 and h.with_unfinished
                offset 0
            ) s
            """;

    /** Rows per round trip within a transaction. In autocommit mode, the driver fetches all rows at once. */
    private static final int FETCH_SIZE = 1_000;

    /** Lower than every real version, because versions begin at 1. */
    private static final long ANY_VERSION = 0;

    private static final Selection.Position START = new Selection.Position(-1, new UUID(0, 0));

    private final Database database;

    public PartitionDao(Database database) {
        this.database = database;
    }

    /** The statement for a selection, with its parameters and the operation name under which it is reported. */
    private record Select(String operation, String text, Map<String, Object> values) {}

    private static Select selectFor(Selection selection) {
        if (selection instanceof Selection.SummaryOnly) {
            return new Select("read.summary", SUMMARY, Map.of());
        } else if (selection instanceof Selection.All) {
            return new Select("read.all", ALL, Map.of());
        } else if (selection instanceof Selection.ChangedSince changed) {
            return new Select("read.changes", CHANGES, Map.of("since", changed.version()));
        } else if (selection instanceof Selection.ById byId) {
            UUID[] ids = byId.segmentIds().toArray(UUID[]::new);
            return new Select("read.ids", BY_ID, Map.of("segmentIds", ids));
        } else if (selection instanceof Selection.Holding holding) {
            long offset = Math.max(-1, holding.offset());
            return new Select(
                    "read.holding",
                    holding.finishedOnly() ? FINISHED_HOLDING : HOLDING,
                    Map.of("offset", offset, "lastOffset", offset));
        } else if (selection instanceof Selection.Overlapping range) {
            Map<String, Object> values =
                    Map.of("offset", Math.max(-1, range.firstOffset()), "lastOffset", range.lastOffset());
            return new Select("read.overlapping", FINISHED_HOLDING, values);
        } else if (selection instanceof Selection.WithTxnIndex page) {
            Selection.Position after = page.after() == null ? START : page.after();
            Map<String, Object> values = Map.of(
                    "offset", Math.max(-1, page.offset()),
                    "afterOffset", after.startOffset(),
                    "afterId", after.segmentId(),
                    "limit", page.limit());
            return new Select("read.txn-index", WITH_TXN_INDEX, values);
        }
        throw new IllegalArgumentException("unknown selection " + selection);
    }

    /** Passes the selected segments to the consumer, and returns the summary from the same snapshot. */
    public PartitionSummary read(PartitionKey key, Selection selection, Consumer<SegmentRecord> segments) {
        Select select = selectFor(selection);
        Request request = Request.read(select.operation(), key);
        Session.Work<PartitionSummary> work = session -> session.query(select.text(), key)
                .bind("since", ANY_VERSION)
                .bindMap(select.values())
                .setFetchSize(FETCH_SIZE)
                .reduceResultSet(PartitionSummary.NEW, (summary, row, context) -> {
                    session.countRows(1);
                    if (isSummary(row)) {
                        return checked(row, PartitionDao::summary);
                    }
                    segments.accept(checked(row, SegmentColumns::read));
                    return summary;
                });
        // Without a transaction, the driver would hold all rows of the partition in memory.
        return selection instanceof Selection.All ? database.transaction(request, work) : database.run(request, work);
    }

    private static boolean isSummary(ResultSet row) throws SQLException {
        return row.getObject("summary_version") != null;
    }

    private static PartitionSummary summary(ResultSet row) throws SQLException {
        return Rows.summary(row).withStamp(row.getLong("stamp"));
    }

    /** Reads a set of partitions with one statement. See {@link dev.shelfmark.store.CatalogueStore#readSet}. */
    public Map<PartitionKey, PartitionSummary> readSet(
            Map<PartitionKey, Selection.InSet> selections, BiConsumer<PartitionKey, SegmentRecord> segments) {
        List<PartitionKey> keys = List.copyOf(selections.keySet());
        if (keys.isEmpty()) {
            return Map.of();
        }
        String clusterId = keys.get(0).clusterId();
        return database.transaction(Request.read("read.set", clusterId), session -> {
            Query query = session.query(SET).bind("clusterId", clusterId).setFetchSize(FETCH_SIZE);
            Columns.arrays(query, List.copyOf(selections.entrySet()))
                    .ids("topicIds", wanted -> wanted.getKey().topicId())
                    .ints("partitions", wanted -> wanted.getKey().partition())
                    .longs(
                            "firstOffsets",
                            wanted -> Math.max(-1, rangeOf(wanted.getValue()).firstOffset()))
                    .longs("lastOffsets", wanted -> rangeOf(wanted.getValue()).lastOffset())
                    .flags("withUnfinished", wanted -> wanted.getValue() instanceof Selection.All);
            Map<PartitionKey, PartitionSummary> summaries = new HashMap<>();
            keys.forEach(key -> summaries.put(key, PartitionSummary.NEW));
            return query.reduceResultSet(summaries, (intact, row, context) -> {
                session.countRows(1);
                PartitionKey key = keys.get(row.getInt("ordinal") - 1);
                try {
                    if (isSummary(row)) {
                        intact.replace(key, checked(row, PartitionDao::summary));
                    } else {
                        segments.accept(key, checked(row, SegmentColumns::read));
                    }
                } catch (StoreException.Corrupt e) {
                    intact.remove(key);
                }
                return intact;
            });
        });
    }

    /** Returns the offset range whose finished segments the selection asks for. */
    private static Selection.Overlapping rangeOf(Selection.InSet selection) {
        if (selection instanceof Selection.Overlapping range) {
            return range;
        }
        return new Selection.Overlapping(-1, selection instanceof Selection.All ? Long.MAX_VALUE : -1);
    }

    private static <T> T checked(ResultSet row, RowReader<T> reader) throws SQLException {
        try {
            return reader.read(row);
        } catch (IllegalArgumentException e) {
            throw new StoreException.Corrupt(
                    "a row of the catalogue is inconsistent: " + e.getMessage() + "; run 'shelfmark check'", e);
        }
    }

    /** Returns the current version and stamp of each partition, leaving out partitions that have no summary. */
    public Map<PartitionKey, CommitId> versions(String clusterId, List<PartitionKey> keys) {
        return database.run(Request.read("read.versions", clusterId), session -> {
            Query query = session.query(VERSIONS).bind("clusterId", clusterId);
            Columns.arrays(query, keys)
                    .ids("topicIds", PartitionKey::topicId)
                    .ints("partitions", PartitionKey::partition);
            return query.map(session.counting(row ->
                            Map.entry(keys.get(row.getInt(1) - 1), new CommitId(row.getLong(2), row.getLong("stamp")))))
                    .collectToMap(Map.Entry::getKey, Map.Entry::getValue);
        });
    }
}
