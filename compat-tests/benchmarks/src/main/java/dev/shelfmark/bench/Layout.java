package dev.shelfmark.bench;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.server.log.remote.storage.RemoteLogMetadataManager;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentId;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadataUpdate;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;

/**
 * Computes a topic's segments, so that every answer can be checked without holding them in memory. Each segment has
 * {@value #OFFSETS} offsets, one leader epoch and no custom metadata.
 *
 * @param topic the topic's name, from which its id is derived
 * @param partitions the number of partitions
 * @param deleted the number of deleted segments at the start of each partition
 * @param live the number of live segments that follow them
 */
record Layout(String topic, int partitions, int deleted, int live) {

    static final int OFFSETS = 1_000;
    static final int EPOCH = 5;
    static final int BROKER = 1;
    static final int BYTES = 256 * 1024 * 1024;

    private static final long FIRST_TIMESTAMP_MS = 1_700_000_000_000L;
    private static final long MIX = 0x9E3779B97F4A7C15L;

    /** The catalogue that both sides are measured with. */
    static Layout measured(int partitions, int live) {
        return new Layout("measured", partitions, 0, live);
    }

    /** The total number of live segments. */
    long liveSegments() {
        return (long) partitions * live;
    }

    TopicIdPartition partition(int partition) {
        Uuid topicId = new Uuid(mix(topic.hashCode()), mix(topic.hashCode() + 1L));
        return new TopicIdPartition(topicId, partition, topic);
    }

    List<TopicIdPartition> all() {
        return IntStream.range(0, partitions).mapToObj(this::partition).toList();
    }

    /** A segment's id: pseudo-random but deterministic. */
    private Uuid segmentId(int partition, long segment) {
        long number = (long) partition << 32 | segment;
        return new Uuid(mix(number + topic.hashCode() * MIX), mix(number));
    }

    private static long startOffset(long segment) {
        return segment * OFFSETS;
    }

    private static long endOffset(long segment) {
        return startOffset(segment) + OFFSETS - 1;
    }

    static long timestampMs(long segment) {
        return FIRST_TIMESTAMP_MS + segment * 60_000;
    }

    RemoteLogSegmentMetadata segment(TopicIdPartition partition, long segment, RemoteLogSegmentState state) {
        return new RemoteLogSegmentMetadata(
                new RemoteLogSegmentId(partition, segmentId(partition.partition(), segment)),
                startOffset(segment),
                endOffset(segment),
                timestampMs(segment),
                BROKER,
                timestampMs(segment),
                BYTES,
                Optional.empty(),
                state,
                Map.of(EPOCH, startOffset(segment)),
                true);
    }

    RemoteLogSegmentMetadataUpdate update(TopicIdPartition partition, long segment, RemoteLogSegmentState state) {
        return new RemoteLogSegmentMetadataUpdate(
                new RemoteLogSegmentId(partition, segmentId(partition.partition(), segment)),
                timestampMs(segment),
                Optional.empty(),
                state,
                BROKER);
    }

    /** Reports to a manager that a segment has reached a state. */
    CompletableFuture<Void> report(
            RemoteLogMetadataManager manager, TopicIdPartition partition, long segment, RemoteLogSegmentState state)
            throws RemoteStorageException {
        return state == RemoteLogSegmentState.COPY_SEGMENT_STARTED
                ? manager.addRemoteLogSegmentMetadata(segment(partition, segment, state))
                : manager.updateRemoteLogSegmentMetadata(update(partition, segment, state));
    }

    /** Fails unless an answer is the segment that holds an offset. */
    void check(Optional<RemoteLogSegmentMetadata> answer, TopicIdPartition partition, long offset) {
        if (answer.isEmpty() || answer.get().state() != RemoteLogSegmentState.COPY_SEGMENT_FINISHED) {
            throw new AssertionError("offset " + offset + " of " + partition + " is answered by " + answer);
        }
        checkListed(answer.get(), partition, offset);
    }

    /** Like {@link #check}, in any state. */
    void checkListed(RemoteLogSegmentMetadata answer, TopicIdPartition partition, long offset) {
        long segment = offset / OFFSETS;
        boolean right = answer.startOffset() == startOffset(segment)
                && answer.endOffset() == endOffset(segment)
                && answer.remoteLogSegmentId().id().equals(segmentId(partition.partition(), segment));
        if (!right) {
            throw new AssertionError("offset " + offset + " of " + partition + " is answered by " + answer);
        }
    }

    private static long mix(long value) {
        long mixed = value + MIX;
        mixed = (mixed ^ mixed >>> 30) * 0xBF58476D1CE4E5B9L;
        mixed = (mixed ^ mixed >>> 27) * 0x94D049BB133111EBL;
        return mixed ^ mixed >>> 31;
    }
}
