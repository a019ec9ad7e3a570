package dev.shelfmark.tool.support.kafka;

import java.util.Optional;
import java.util.OptionalLong;
import org.apache.kafka.common.TopicPartition;

/**
 * The log of a partition, as its leader reports it. An unknown leader, offset or timestamp is -1.
 *
 * @param leader the leader's broker id
 * @param start the log start offset
 * @param localStart the first offset on the leader's disk
 * @param stable the first offset of the oldest open transaction, or {@code end}
 * @param end the offset after the last record that all in-sync replicas have
 * @param bytes the size on the leader's disk; known if the login may describe the cluster
 * @param newestMs the greatest timestamp on the leader's disk, in milliseconds since 1970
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
        long newestMs) {

    /** Whether some records are no longer on the leader's disk, so that they are read from the remote storage. */
    public boolean hasRemoteOnlyRecords() {
        return topic.tiered() && start >= 0 && start < localStart;
    }

    /** Returns the likely reason why an offset is unknown, as a clause that can follow "because"; empty if none is. */
    public Optional<String> whyIncomplete() {
        return unknown().map(Unknown::why);
    }

    Optional<Unknown> unknown() {
        if (start < 0 || localStart < 0) {
            return Optional.of(OffsetKind.START.silenceOf(leader));
        }
        return end < 0 || stable < 0 ? Optional.of(OffsetKind.END.silenceOf(leader)) : Optional.empty();
    }

    /** Returns the same log with another size on disk. */
    public PartitionLog withBytes(long size) {
        return new PartitionLog(
                partition, topic, leader, start, localStart, stable, end, OptionalLong.of(size), newestMs);
    }
}
