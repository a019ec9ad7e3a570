package dev.shelfmark.jdbc.listing;

import static dev.shelfmark.store.admin.CatalogueListing.MAX_PAGE;

import dev.shelfmark.jdbc.connection.SchemaName;
import dev.shelfmark.jdbc.connection.Session;
import dev.shelfmark.jdbc.partition.BinaryArrays;
import dev.shelfmark.jdbc.partition.SegmentColumns;
import dev.shelfmark.jdbc.partition.StateCodes;
import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.PartitionHead;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentIdOrder;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.admin.CatalogueListing.Found;
import dev.shelfmark.store.admin.CatalogueListing.Listed;
import dev.shelfmark.store.admin.CatalogueListing.Page;
import dev.shelfmark.store.admin.Prefetched;
import dev.shelfmark.store.admin.Prefetched.Scope;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.StringJoiner;
import java.util.UUID;
import java.util.stream.Stream;
import org.postgresql.PGConnection;

/**
 * Reads a set of small partitions with one statement, and so from one snapshot. It is a COPY, because the driver's result
 * sets need more than twice the time for each row, and an audit reads millions.
 *
 * <p>A partition that fills more than a page, or has a row that cannot be understood, is left to the listing's pages.
 * They report such rows.
 */
final class PartitionPrefetch {

    /**
     * For each wanted partition, one row with its head and one for each segment. Each partition is found by one probe of
     * the unique key, whatever the statistics say. The order is that of the arrays and needs no sort, so the statement
     * reads nothing beyond its limit. A COPY takes no parameters, so the values are part of its text.
     */
    private static final String QUERY = """
            select wanted.ordinal, found.*
            from unnest(%s::uuid[], %s::integer[]) with ordinality as wanted (topic_id, partition, ordinal)
            cross join lateral (
              select *
              from <schema>.topic_partition t
              where t.cluster_id = %s and t.topic_id = wanted.topic_id and t.partition = wanted.partition
              limit 1
            ) p
            cross join lateral (%s) found
            order by wanted.ordinal
            limit %d
            """;

    private static final int HEAD_COLUMNS = 7;

    /** The ordinal keeps the planner from caching the rows of each partition, which are never needed again. */
    private static final String HEAD = """
            select p.version, p.topic_name, p.live_segments, p.max_offset_span, p.deletion,
                   array_agg(e.leader_epoch), array_agg(e.highest_offset),
                   null::boolean, null::uuid, null::bigint, null::bigint, null::integer[], null::bigint[], null::smallint,
                   null::bigint, null::integer, null::boolean, null::bytea, null::integer, null::bigint, null::bigint,
                   null::bigint
            from <schema>.epoch_highest_offset e
            where e.partition_id = p.partition_id and e.version > 0 and wanted.ordinal > 0 and %s
            """;

    /** A partition that reaches this limit has more than a page of live or of deleted segments. */
    private static final int ROWS_OF_SCAN = 2 * MAX_PAGE + 1;

    /** More than one partition can have, so the first one is always complete. */
    private static final int ROWS_OF_SET = 5 * (MAX_PAGE + 1) + 1;

    /** Finished and unfinished segments have an index each. The highest offsets are not needed. */
    private static final String LIVE_SEGMENTS = HEAD.replace("%s", "false")
            + segmentsWhere("s.deleted_at is null and s.state = 1")
            + segmentsWhere("s.deleted_at is null and s.state <> 1");

    private static final String EVERYTHING = HEAD.replace("%s", "true") + segmentsWhere("true");

    private final List<PartitionKey> keys;
    private final Scope scope;

    /** Prepares the read of partitions of one cluster. */
    PartitionPrefetch(List<PartitionKey> keys, Scope scope) {
        this.keys = keys;
        this.scope = scope;
    }

    /** Selects segments in no order, because a sort of each partition's rows costs the server more than the caller. */
    private static String segmentsWhere(String condition) {
        return String.format(Locale.ROOT, """
                union all (
                  select null, null, null, null, null, null, null,
                         s.deleted_at is not null, s.segment_id, s.start_offset, s.end_offset, s.leader_epochs,
                         s.epoch_start_offsets, s.state, s.max_timestamp_ms, s.size_in_bytes, s.txn_index_empty,
                         s.custom_metadata, s.broker_id, s.event_timestamp_ms, s.version, s.finished_version
                  from <schema>.segment s
                  where s.partition_id = p.partition_id and p.live_segments <= %d and %s
                  limit %d
                )
                """, MAX_PAGE, condition, ROWS_OF_SCAN);
    }

    /** Returns the leading partitions that fit into a set, at least one. */
    List<Prefetched> read(Session session, SchemaName schema) throws SQLException {
        List<RowsOfPartition> partitions =
                Stream.generate(RowsOfPartition::new).limit(keys.size()).toList();
        int rows = 0;
        int lastIndex = 0;
        try (CopiedRow row = new CopiedRow(session, query(session.driverConnection(), schema))) {
            while (row.next()) {
                rows++;
                lastIndex = Math.toIntExact(row.readLong() - 1);
                partitions.get(lastIndex).add(row);
            }
        }
        session.countRows(rows);
        // At the limit, the partition of the last row may have more. The next set begins with it.
        int complete = rows == ROWS_OF_SET ? lastIndex : keys.size();
        return partitions.subList(0, complete).stream()
                .map(partition -> partition.toPrefetched(scope))
                .toList();
    }

    private String query(PGConnection connection, SchemaName schema) throws SQLException {
        StringJoiner topicIds = new StringJoiner(",", "'{", "}'");
        StringJoiner partitions = new StringJoiner(",", "'{", "}'");
        for (PartitionKey key : keys) {
            topicIds.add(key.topicId().toString());
            partitions.add(Integer.toString(key.partition()));
        }
        String clusterId = "'" + connection.escapeLiteral(keys.get(0).clusterId()) + "'";
        String rowsOfEach = scope == Scope.LIVE_SEGMENTS ? LIVE_SEGMENTS : EVERYTHING;
        // The cluster's id comes from outside, so nothing is replaced once it is in the text.
        return String.format(
                Locale.ROOT,
                QUERY.replace("<schema>", schema.quoted()),
                topicIds,
                partitions,
                clusterId,
                rowsOfEach.replace("<schema>", schema.quoted()),
                ROWS_OF_SET);
    }

    /** Collects the rows of one partition. One that was never written has none. */
    private static final class RowsOfPartition {

        private final List<SegmentRecord> live = new ArrayList<>();
        private final List<SegmentRecord> deleted = new ArrayList<>();
        private PartitionHead head = PartitionHead.NEW;
        private boolean hasUnreadableRow;

        void add(CopiedRow row) {
            try {
                if (row.isNull()) {
                    row.skipNulls(HEAD_COLUMNS);
                    List<SegmentRecord> segments = row.readBoolean() ? deleted : live;
                    segments.add(readSegment(row));
                } else {
                    head = readHead(row);
                }
            } catch (StoreException.Corrupt | IllegalArgumentException reportedByThePages) {
                hasUnreadableRow = true;
            }
        }

        Prefetched toPrefetched(Scope scope) {
            boolean isLarge = head.liveSegments() > MAX_PAGE || live.size() > MAX_PAGE || deleted.size() > MAX_PAGE;
            if (isLarge || hasUnreadableRow) {
                return Prefetched.NOTHING;
            }
            return scope == Scope.LIVE_SEGMENTS
                    ? new Prefetched(toPage(live), null, null)
                    : new Prefetched(toPage(live), toPage(deleted), head);
        }
    }

    private static PartitionHead readHead(CopiedRow row) {
        long version = row.readLong();
        String topicName = row.readText();
        long liveSegments = row.readLong();
        long maxOffsetSpan = row.readLong();
        PartitionDeletion deletion = StateCodes.partitionDeletion(row.readShortOrNull());
        byte[] epochs = row.readBytesOrNull();
        byte[] offsets = row.readBytesOrNull();
        return new PartitionHead(
                version, topicName, liveSegments, maxOffsetSpan, deletion, BinaryArrays.byEpoch(epochs, offsets));
    }

    private static SegmentRecord readSegment(CopiedRow row) {
        UUID segmentId = row.readUuid();
        long startOffset = row.readLong();
        long endOffset = row.readLong();
        int[] epochs = BinaryArrays.integers(row.readBytesOrNull());
        long[] epochStartOffsets = BinaryArrays.longs(row.readBytesOrNull());
        return SegmentRecord.builder(segmentId, startOffset, endOffset, LeaderEpochs.of(epochs, epochStartOffsets))
                .state(SegmentState.ofCode(row.readShort()))
                .maxTimestampMs(row.readLong())
                .sizeInBytes(row.readInt())
                .txnIndexEmpty(row.readBoolean())
                .customMetadata(SegmentColumns.customMetadata(row.readBytesOrNull()))
                .brokerId(row.readInt())
                .eventTimestampMs(row.readLong())
                .version(row.readLong())
                .finishedVersion(row.readLong())
                .build();
    }

    private static Page<SegmentRecord> toPage(List<SegmentRecord> segments) {
        segments.sort(PartitionPrefetch::compareAsListed);
        List<Listed<SegmentRecord>> items = new ArrayList<>(segments.size());
        for (SegmentRecord segment : segments) {
            items.add(new Found<>(segment));
        }
        return new Page<>(items, null);
    }

    private static int compareAsListed(SegmentRecord one, SegmentRecord other) {
        return one.startOffset() == other.startOffset()
                ? SegmentIdOrder.compare(one.segmentId(), other.segmentId())
                : Long.compare(one.startOffset(), other.startOffset());
    }
}
