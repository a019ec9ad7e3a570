package dev.shelfmark.tool.repair;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_FINISHED;

import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.tool.cluster.Actor;
import dev.shelfmark.tool.kafka.LogRange;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.apache.kafka.common.TopicIdPartition;
import org.jspecify.annotations.Nullable;

/**
 * What the catalogue, the brokers and the bucket say about one partition. The rules decide on nothing else.
 *
 * @param log where the brokers' log begins and ends; {@link LogRange#UNKNOWN} if no leader has said it
 * @param localStart the first offset on the brokers' disks, asked before the rows were read; 0 if they were not
 *     asked, -1 if they did not answer
 * @param objects the segments in the bucket, listed before the rows were read; null if no bucket was named
 * @param closed whether the catalogue is being recovered. No broker's work is in progress then
 */
record PartitionSnapshot(
        PartitionKey key,
        Topics.Topic topic,
        PartitionRows rows,
        LogRange log,
        long localStart,
        @Nullable Map<UUID, BucketIndex.Segment> objects,
        boolean closed,
        Instant now,
        CheckOptions options) {

    PartitionSnapshot with(PartitionRows newRows, LogRange newLog) {
        return new PartitionSnapshot(key, topic, newRows, newLog, localStart, objects, closed, now, options);
    }

    TopicIdPartition partition() {
        return new TopicIdPartition(KafkaMapping.uuid(key.topicId()), key.partition(), topic.name());
    }

    Finding.Place place() {
        return Finding.Place.of(key, topic.name());
    }

    /** Whether a time, in milliseconds since 1970, is too recent to judge what happened then, or in the future. */
    boolean isRecent(long timeMs) {
        return timeMs >= now.minus(options.age).toEpochMilli();
    }

    /** Whether a broker may still be working on a segment. */
    boolean isInFlight(SegmentRecord row) {
        return !closed && !Actor.isRepair(row.brokerId()) && isRecent(row.eventTimestampMs());
    }

    boolean isBelowLogStart(SegmentRecord row) {
        return row.endOffset() < log.start();
    }

    BucketIndex.@Nullable Segment objectsOf(SegmentRecord row) {
        return objects == null ? null : objects.get(row.segmentId());
    }

    /** Whether the bucket is known to lack some objects of a segment. */
    boolean lacksObjects(SegmentRecord row) {
        BucketIndex.Segment found = objectsOf(row);
        return objects != null && (found == null || !found.complete());
    }

    /** Whether consumers would be sent to objects that are missing. */
    boolean lost(SegmentRecord row) {
        return row.state() == COPY_SEGMENT_FINISHED
                && topic.existence() != Topics.TopicExistence.DELETED
                && lacksObjects(row)
                && !isBelowLogStart(row)
                && (topic.existence().exists() || !isInFlight(row));
    }

    List<SegmentRecord> lost() {
        return rows.all().stream().filter(this::lost).toList();
    }

    boolean tiered() {
        return topic.info() != null && topic.info().tiered() && !isLeaderless();
    }

    boolean isLeaderless() {
        return topic.existence() == Topics.TopicExistence.PRESENT && log.start() < 0;
    }

    /** The action that takes a row out of the catalogue, and leaves its objects. */
    Finding.PutRow retire(SegmentRecord row) {
        return move(row, DELETE_SEGMENT_FINISHED);
    }

    Finding.PutRow move(SegmentRecord row, SegmentState to) {
        SegmentRecord after = row.toBuilder()
                .state(to)
                .brokerId(row.state() == SegmentState.DELETE_SEGMENT_STARTED ? Actor.REPAIR_OF_DELETION : Actor.REPAIR)
                .eventTimestampMs(now.toEpochMilli())
                .build();
        return new Finding.PutRow(row, after);
    }
}
