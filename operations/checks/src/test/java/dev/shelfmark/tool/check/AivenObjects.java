package dev.shelfmark.tool.check;

import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.ZeroPadded;
import java.nio.charset.StandardCharsets;
import java.util.UUID;

/** What Aiven's RemoteStorageManager would have put into a bucket for a segment. */
public final class AivenObjects {

    public static final int INDEX_BYTES = 334;

    private AivenObjects() {}

    public static String key(String topic, UUID topicId, int partition, SegmentRecord segment, String file) {
        return topic + "-" + TextualId.of(topicId) + "/" + partition + "/" + ZeroPadded.of(segment.startOffset(), 20)
                + "-" + TextualId.of(segment.segmentId()) + "." + file;
    }

    /** The manifest; the segment's own broker and time are those of the begin of its upload. */
    public static byte[] manifest(
            String topic, UUID topicId, int partition, SegmentRecord segment, boolean tellsEmpty, int logBytes) {
        StringBuilder epochs = new StringBuilder();
        segment.leaderEpochs()
                .toMap()
                .forEach((epoch, start) -> epochs.append(epochs.isEmpty() ? "" : ",")
                        .append('"')
                        .append(epoch)
                        .append("\":")
                        .append(start));
        String transaction = segment.txnIndexEmpty() ? "" : ",\"transaction\":{\"position\":300,\"size\":34}";
        return ("{\"version\":\"1\",\"chunkIndex\":{\"type\":\"fixed\",\"originalChunkSize\":4194304,\"originalFileSize\":"
                        + segment.sizeInBytes() + ",\"transformedChunkSize\":4194304,\"finalTransformedChunkSize\":"
                        + logBytes + "},"
                        + "\"segmentIndexes\":{\"offset\":{\"position\":0,\"size\":100},\"timestamp\":{\"position\":100,\"size\":100},"
                        + "\"producerSnapshot\":{\"position\":200,\"size\":50},\"leaderEpoch\":{\"position\":250,\"size\":50}"
                        + transaction + "},\"compression\":false,\"remoteLogSegmentMetadata\":{\"remoteLogSegmentId\":"
                        + "{\"topicIdPartition\":{\"topicId\":\"" + TextualId.of(topicId)
                        + "\",\"topicPartition\":{\"topic\":\""
                        + topic + "\",\"partition\":" + partition + "}},\"id\":\"" + TextualId.of(segment.segmentId())
                        + "\"},\"startOffset\":" + segment.startOffset() + ",\"endOffset\":" + segment.endOffset()
                        + ",\"maxTimestampMs\":" + segment.maxTimestampMs() + ",\"brokerId\":" + segment.brokerId()
                        + ",\"eventTimestampMs\":" + segment.eventTimestampMs() + ",\"segmentLeaderEpochs\":{" + epochs
                        + "}"
                        + (tellsEmpty ? ",\"txnIdxEmpty\":" + segment.txnIndexEmpty() : "") + "}}")
                .getBytes(StandardCharsets.UTF_8);
    }
}
