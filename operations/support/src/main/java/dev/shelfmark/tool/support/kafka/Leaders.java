package dev.shelfmark.tool.support.kafka;

import java.util.Collection;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;

/**
 * The questions about offsets that can be asked in two ways. {@link Brokers} asks strictly, and fails if one leader does
 * not answer. {@link TolerantLeaders} reports that leader's partitions as unknown, and is only for commands that read.
 */
public interface Leaders {

    /** Returns where the log of each partition begins and ends. Only partitions that no longer exist are skipped. */
    Map<TopicPartition, LogRange> logRanges(Set<TopicPartition> partitions);

    /** Returns what each leader expects the remote storage to hold, for the wanted partitions of the tiered topics. */
    Map<TopicIdPartition, TieredOffsets> tieredOffsets(Predicate<TopicIdPartition> wanted);

    /**
     * Returns the logs of all partitions of these topics, skipping topics that do not exist. In both ways of asking, a
     * number that a leader does not tell is -1. This works even while tiered storage is paused.
     */
    Map<TopicIdPartition, PartitionLog> logs(Collection<String> topics);
}
