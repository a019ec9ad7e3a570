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
 * sets allocate an array for each field, and an audit reads millions of rows.
 *
 * <p>A partition that fills more than a page, or has a row that cannot be understood, is left to the listing's pages.
 * They report such rows.
 */
final class PartitionPrefetch {

    /**
     * For each wanted partition, one row with its head and one for each segment. Each begins with the partition's place in
     * the list of keys. Only the heads are sorted, so the statement reads no segments beyond its limit. A COPY takes no
     * parameters, so the values are part of its text.
     */
    private static final String QUERY = """
            select p.place, found.*
            from (
              select wanted.first_place + (t.partition - wanted.first_partition) as place, t.*
              from (values %s) as wanted (first_place, topic_id, first_partition, last_partition)
              cross join lateral (
                select partition_id, partition, version, live_segments, max_offset_span, deletion, topic_name
                from <schema>.topic_partition
                where cluster_id = %s and topic_id = wanted.topic_id
                  and partition between wanted.first_partition and wanted.last_partition
                offset 0
              ) t
              order by place
            ) p
            cross join lateral (%s) found
            order by p.place
            limit %d
            """;

    /**
     * A head has no segment id. Its values take the places of a segment's next columns, which have the same types. The
     * place in the condition keeps the planner from caching the rows of each partition, which are never needed again.
     */
    private static final String HEAD = """
            select null::uuid, p.version, p.live_segments, p.max_offset_span,
                   array_agg(e.leader_epoch), array_agg(e.highest_offset), p.deletion, convert_to(p.topic_name, 'UTF8'),
                   null::bigint, null::integer, null::boolean, null::integer, null::bigint, null::bigint, null::boolean
            from <schema>.epoch_highest_offset e
            where e.partition_id = p.partition_id and e.version > 0 and p.place >= 0 and %s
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
                  select s.segment_id, s.version, s.start_offset, s.end_offset,
                         s.leader_epochs, s.epoch_start_offsets, s.state, s.custom_metadata,
                         s.max_timestamp_ms, s.size_in_bytes, s.txn_index_empty, s.broker_id, s.event_timestamp_ms,
                         s.finished_version, s.deleted_at is not null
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
        int lastPlace = 0;
        try (CopiedRow row = new CopiedRow(session, query(session.driverConnection(), schema))) {
            while (row.next()) {
                rows++;
                lastPlace = row.readInt();
                partitions.get(lastPlace).add(row);
            }
        }
        session.countRows(rows);
        // At the limit, the partition of the last row may have more. The next set begins with it.
        int complete = rows == ROWS_OF_SET ? lastPlace : keys.size();
        return partitions.subList(0, complete).stream()
                .map(partition -> partition.toPrefetched(scope))
                .toList();
    }

    private String query(PGConnection connection, SchemaName schema) throws SQLException {
        String clusterId = "'" + connection.escapeLiteral(keys.get(0).clusterId()) + "'";
        String rowsOfEach = scope == Scope.LIVE_SEGMENTS ? LIVE_SEGMENTS : EVERYTHING;
        // The cluster's id comes from outside, so nothing is replaced once it is in the text.
        return String.format(
                Locale.ROOT,
                QUERY.replace("<schema>", schema.quoted()),
                rangesOfKeys(),
                clusterId,
                rowsOfEach.replace("<schema>", schema.quoted()),
                ROWS_OF_SET);
    }

    /** Returns the rows of {@code wanted}. Keys that follow each other in a topic share one, and so a scan of the index. */
    private String rangesOfKeys() {
        StringJoiner ranges = new StringJoiner(", ");
        int first = 0;
        for (int last = 0; last < keys.size(); last++) {
            PartitionKey key = keys.get(last);
            if (last + 1 == keys.size() || !follows(keys.get(last + 1), key)) {
                int firstPartition = keys.get(first).partition();
                ranges.add("(" + first + ", uuid '" + key.topicId() + "', " + firstPartition + ", " + key.partition()
                        + ")");
                first = last + 1;
            }
        }
        return ranges.toString();
    }

    private static boolean follows(PartitionKey key, PartitionKey previous) {
        return key.topicId().equals(previous.topicId()) && key.partition() == previous.partition() + 1;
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
                    row.skipNull();
                    head = readHead(row);
                } else {
                    SegmentRecord segment = readSegment(row);
                    boolean isDeleted = row.readBoolean();
                    (isDeleted ? deleted : live).add(segment);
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
        long liveSegments = row.readLong();
        long maxOffsetSpan = row.readLong();
        byte[] epochs = row.readBytesOrNull();
        byte[] offsets = row.readBytesOrNull();
        PartitionDeletion deletion = StateCodes.partitionDeletion(row.readShortOrNull());
        String topicName = row.readText();
        return new PartitionHead(
                version, topicName, liveSegments, maxOffsetSpan, deletion, BinaryArrays.byEpoch(epochs, offsets));
    }

    private static SegmentRecord readSegment(CopiedRow row) {
        UUID segmentId = row.readUuid();
        long version = row.readLong();
        long startOffset = row.readLong();
        long endOffset = row.readLong();
        int[] epochs = BinaryArrays.integers(row.readBytesOrNull());
        long[] epochStartOffsets = BinaryArrays.longs(row.readBytesOrNull());
        return SegmentRecord.builder(segmentId, startOffset, endOffset, LeaderEpochs.of(epochs, epochStartOffsets))
                .state(SegmentState.ofCode(row.readShort()))
                .customMetadata(SegmentColumns.customMetadata(row.readBytesOrNull()))
                .maxTimestampMs(row.readLong())
                .sizeInBytes(row.readInt())
                .txnIndexEmpty(row.readBoolean())
                .brokerId(row.readInt())
                .eventTimestampMs(row.readLong())
                .finishedVersion(row.readLong())
                .version(version)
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
