package dev.shelfmark.tool.storage.reader;

import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.SegmentRecord;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.zip.CRC32;
import java.util.zip.CRC32C;
import java.util.zip.Checksum;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.Records;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.jspecify.annotations.Nullable;

/**
 * Reads the batches of one segment, and returns only those that are intact. A batch's CRC does not cover its length,
 * base offset or leader epoch, so we check these against the segment's row. After a failure, the reader retries from
 * the same batch. Batches are read one at a time, so the segment need not fit in memory. Not thread-safe.
 */
public final class BatchReader implements AutoCloseable {

    /**
     * Batches above this size are only buffered once their CRC has been verified, so that a corrupt length cannot
     * exhaust the heap.
     */
    private static final int LARGE_BATCH = 8 << 20;

    private static final int CRC_PART = 64 << 10;

    private static final int HEADER = Records.HEADER_SIZE_UP_TO_MAGIC;

    private final RemoteStorage storage;
    private final RemoteLogSegmentMetadata segment;
    private final List<SegmentRecord.EpochRange> epochs;

    private RemoteStorage.@Nullable Download download;
    private int position;
    private long nextOffset;

    /** Batches up to this size are buffered without a CRC check beforehand. */
    private int trustedBytes = LARGE_BATCH;

    /** Prepares to read a segment from its beginning. */
    public BatchReader(RemoteStorage storage, RemoteLogSegmentMetadata segment) {
        this(storage, segment, 0);
    }

    /** Prepares to read from the batch that starts at the given byte position. */
    BatchReader(RemoteStorage storage, RemoteLogSegmentMetadata segment, int position) {
        this.storage = storage;
        this.segment = segment;
        this.epochs = KafkaMapping.record(segment).epochRanges();
        this.position = position;
        this.nextOffset = segment.startOffset();
    }

    /** Returns the position of the next batch, in bytes. */
    public int position() {
        return position;
    }

    /** Returns the next batch, which is valid until the next call, or null at the end. */
    public @Nullable RecordBatch next() throws SegmentFault {
        return Attempts.repeat(this::attempt).orElse(null);
    }

    private Optional<RecordBatch> attempt() throws SegmentFault {
        try {
            if (position < segment.segmentSizeInBytes()) {
                return Optional.of(readBatch());
            }
            if (download().peek(1).hasRemaining()) {
                throw damaged("it is longer than the " + position + " bytes recorded in its row");
            }
            return Optional.empty();
        } catch (SegmentFault e) {
            close();
            throw e;
        }
    }

    private RecordBatch readBatch() throws SegmentFault {
        int size = readSize();
        if (size > trustedBytes) {
            checkCrcInPassing(size);
            close();
            trustedBytes = size;
        }
        long limit = offsetLimit(size);
        RecordBatch batch = parse(peek(size));
        checkOffsets(batch, limit);
        checkEpoch(batch);
        download().skip(size);
        position += size;
        nextOffset = batch.nextOffset();
        return batch;
    }

    private int readSize() throws SegmentFault {
        long length = Records.LOG_OVERHEAD + (long) peek(HEADER).getInt(Records.SIZE_OFFSET);
        if (length < HEADER || length > segment.segmentSizeInBytes() - position) {
            throw damagedBatch("has an impossible length of " + length + " bytes");
        }
        return (int) length;
    }

    /** Verifies a large batch's CRC by streaming the batch, without buffering it. */
    private void checkCrcInPassing(int size) throws SegmentFault {
        ByteBuffer start = peek(HEADER + Integer.BYTES);
        boolean oldFormat = start.get(Records.MAGIC_OFFSET) < RecordBatch.MAGIC_VALUE_V2;
        Checksum crc = oldFormat ? new CRC32() : new CRC32C();
        // In every format, the CRC covers everything that follows it.
        int crcPosition = oldFormat ? Records.LOG_OVERHEAD : HEADER;
        int expected = start.getInt(crcPosition);
        int done = crcPosition + Integer.BYTES;
        download().skip(done);
        while (done < size) {
            ByteBuffer part = download().peek(Math.min(size - done, CRC_PART));
            int length = part.remaining();
            if (length == 0) {
                throw cutOff(done);
            }
            crc.update(part);
            download().skip(length);
            done += length;
        }
        if ((int) crc.getValue() != expected) {
            throw damagedBatch("claims " + size + " bytes, and does not match its CRC");
        }
    }

    /**
     * Returns the highest offset that the batch may contain. A jump in the offsets can be legitimate, because the topic
     * may once have been compacted. After a jump, we therefore look at the following batch to tell whether this batch's
     * offset is too high.
     */
    private long offsetLimit(int size) throws SegmentFault {
        boolean afterHole = peek(HEADER).getLong(Records.OFFSET_OFFSET) > nextOffset;
        if (afterHole && size + HEADER <= segment.segmentSizeInBytes() - position) {
            long following = peek(size + HEADER).getLong(size + Records.OFFSET_OFFSET);
            return Math.min(segment.endOffset(), following - 1);
        }
        return segment.endOffset();
    }

    private RecordBatch parse(ByteBuffer bytes) throws SegmentFault {
        try {
            RecordBatch batch =
                    MemoryRecords.readableRecords(bytes).batchIterator().next();
            batch.ensureValid();
            return batch;
        } catch (KafkaException | IllegalArgumentException | IndexOutOfBoundsException e) {
            throw damagedBatch("is invalid: " + e.getMessage());
        }
    }

    private void checkOffsets(RecordBatch batch, long limit) throws SegmentFault {
        if (batch.baseOffset() < nextOffset || batch.baseOffset() > limit || batch.lastOffset() > limit) {
            throw damagedBatch("has offsets " + batch.baseOffset() + " to " + batch.lastOffset()
                    + ", which is outside the expected range " + nextOffset + " to " + limit);
        }
    }

    /**
     * Checks a batch's leader epoch against the row, where both have one. Batches in the old formats have no epoch, and
     * a row has none for records that were deleted before the upload.
     */
    private void checkEpoch(RecordBatch batch) throws SegmentFault {
        if (batch.magic() < RecordBatch.MAGIC_VALUE_V2) {
            return;
        }
        for (SegmentRecord.EpochRange range : epochs) {
            boolean holds = range.start() <= batch.lastOffset() && batch.lastOffset() <= range.end();
            if (holds && range.epoch() != batch.partitionLeaderEpoch()) {
                throw damagedBatch(
                        "has leader epoch " + batch.partitionLeaderEpoch() + ", but its row says " + range.epoch());
            }
        }
    }

    /** Returns {@code length} bytes from the beginning of the batch. They are valid until the next peek. */
    private ByteBuffer peek(int length) throws SegmentFault {
        ByteBuffer bytes = download().peek(length);
        if (bytes.remaining() < length) {
            throw cutOff(bytes.remaining());
        }
        return bytes;
    }

    private RemoteStorage.Download download() throws SegmentFault {
        if (download == null) {
            // Start one byte early. A storage rejects a read that starts at the end of an object, and that error would
            // hide the fact that the object is truncated.
            int overlap = Math.min(position, 1);
            download = storage.fetchRecords(segment, position - overlap);
            download.skip(peek(overlap).remaining());
        }
        return download;
    }

    private SegmentFault cutOff(int bytes) {
        return damagedBatch("is cut off after " + bytes + " bytes; the row says that the segment has "
                + segment.segmentSizeInBytes());
    }

    private SegmentFault damagedBatch(String problem) {
        return damaged("the batch at byte " + position + " " + problem);
    }

    private static SegmentFault damaged(String problem) {
        return new SegmentFault(SegmentFault.Kind.DAMAGED_RECORDS, problem);
    }

    /** Ends the current download. */
    @Override
    public void close() {
        if (download != null) {
            download.close();
        }
        download = null;
    }
}
