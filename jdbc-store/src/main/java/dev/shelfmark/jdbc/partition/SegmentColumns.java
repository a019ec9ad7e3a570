package dev.shelfmark.jdbc.partition;

import dev.shelfmark.store.CustomMetadata;
import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Selects and reads the columns of a segment. Loads and audits read millions of rows, so for speed we decode arrays
 * with {@link BinaryArrays}, and access columns by position.
 */
public final class SegmentColumns {

    /** The columns of the segment {@code s}, for a select list. {@link #read} relies on their order. */
    public static final String SELECTED = """
            s.segment_id, s.start_offset, s.end_offset, array_send(s.leader_epochs) as leader_epochs,
            array_send(s.epoch_start_offsets) as epoch_start_offsets, s.state, s.max_timestamp_ms, s.size_in_bytes,
            s.txn_index_empty, s.custom_metadata, s.broker_id, s.event_timestamp_ms, s.version, s.finished_version
            """;

    private SegmentColumns() {}

    /**
     * Reads a segment from the columns in {@link #SELECTED}.
     *
     * @throws IllegalArgumentException if the values are inconsistent
     */
    public static SegmentRecord read(ResultSet row) throws SQLException {
        int column = row.findColumn("segment_id");
        UUID segmentId = row.getObject(column, UUID.class);
        long startOffset = row.getLong(++column);
        long endOffset = row.getLong(++column);
        int[] epochs = BinaryArrays.integers(row.getBytes(++column));
        long[] epochStartOffsets = BinaryArrays.longs(row.getBytes(++column));
        return SegmentRecord.builder(segmentId, startOffset, endOffset, LeaderEpochs.of(epochs, epochStartOffsets))
                .state(SegmentState.ofCode(row.getInt(++column)))
                .maxTimestampMs(row.getLong(++column))
                .sizeInBytes(row.getInt(++column))
                .txnIndexEmpty(row.getBoolean(++column))
                .customMetadata(customMetadata(row.getBytes(++column)))
                .brokerId(row.getInt(++column))
                .eventTimestampMs(row.getLong(++column))
                .version(row.getLong(++column))
                .finishedVersion(row.getLong(++column))
                .build();
    }

    public static @Nullable CustomMetadata customMetadata(byte @Nullable [] bytes) {
        return bytes == null ? null : CustomMetadata.of(bytes);
    }
}
