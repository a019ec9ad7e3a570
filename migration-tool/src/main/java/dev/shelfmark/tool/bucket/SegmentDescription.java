package dev.shelfmark.tool.bucket;

import dev.shelfmark.store.CustomMetadata;
import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.SegmentRecord;
import java.io.DataInputStream;
import java.io.DataOutput;
import java.io.IOException;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A segment as its objects describe it. The fields are those of {@link SegmentRecord}, unless noted.
 *
 * @param topic the topic's name at the time of the upload, or null if the layout does not keep it
 * @param startOffset the first offset
 * @param endOffset the last offset, inclusive
 * @param leaderEpochs the leader epochs within the segment
 * @param maxTimestampMs the greatest timestamp of a record, or -1
 * @param sizeInBytes the size of the log file
 * @param txnIndexEmpty whether there is no transaction index
 * @param customMetadata the RemoteStorageManager's custom metadata, or null if it keeps none
 * @param brokerId the broker that uploaded the segment, or {@link #UNKNOWN_BROKER}
 * @param startedMs when the upload began, by the broker's clock, or -1 if unknown
 * @param finishedMs when the upload ended, by the storage's clock, or -1 if unknown
 */
public record SegmentDescription(
        @Nullable String topic,
        long startOffset,
        long endOffset,
        LeaderEpochs leaderEpochs,
        long maxTimestampMs,
        int sizeInBytes,
        boolean txnIndexEmpty,
        @Nullable CustomMetadata customMetadata,
        int brokerId,
        long startedMs,
        long finishedMs) {

    /** The broker's id if the layout does not keep it. */
    public static final int UNKNOWN_BROKER = -1;

    public SegmentDescription {
        if (startOffset < 0 || endOffset < startOffset) {
            throw new IllegalArgumentException("offsets " + startOffset + " to " + endOffset);
        }
    }

    /** The record that the broker added when the upload began. */
    public SegmentRecord started(UUID segmentId) {
        return SegmentRecord.builder(segmentId, startOffset, endOffset, leaderEpochs)
                .maxTimestampMs(maxTimestampMs)
                .sizeInBytes(sizeInBytes)
                .txnIndexEmpty(txnIndexEmpty)
                .brokerId(brokerId)
                .eventTimestampMs(startedMs >= 0 ? startedMs : eventMs())
                .build();
    }

    /** The best known time at which the upload ended, in milliseconds since 1970. */
    public long eventMs() {
        return Math.max(0, finishedMs >= 0 ? finishedMs : startedMs);
    }

    public void write(DataOutput out) throws IOException {
        out.writeUTF(topic == null ? "" : topic);
        out.writeLong(startOffset);
        out.writeLong(endOffset);
        out.writeInt(leaderEpochs.size());
        for (int i = 0; i < leaderEpochs.size(); i++) {
            out.writeInt(leaderEpochs.epoch(i));
            out.writeLong(leaderEpochs.startOffset(i));
        }
        out.writeLong(maxTimestampMs);
        out.writeInt(sizeInBytes);
        out.writeBoolean(txnIndexEmpty);
        out.writeInt(customMetadata == null ? -1 : customMetadata.size());
        if (customMetadata != null) {
            out.write(customMetadata.bytes());
        }
        out.writeInt(brokerId);
        out.writeLong(startedMs);
        out.writeLong(finishedMs);
    }

    /** Reads what {@link #write} has written. */
    public static SegmentDescription read(DataInputStream in) throws IOException {
        String topic = in.readUTF();
        return new SegmentDescription(
                topic.isEmpty() ? null : topic,
                in.readLong(),
                in.readLong(),
                epochs(in),
                in.readLong(),
                in.readInt(),
                in.readBoolean(),
                custom(in),
                in.readInt(),
                in.readLong(),
                in.readLong());
    }

    private static LeaderEpochs epochs(DataInputStream in) throws IOException {
        int[] epochs = new int[in.readInt()];
        long[] starts = new long[epochs.length];
        for (int i = 0; i < epochs.length; i++) {
            epochs[i] = in.readInt();
            starts[i] = in.readLong();
        }
        return LeaderEpochs.of(epochs, starts);
    }

    private static @Nullable CustomMetadata custom(DataInputStream in) throws IOException {
        int size = in.readInt();
        return size < 0 ? null : CustomMetadata.of(in.readNBytes(size));
    }
}
