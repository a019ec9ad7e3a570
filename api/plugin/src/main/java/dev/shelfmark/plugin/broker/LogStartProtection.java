package dev.shelfmark.plugin.broker;

import static org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState.COPY_SEGMENT_FINISHED;
import static org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState.COPY_SEGMENT_STARTED;

import dev.shelfmark.kafka.KafkaMapping;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;

/**
 * Keeps an unfinished deletion of a partition's segments from moving the log start offset.
 *
 * <p>When a leader begins to copy, Kafka treats the first listed segment as the start of the log, whatever that segment's
 * state. Suppose that offsets 0 to 1200 are both tiered and on disk, and that tiering is turned off and on again. If the rows up
 * to offset 863 are gone by then and the others are not, Kafka moves the log start offset to 864, and deletes the records before
 * it from the disk. Two rules prevent that:
 *
 * <table>
 *   <caption>What an interrupted deletion leaves behind</caption>
 *   <tr><th>interrupted<th>rows that are left<th>the copy task finds
 *   <tr><td>before Kafka has deleted any object<td>the lowest are still finished, because of {@link #highestFirst}
 *       <td>the true start
 *   <tr><td>later<td>none is finished, so {@link #mustHide} applies<td>no segment, and keeps its local start
 * </table>
 */
public final class LogStartProtection {

    private static final String WHY =
            "no segment is finished, and Kafka would take the first of them for the start of the log";

    private final String clusterId;
    private final LocalLogs logs;
    private final Runnable onShortened;

    public LogStartProtection(String clusterId, LocalLogs logs, Runnable onShortened) {
        this.clusterId = clusterId;
        this.logs = logs;
        this.onShortened = onShortened;
    }

    /**
     * Returns the segments by descending offset if the caller might be deleting the partition, so that the lowest
     * segment is deleted last. Other callers get the original order.
     */
    public static Iterator<RemoteLogSegmentMetadata> highestFirst(Iterator<RemoteLogSegmentMetadata> segments) {
        if (!BrokerThread.METADATA.mayBeCalling()) {
            return segments;
        }
        List<RemoteLogSegmentMetadata> all = new ArrayList<>();
        segments.forEachRemaining(all::add);
        all.sort(Comparator.comparingLong(RemoteLogSegmentMetadata::startOffset).reversed());
        return Collections.unmodifiableList(all).iterator();
    }

    /** Whether the caller may be the copy task. Retention must see all segments, so that it can finish deletions. */
    public static boolean appliesToCaller() {
        return BrokerThread.COPY.mayBeCalling();
    }

    /**
     * Whether to hide all of a partition's segments from the copy task. Hiding only some would be dangerous, because
     * Kafka would then treat a later segment as the start of the log.
     *
     * <p>A deletion misses an upload that begins at the same moment. We then hide the segments only if they all start
     * after the first record on disk, because the local start that Kafka takes instead could otherwise be the higher one.
     */
    public boolean mustHide(TopicIdPartition partition, int epoch, Iterator<RemoteLogSegmentMetadata> ofPartition) {
        List<RemoteLogSegmentMetadata> ofEpoch = new ArrayList<>();
        boolean hasUpload = false;
        long first = Long.MAX_VALUE;
        while (ofPartition.hasNext()) {
            RemoteLogSegmentMetadata segment = ofPartition.next();
            if (segment.state() == COPY_SEGMENT_FINISHED) {
                return false;
            }
            hasUpload |= segment.state() == COPY_SEGMENT_STARTED;
            first = Math.min(first, segment.startOffset());
            if (segment.segmentLeaderEpochs().containsKey(epoch)) {
                ofEpoch.add(segment);
            }
        }
        if (hasUpload && !hasLocalRecordsBefore(partition, first)) {
            return false;
        }
        ShortenedList list = new ShortenedList(partition, "the copy task's list", segment -> WHY, onShortened);
        ofEpoch.forEach(list::leaveOut);
        list.endGap();
        return true;
    }

    private boolean hasLocalRecordsBefore(TopicIdPartition partition, long offset) {
        try {
            return logs.logStart(partition.topic(), KafkaMapping.key(clusterId, partition))
                            .localOffset()
                    < offset;
        } catch (IOException reportedByRetention) {
            return false;
        }
    }
}
