package dev.shelfmark.jdbc.partition;

import dev.shelfmark.jdbc.connection.Database;
import dev.shelfmark.jdbc.connection.Replication;
import dev.shelfmark.jdbc.connection.Request;
import dev.shelfmark.jdbc.connection.Session;
import dev.shelfmark.store.CommitResult;
import dev.shelfmark.store.CustomMetadata;
import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.PartitionCommit;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.StateChange;
import java.util.HexFormat;
import java.util.StringJoiner;
import java.util.UUID;
import java.util.function.BiFunction;
import org.jdbi.v3.core.statement.Query;
import org.jspecify.annotations.Nullable;

/**
 * Writes commits. Each commit is a single statement in autocommit mode, so it is atomic and takes one round trip.
 *
 * <p>The statement's first part updates the summary if the partition still has the expected version and stamp, after
 * waiting for the row lock of any concurrent commit. That part returns the partition's id as {@code summary}. All other
 * parts select from {@code summary}, so they do nothing if the version or the stamp does not match.
 *
 * <p>At READ COMMITTED, the first part sees what the concurrent commit wrote, while the other parts see the snapshot
 * taken when the statement began. This is safe because the writer has already read the version that it expects. The
 * snapshot therefore contains everything up to that version, and if there is a later version, the commit is rejected
 * anyway. So whenever the commit applies, the snapshot shows correctly which segments already have a row.
 *
 * <p>A broker purges the deleted rows whose {@code deleted_from} is its cluster's id. The
 * {@linkplain SegmentRecord#isGivenUpGap record of a given-up gap}, whose {@code broker_id} is -4, gets the empty string
 * there, so that brokers of any release leave it alone.
 */
public final class CommitDao {

    public static final int MAX_SEGMENTS = 500;

    /** The part that both statements share: it replaces a segment's existing row, and raises the highest offsets. */
    private static final String REPLACE_AND_RAISE = """
              on conflict (partition_id, segment_id) do update set
                start_offset = excluded.start_offset, end_offset = excluded.end_offset,
                max_timestamp_ms = excluded.max_timestamp_ms, event_timestamp_ms = excluded.event_timestamp_ms,
                version = excluded.version, finished_version = excluded.finished_version,
                size_in_bytes = excluded.size_in_bytes, broker_id = excluded.broker_id, state = excluded.state,
                txn_index_empty = excluded.txn_index_empty, leader_epochs = excluded.leader_epochs,
                epoch_start_offsets = excluded.epoch_start_offsets, custom_metadata = excluded.custom_metadata,
                deleted_at = case when segment.deleted_from = excluded.deleted_from
                                  then segment.deleted_at else excluded.deleted_at end,
                deleted_from = excluded.deleted_from
            ), raised as (
              insert into <schema>.epoch_highest_offset (partition_id, leader_epoch, highest_offset, version)
              select summary.id, e.leader_epoch, e.highest_offset, :version
              from summary cross join unnest(:epochs, :offsets) as e (leader_epoch, highest_offset)
              on conflict (partition_id, leader_epoch) do update set
                highest_offset = excluded.highest_offset, version = excluded.version
            """;

    /**
     * The general statement, which can apply any commit. A partition's first commit creates its summary.
     *
     * <p>The commit is also rejected if a segment that should be new already exists. {@code limit 1} makes this check a
     * single probe of the primary key for each segment, as in {@link PartitionDao#BY_ID}.
     */
    static final String COMMIT = """
            with updated as (
              update <schema>.topic_partition
              set version = :version, stamp = :stamp, topic_name = :topicName, live_segments = :liveSegments,
                  max_offset_span = :maxOffsetSpan, deletion = cast(:deletionCode as smallint)
              where cluster_id = :clusterId and topic_id = :topicId and partition = :partition and version = :expectedVersion
                and (:expectedStamp = 0 or stamp in (0, :expectedStamp))
                and not exists (
                  select from unnest(:newSegments) as taken (segment_id)
                  where (
                    select true from <schema>.segment s
                    where s.partition_id = topic_partition.partition_id and s.segment_id = taken.segment_id
                    limit 1))
              returning partition_id as id
            ), created as (
              insert into <schema>.topic_partition (
                cluster_id, topic_id, partition, topic_name, version, stamp, live_segments, max_offset_span, deletion)
              select :clusterId, :topicId, :partition, :topicName, :version, :stamp, :liveSegments, :maxOffsetSpan,
                     cast(:deletionCode as smallint)
              where :expectedVersion = 0
              on conflict (cluster_id, topic_id, partition) do nothing
              returning partition_id as id
            ), summary as (
              select id from updated union all select id from created
            ), put as (
              insert into <schema>.segment (
                partition_id, segment_id, start_offset, end_offset, max_timestamp_ms, event_timestamp_ms, version,
                finished_version, size_in_bytes, broker_id, state, txn_index_empty, leader_epochs, epoch_start_offsets,
                custom_metadata, deleted_at, deleted_from)
              select summary.id, s.segment_id, s.start_offset, s.end_offset, s.max_timestamp, s.event_timestamp, s.version,
                     s.finished_version, s.size, s.broker_id, s.state, s.txn_index_empty,
                     cast(s.leader_epochs as int[]), cast(s.epoch_start_offsets as bigint[]),
                     decode(s.custom_metadata, 'hex'),
                     case when s.live then null else now() end,
                     case when s.live then null when s.broker_id = -4 then '' else :clusterId end
              from summary cross join unnest(
                  :segmentId, :startOffset, :endOffset, :maxTimestamp, :eventTimestamp, :segmentVersion, :finishedVersion,
                  :size, :brokerId, :state, :live, :txnIndexEmpty, :leaderEpochs, :epochStartOffsets, :customMetadata)
                as s (
                  segment_id, start_offset, end_offset, max_timestamp, event_timestamp, version, finished_version,
                  size, broker_id, state, live, txn_index_empty, leader_epochs, epoch_start_offsets, custom_metadata)
            """ + REPLACE_AND_RAISE + """
            ), kept as (
              insert into <schema>.state_change (
                partition_id, version, recorded_at, expires_at, event_timestamp_ms, segment_id, broker_id, from_state,
                to_state, reason)
              select summary.id, c.version, now(), now() + :historyMillis * interval '1 millisecond', c.event_timestamp,
                     c.segment_id, c.broker_id, c.from_state, c.to_state, c.reason
              from summary cross join unnest(
                  :changeVersion, :changeTimestamp, :changeSegment, :changeBroker, :changeFrom, :changeTo, :changeReason)
                as c (version, event_timestamp, segment_id, broker_id, from_state, to_state, reason)
              where :historyMillis > 0 and cardinality(:changeVersion) = 1
              on conflict do nothing
            ), kept_together as (
              insert into <schema>.state_change_group (
                partition_id, version, recorded_at, expires_at, versions, event_timestamps_ms, segment_ids, broker_ids,
                from_states, to_states, reasons)
              select summary.id, :version, now(), now() + :historyMillis * interval '1 millisecond', :changeVersion,
                     :changeTimestamp, :changeSegment, :changeBroker,
                     cast(:changeFrom as smallint[]), cast(:changeTo as smallint[]), :changeReason
              from summary
              where :historyMillis > 0 and cardinality(:changeVersion) > 1
              on conflict do nothing
            )
            select exists (select from summary)""";

    /**
     * The statement for the usual commit, which changes one segment of an existing partition. It binds plain values
     * instead of arrays, which saves a third of the time.
     */
    static final String COMMIT_ONE = """
            with summary as (
              update <schema>.topic_partition
              set version = :version, stamp = :stamp, topic_name = :topicName, live_segments = :liveSegments,
                  max_offset_span = :maxOffsetSpan, deletion = cast(:deletionCode as smallint)
              where cluster_id = :clusterId and topic_id = :topicId and partition = :partition and version = :expectedVersion
                and (:expectedStamp = 0 or stamp in (0, :expectedStamp))
                and (not :isNew or (
                  select true from <schema>.segment s
                  where s.partition_id = topic_partition.partition_id and s.segment_id = :segmentId
                  limit 1) is null)
              returning partition_id as id
            ), put as (
              insert into <schema>.segment (
                partition_id, segment_id, start_offset, end_offset, max_timestamp_ms, event_timestamp_ms, version,
                finished_version, size_in_bytes, broker_id, state, txn_index_empty, leader_epochs, epoch_start_offsets,
                custom_metadata, deleted_at, deleted_from)
              select summary.id, :segmentId, :startOffset, :endOffset, :maxTimestamp, :eventTimestamp, :segmentVersion,
                     :finishedVersion, :size, :brokerId, :state, :txnIndexEmpty,
                     cast(:leaderEpochs as int[]), cast(:epochStartOffsets as bigint[]), decode(:customMetadata, 'hex'),
                     case when :live then null else now() end,
                     case when :live then null when :brokerId = -4 then '' else :clusterId end
              from summary
            """ + REPLACE_AND_RAISE + """
            ), kept as (
              insert into <schema>.state_change (
                partition_id, version, recorded_at, expires_at, event_timestamp_ms, segment_id, broker_id, from_state,
                to_state, reason)
              select summary.id, :changeVersion, now(), now() + :historyMillis * interval '1 millisecond', :changeTimestamp,
                     cast(:changeSegment as uuid), :changeBroker, cast(:changeFrom as int), :changeTo,
                     cast(:changeReason as text)
              from summary
              where :historyMillis > 0
              on conflict do nothing
            )
            select exists (select from summary)""";

    private final Database database;
    private final long historyMillis;

    /** @param historyMillis how long changes are kept in the history, or 0 to keep no history */
    public CommitDao(Database database, long historyMillis) {
        this.database = database;
        this.historyMillis = historyMillis;
    }

    /**
     * Applies a commit of at most {@link #MAX_SEGMENTS} segments, if the partition still has the expected version and
     * stamp.
     */
    public CommitResult commit(PartitionKey key, PartitionCommit commit) {
        int segments = commit.segments().size();
        commit.requireAtMost(MAX_SEGMENTS, key);
        int history = commit.changes().isEmpty() || historyMillis == 0 ? 0 : 1;
        long rows = 1L + segments + commit.summary().storedOffsets().size() + history;
        return database.run(Request.change("commit", key), session -> {
            if (!run(session, key, commit)) {
                return new CommitResult.VersionConflict();
            }
            session.countRows(rows);
            return new CommitResult.Committed();
        });
    }

    /** Returns whether the commit was applied. */
    private boolean run(Session session, PartitionKey key, PartitionCommit commit) {
        Query statement = statementWithRows(session, key, commit).bind("historyMillis", historyMillis);
        bindSummary(statement, commit);
        return statement
                .addCustomizer(Replication.CHECK)
                .map((row, context) -> row.getBoolean(1))
                .one();
    }

    /** Chooses the statement, and binds the segments and their changes. */
    private static Query statementWithRows(Session session, PartitionKey key, PartitionCommit commit) {
        if (isSingleChange(commit)) {
            Query statement = session.query(COMMIT_ONE, key);
            bindSegments(Columns.values(statement, commit.segments().get(0)));
            bindChanges(Columns.values(statement, commit.changes().get(0)));
            return statement;
        }
        Query statement = session.query(COMMIT, key);
        bindSegments(Columns.arrays(statement, commit.segments()));
        bindChanges(Columns.arrays(statement, commit.changes()));
        return statement;
    }

    private static boolean isSingleChange(PartitionCommit commit) {
        return commit.expectedVersion() > 0
                && commit.segments().size() == 1
                && commit.changes().size() == 1
                && commit.changes().get(0) instanceof StateChange.OfSegment change
                && change.segmentId().equals(commit.segments().get(0).segmentId());
    }

    private static void bindSummary(Query statement, PartitionCommit commit) {
        PartitionSummary summary = commit.summary();
        UUID[] newSegments = commit.newSegments().toArray(UUID[]::new);
        statement
                .bind("expectedVersion", commit.expectedVersion())
                .bind("expectedStamp", commit.expected().stamp())
                .bind("stamp", summary.stamp())
                .bind("newSegments", newSegments)
                .bind("isNew", newSegments.length > 0)
                .bind("version", summary.version())
                .bind("topicName", summary.topicName())
                .bind("liveSegments", summary.liveSegments())
                .bind("maxOffsetSpan", summary.maxOffsetSpan())
                .bind("deletionCode", StateCodes.code(summary.deletion()))
                .bind("epochs", summary.storedOffsets().keySet().toArray(Integer[]::new))
                .bind("offsets", summary.storedOffsets().values().toArray(Long[]::new));
    }

    /**
     * Binds the segments' columns. Leader epochs are passed as array literals, because an SQL array of arrays must be
     * rectangular, and {@code unnest} would flatten it. Custom metadata is passed as hexadecimal text, so that
     * {@link Columns} needs no further type.
     */
    private static void bindSegments(Columns<SegmentRecord> segments) {
        segments.ids("segmentId", SegmentRecord::segmentId)
                .longs("startOffset", SegmentRecord::startOffset)
                .longs("endOffset", SegmentRecord::endOffset)
                .longs("maxTimestamp", SegmentRecord::maxTimestampMs)
                .longs("eventTimestamp", SegmentRecord::eventTimestampMs)
                .longs("segmentVersion", SegmentRecord::version)
                .longs("finishedVersion", SegmentRecord::finishedVersion)
                .ints("size", SegmentRecord::sizeInBytes)
                .ints("brokerId", SegmentRecord::brokerId)
                .ints("state", segment -> code(segment.state()))
                .flags("live", segment -> segment.state().live())
                .flags("txnIndexEmpty", SegmentRecord::txnIndexEmpty)
                .texts("leaderEpochs", segment -> literal(segment, LeaderEpochs::epoch))
                .texts("epochStartOffsets", segment -> literal(segment, LeaderEpochs::startOffset))
                .texts("customMetadata", CommitDao::hex);
    }

    private static String literal(SegmentRecord segment, BiFunction<LeaderEpochs, Integer, Number> element) {
        StringJoiner literal = new StringJoiner(",", "{", "}");
        for (int i = 0; i < segment.leaderEpochs().size(); i++) {
            literal.add(element.apply(segment.leaderEpochs(), i).toString());
        }
        return literal.toString();
    }

    private static @Nullable String hex(SegmentRecord segment) {
        CustomMetadata customMetadata = segment.customMetadata();
        return customMetadata == null ? null : HexFormat.of().formatHex(customMetadata.bytes());
    }

    private static void bindChanges(Columns<StateChange> changes) {
        changes.longs("changeVersion", StateChange::version)
                .longs("changeTimestamp", StateChange::eventTimestampMs)
                .ids("changeSegment", change -> change instanceof StateChange.OfSegment of ? of.segmentId() : null)
                .ints("changeBroker", StateChange::brokerId)
                .ints("changeFrom", CommitDao::from)
                .ints("changeTo", CommitDao::to)
                .texts("changeReason", CommitDao::reason);
    }

    private static @Nullable String reason(StateChange change) {
        return change instanceof StateChange.OfSegment segment && segment.reason() != null
                ? segment.reason().name()
                : null;
    }

    private static @Nullable Integer from(StateChange change) {
        return change instanceof StateChange.OfSegment segment
                ? code(segment.from())
                : StateCodes.code(((StateChange.OfPartition) change).from());
    }

    private static @Nullable Integer to(StateChange change) {
        return change instanceof StateChange.OfSegment segment
                ? code(segment.to())
                : StateCodes.code(((StateChange.OfPartition) change).to());
    }

    private static @Nullable Integer code(@Nullable SegmentState state) {
        return state == null ? null : (int) state.code();
    }
}
