package dev.shelfmark.tool.bucket;

import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;

/**
 * The offsets and greatest timestamp of a log segment, from its record batches. For the current format only the batch
 * headers are read, and the stream skips the rest. At most one batch is in memory.
 *
 * @param firstOffset the base offset of the first batch
 * @param lastOffset the last offset of the last batch
 * @param maxTimestampMs the greatest timestamp of a batch, or -1
 */
record LogEnd(long firstOffset, long lastOffset, long maxTimestampMs) {

    /** The size of the offset and length fields, with which batches of all formats begin. */
    private static final int OFFSET_AND_LENGTH = 12;

    /** The size of a batch header of the current format up to and including its greatest timestamp. */
    private static final int HEADER = 43;

    private static final int MAGIC_AT = 16;
    /** The size of what batches of all formats have in common: the magic byte is the last of it. */
    private static final int COMMON = MAGIC_AT + 1;

    private static final int LAST_OFFSET_DELTA_AT = 23;
    private static final int MAX_TIMESTAMP_AT = 35;
    private static final int MOST_OLD_BATCH_BYTES = 256 * 1024 * 1024;

    /** @param size the size of the log in bytes */
    static LogEnd read(InputStream log, long size) throws IOException, UnreadableSegmentException {
        DataInputStream in = new DataInputStream(log);
        long at = 0;
        long first = -1;
        long last = -1;
        long timestamp = RecordBatch.NO_TIMESTAMP;
        while (at < size) {
            Batch batch = batch(in, at, size);
            if (first < 0) {
                first = batch.first();
            }
            if (batch.first() <= last || batch.last() < batch.first()) {
                throw new UnreadableSegmentException("its log is damaged: the batch at byte " + at + " has the offsets "
                        + batch.first() + " to " + batch.last() + ", behind " + last);
            }
            last = batch.last();
            timestamp = Math.max(timestamp, batch.maxTimestampMs());
            at += batch.bytes();
        }
        if (first < 0) {
            throw new UnreadableSegmentException("its log is empty");
        }
        return new LogEnd(first, last, timestamp);
    }

    private record Batch(long first, long last, long maxTimestampMs, long bytes) {}

    private static Batch batch(DataInputStream in, long at, long size) throws IOException, UnreadableSegmentException {
        ByteBuffer header = ByteBuffer.allocate(HEADER);
        try {
            in.readFully(header.array(), 0, COMMON);
            long bytes = OFFSET_AND_LENGTH + (long) header.getInt(Long.BYTES);
            boolean old = header.get(MAGIC_AT) < RecordBatch.MAGIC_VALUE_V2;
            if (bytes < (old ? COMMON : HEADER) || bytes > size - at) {
                throw cutShort(at, size);
            }
            if (old) {
                return oldBatch(in, header, bytes);
            }
            in.readFully(header.array(), COMMON, HEADER - COMMON);
            in.skipNBytes(bytes - HEADER);
            long first = header.getLong(0);
            return new Batch(
                    first, first + header.getInt(LAST_OFFSET_DELTA_AT), header.getLong(MAX_TIMESTAMP_AT), bytes);
        } catch (EOFException e) {
            throw cutShort(at, size);
        }
    }

    /** Reads a whole batch, because the headers of old formats lack the last offset. */
    private static Batch oldBatch(DataInputStream in, ByteBuffer header, long bytes)
            throws IOException, UnreadableSegmentException {
        if (bytes > MOST_OLD_BATCH_BYTES) {
            throw new UnreadableSegmentException("its log is damaged: a batch has " + bytes + " bytes");
        }
        ByteBuffer whole = ByteBuffer.allocate((int) bytes);
        whole.put(header.slice(0, COMMON));
        in.readFully(whole.array(), COMMON, (int) bytes - COMMON);
        whole.clear();
        try {
            for (RecordBatch batch : MemoryRecords.readableRecords(whole).batches()) {
                return new Batch(batch.baseOffset(), batch.lastOffset(), batch.maxTimestamp(), bytes);
            }
        } catch (KafkaException e) {
            throw new UnreadableSegmentException("its log is damaged: " + e.getMessage(), e);
        }
        throw new UnreadableSegmentException("its log is damaged: a batch can't be read");
    }

    private static UnreadableSegmentException cutShort(long at, long size) {
        return new UnreadableSegmentException(
                "its log is cut short or damaged: the batch at byte " + at + " does not end within " + size + " bytes");
    }
}
