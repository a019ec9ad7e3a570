package dev.shelfmark.jdbc.partition;

import dev.shelfmark.store.CustomMetadata;
import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import java.nio.ByteBuffer;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Selects and reads the columns of a segment. Loads and audits read millions of them, and the driver's arrays and its
 * search for a column's name would take half of that time. So arrays come in PostgreSQL's binary format, and columns are
 * read by position.
 */
public final class SegmentColumns {

    /** The columns of the segment {@code s}, for a select list. {@link #read} relies on their order. */
    public static final String SELECTED = """
            s.segment_id, s.start_offset, s.end_offset, array_send(s.leader_epochs) as leader_epochs,
            array_send(s.epoch_start_offsets) as epoch_start_offsets, s.state, s.max_timestamp_ms, s.size_in_bytes,
            s.txn_index_empty, s.custom_metadata, s.broker_id, s.event_timestamp_ms, s.version, s.finished_version
            """;

    /** Five integers: the number of dimensions, whether there are nulls, the element type, the length, the lower bound. */
    private static final int ARRAY_HEADER_BYTES = 5 * Integer.BYTES;

    private static final int ARRAY_LENGTH_AT = 3 * Integer.BYTES;

    private SegmentColumns() {}

    /**
     * Reads the columns {@link #SELECTED}.
     *
     * @throws IllegalArgumentException if they are inconsistent
     */
    public static SegmentRecord read(ResultSet row) throws SQLException {
        int column = row.findColumn("segment_id");
        UUID segmentId = row.getObject(column, UUID.class);
        long startOffset = row.getLong(++column);
        long endOffset = row.getLong(++column);
        int[] epochs = integers(row.getBytes(++column));
        long[] epochStartOffsets = longs(row.getBytes(++column));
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

    private static @Nullable CustomMetadata customMetadata(byte @Nullable [] bytes) {
        return bytes == null ? null : CustomMetadata.of(bytes);
    }

    private static int[] integers(byte[] sent) {
        ByteBuffer array = ByteBuffer.wrap(sent);
        int[] values = new int[length(array, Integer.BYTES)];
        for (int i = 0; i < values.length; i++) {
            values[i] = array.getInt(elementAt(i, Integer.BYTES));
        }
        return values;
    }

    private static long[] longs(byte[] sent) {
        ByteBuffer array = ByteBuffer.wrap(sent);
        long[] values = new long[length(array, Long.BYTES)];
        for (int i = 0; i < values.length; i++) {
            values[i] = array.getLong(elementAt(i, Long.BYTES));
        }
        return values;
    }

    /** Each element follows its own size. */
    private static int elementAt(int index, int elementBytes) {
        return ARRAY_HEADER_BYTES + index * (Integer.BYTES + elementBytes) + Integer.BYTES;
    }

    /** Fails unless the array is empty, or has one dimension and only elements of this size. A null has no bytes. */
    private static int length(ByteBuffer array, int elementBytes) {
        int dimensions = array.getInt(0);
        if (dimensions == 0) {
            return 0;
        }
        int length = array.getInt(ARRAY_LENGTH_AT);
        if (dimensions != 1 || array.limit() != ARRAY_HEADER_BYTES + length * (Integer.BYTES + elementBytes)) {
            throw new IllegalArgumentException(
                    "its leader epochs or their start offsets are not a plain list of values");
        }
        return length;
    }
}
