package dev.shelfmark.tool.support.kafka;

import java.util.OptionalLong;
import org.apache.kafka.common.TopicPartition;

/**
 * The log of a partition, whose leader has told all of its offsets.
 *
 * @param leader the leader's broker id
 * @param start the log start offset
 * @param localStart the first offset on the leader's disk
 * @param stable the first offset of the oldest open transaction, or {@code end}
 * @param end the offset after the last record that all in-sync replicas have
 * @param bytes the size on the leader's disk; known if the login may describe the cluster
 * @param newestMs the greatest timestamp on the leader's disk, in milliseconds since 1970, which is -1 if no record has
 *     one; empty if the leader has not told it
 */
public record PartitionLog(
        TopicPartition partition,
        TopicInfo topic,
        int leader,
        long start,
        long localStart,
        long stable,
        long end,
        OptionalLong bytes,
        OptionalLong newestMs) {

    /** Whether some records are no longer on the leader's disk, so that they are read from the remote storage. */
    public boolean hasRemoteOnlyRecords() {
        return topic.tiered() && start < localStart;
    }

    /** Whether the leader's disk is known to have a record that is dated later than this. */
    public boolean hasRecordAfter(long timestampMs) {
        return newestMs.isPresent() && newestMs.getAsLong() > timestampMs;
    }

    /** Returns the same log with another size on disk. */
    public PartitionLog withBytes(long size) {
        return new PartitionLog(
                partition, topic, leader, start, localStart, stable, end, OptionalLong.of(size), newestMs);
    }
}
