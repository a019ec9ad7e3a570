package dev.shelfmark.jdbc.partition;

import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.StateChange;
import dev.shelfmark.store.StateChangeReason;
import dev.shelfmark.store.admin.RecordedChange;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.UUID;

/** Converts rows to records. For an inconsistent row, the methods throw {@link IllegalArgumentException}. */
public final class Rows {

    private Rows() {}

    /** Reads the columns {@code topic_id} and {@code partition}. */
    public static PartitionKey key(String clusterId, ResultSet row) throws SQLException {
        return new PartitionKey(clusterId, row.getObject("topic_id", UUID.class), row.getInt("partition"));
    }

    /** Reads a {@code timestamptz} column that is not null. */
    public static Instant instant(ResultSet row, String column) throws SQLException {
        return row.getObject(column, OffsetDateTime.class).toInstant();
    }

    /**
     * Reads a partition summary, including its highest offsets, which are encoded as {@link BinaryArrays} describes.
     */
    public static PartitionSummary summary(ResultSet row) throws SQLException {
        return new PartitionSummary(
                row.getLong("summary_version"),
                row.getString("topic_name"),
                row.getLong("live_segments"),
                row.getLong("max_offset_span"),
                StateCodes.partitionDeletion(row.getObject("deletion", Integer.class)),
                BinaryArrays.byEpoch(row.getBytes("highest_epochs"), row.getBytes("highest_offsets")));
    }

    /** Reads a row of the history. */
    public static RecordedChange change(ResultSet row) throws SQLException {
        long version = row.getLong("version");
        UUID segmentId = row.getObject("segment_id", UUID.class);
        Integer from = row.getObject("from_state", Integer.class);
        int to = row.getInt("to_state");
        int brokerId = row.getInt("broker_id");
        long eventTimestampMs = row.getLong("event_timestamp_ms");
        String reason = row.getString("reason");
        StateChange change = segmentId == null
                ? new StateChange.OfPartition(
                        version,
                        StateCodes.partitionDeletion(from),
                        StateCodes.partitionDeletion(to),
                        brokerId,
                        eventTimestampMs)
                : new StateChange.OfSegment(
                        version,
                        segmentId,
                        from == null ? null : SegmentState.ofCode(from),
                        SegmentState.ofCode(to),
                        brokerId,
                        eventTimestampMs,
                        reason == null ? null : StateChangeReason.valueOf(reason));
        return new RecordedChange(change, instant(row, "recorded_at"));
    }
}
