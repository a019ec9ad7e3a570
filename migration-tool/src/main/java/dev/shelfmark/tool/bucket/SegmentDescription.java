package dev.shelfmark.tool.bucket;

import dev.shelfmark.store.CustomMetadata;
import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.SegmentRecord;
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

    /** What the catalogue says of a segment. */
    public static SegmentDescription of(SegmentRecord row) {
        return new SegmentDescription(
                null,
                row.startOffset(),
                row.endOffset(),
                row.leaderEpochs(),
                row.maxTimestampMs(),
                row.sizeInBytes(),
                row.txnIndexEmpty(),
                row.customMetadata(),
                row.brokerId(),
                -1,
                row.eventTimestampMs());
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
}
