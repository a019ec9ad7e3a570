package dev.shelfmark.jdbc.load;

import dev.shelfmark.jdbc.connection.SchemaName;
import dev.shelfmark.jdbc.connection.Session;
import dev.shelfmark.jdbc.partition.Columns;
import dev.shelfmark.jdbc.partition.Rows;
import dev.shelfmark.jdbc.partition.StateCodes;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.admin.BulkLoader.LoadResult;
import dev.shelfmark.store.admin.PartitionLoad;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Predicate;
import org.jdbi.v3.core.statement.Query;
import org.jdbi.v3.core.statement.SqlStatement;
import org.jdbi.v3.core.statement.Update;

/** Writes one step of an import within the caller's transaction. A step has at most one load for each partition. */
final class BulkStep {

    private static final String CREATE_SUMMARIES = """
            insert into <schema>.topic_partition (
              cluster_id, topic_id, partition, topic_name, version, live_segments, max_offset_span, deletion)
            select :clusterId, u.topic_id, u.partition, u.topic_name, u.version, u.live_segments, u.max_offset_span,
                   u.deletion::smallint
            from unnest(:topicIds, :partitions, :topicNames, :versions, :liveSegments, :maxOffsetSpans, :deletions)
              as u (topic_id, partition, topic_name, version, live_segments, max_offset_span, deletion)
            on conflict (cluster_id, topic_id, partition) do nothing
            returning partition_id as id, topic_id, partition
            """;

    private static final String UPDATE_SUMMARIES = """
            update <schema>.topic_partition p
            set version = u.version, topic_name = u.topic_name, live_segments = u.live_segments,
                max_offset_span = u.max_offset_span, deletion = u.deletion::smallint
            from unnest(:topicIds, :partitions, :topicNames, :versions, :liveSegments, :maxOffsetSpans, :deletions,
                        :expectedVersions)
              as u (topic_id, partition, topic_name, version, live_segments, max_offset_span, deletion, expected_version)
            where p.cluster_id = :clusterId and p.topic_id = u.topic_id and p.partition = u.partition
              and p.version = u.expected_version
            returning p.partition_id as id, p.topic_id, p.partition
            """;

    private static final String DELETE_SEGMENTS = """
            delete from <schema>.segment s
            using unnest(:partitionIds, :segmentIds) as u (partition_id, segment_id)
            where s.partition_id = u.partition_id and s.segment_id = u.segment_id
            """;

    private static final String RAISE_HIGHEST = """
            insert into <schema>.epoch_highest_offset (partition_id, leader_epoch, highest_offset, version)
            select * from unnest(:partitionIds, :epochs, :offsets, :versions)
            on conflict (partition_id, leader_epoch) do update
            set highest_offset = excluded.highest_offset, version = excluded.version
            """;

    private static final String PUT_PROGRESS = """
            insert into <schema>.import_progress (cluster_id, source, topic_id, partition, next_offset)
            select :clusterId, u.*
            from unnest(:sources, :topicIds, :partitions, :nextOffsets)
              as u (source, topic_id, partition, next_offset)
            on conflict (cluster_id, source, topic_id, partition) do update
            set next_offset = excluded.next_offset
            """;

    private final Session session;
    private final SchemaName schema;
    private final String clusterId;

    /** The row ids of the partitions whose summaries were written. */
    private final Map<PartitionKey, Long> ids = new HashMap<>();

    BulkStep(Session session, SchemaName schema, String clusterId) {
        this.session = session;
        this.schema = schema;
        this.clusterId = clusterId;
    }

    /**
     * Writes all loads. If the result is {@code VERSION_CONFLICT}, the caller must roll back, because some summaries
     * may already have been written.
     *
     * @param isCovered true for loads that are covered by a position in the same transaction, and so need no
     *     progress row
     */
    LoadResult apply(List<PartitionLoad> loads, Predicate<PartitionLoad> isCovered) throws SQLException {
        writeSummaries(CREATE_SUMMARIES, loads, load -> load.expectedVersion() == 0);
        writeSummaries(UPDATE_SUMMARIES, loads, load -> load.expectedVersion() > 0);
        if (ids.size() < loads.size()) {
            return LoadResult.VERSION_CONFLICT;
        }
        deleteSegments(loads);
        copySegments(loads);
        raiseHighestOffsets(loads);
        putProgress(loads.stream().filter(isCovered.negate()).toList());
        return LoadResult.LOADED;
    }

    private void putProgress(List<PartitionLoad> loads) {
        if (loads.isEmpty()) {
            return;
        }
        Update update = session.update(PUT_PROGRESS);
        bindKeys(update, loads).ints("sources", PartitionLoad::source).longs("nextOffsets", PartitionLoad::nextOffset);
        update.execute();
    }

    private Columns<PartitionLoad> bindKeys(SqlStatement<?> statement, List<PartitionLoad> loads) {
        statement.bind("clusterId", clusterId);
        return Columns.arrays(statement, loads)
                .ids("topicIds", load -> load.key().topicId())
                .ints("partitions", load -> load.key().partition());
    }

    /**
     * Writes the selected summaries and records their row ids, skipping partitions that are not at the expected
     * version.
     */
    private void writeSummaries(String statement, List<PartitionLoad> all, Predicate<PartitionLoad> which) {
        List<PartitionLoad> loads = all.stream().filter(which).toList();
        if (loads.isEmpty()) {
            return;
        }
        Query query = session.query(statement);
        bindKeys(query, loads)
                .texts("topicNames", load -> load.summary().topicName())
                .longs("versions", load -> load.summary().version())
                .longs("liveSegments", load -> load.summary().liveSegments())
                .longs("maxOffsetSpans", load -> load.summary().maxOffsetSpan())
                .ints("deletions", load -> StateCodes.code(load.summary().deletion()))
                .longs("expectedVersions", PartitionLoad::expectedVersion);
        query.map((row, context) -> Map.entry(Rows.key(clusterId, row), row.getLong("id")))
                .forEach(summary -> ids.put(summary.getKey(), summary.getValue()));
    }

    /** Deletes the rows of removed segments, and also those of replaced segments, because COPY can only insert. */
    private void deleteSegments(List<PartitionLoad> loads) {
        record Deleted(long partitionId, UUID segmentId) {}
        List<Deleted> rows = new ArrayList<>();
        for (PartitionLoad load : loads) {
            load.replaced().forEach(segment -> rows.add(new Deleted(id(load), segment.segmentId())));
            load.removed().forEach(segmentId -> rows.add(new Deleted(id(load), segmentId)));
        }
        if (!rows.isEmpty()) {
            Update update = session.update(DELETE_SEGMENTS);
            Columns.arrays(update, rows)
                    .longs("partitionIds", Deleted::partitionId)
                    .ids("segmentIds", Deleted::segmentId);
            update.execute();
        }
    }

    private void copySegments(List<PartitionLoad> loads) throws SQLException {
        try (SegmentCopy copy = new SegmentCopy(session.driverConnection(), schema)) {
            for (PartitionLoad load : loads) {
                long id = id(load);
                for (SegmentRecord segment : load.written()) {
                    copy.add(id, segment);
                }
            }
            copy.end();
        }
    }

    private void raiseHighestOffsets(List<PartitionLoad> loads) {
        record Raised(PartitionLoad load, int epoch, long offset) {}
        List<Raised> rows = new ArrayList<>();
        for (PartitionLoad load : loads) {
            load.summary().storedOffsets().forEach((epoch, offset) -> rows.add(new Raised(load, epoch, offset)));
        }
        if (!rows.isEmpty()) {
            Update update = session.update(RAISE_HIGHEST);
            Columns.arrays(update, rows)
                    .longs("partitionIds", row -> id(row.load()))
                    .ints("epochs", Raised::epoch)
                    .longs("offsets", Raised::offset)
                    .longs("versions", row -> row.load().summary().version());
            update.execute();
        }
    }

    private long id(PartitionLoad load) {
        return Objects.requireNonNull(ids.get(load.key()), "a load of another cluster");
    }
}
