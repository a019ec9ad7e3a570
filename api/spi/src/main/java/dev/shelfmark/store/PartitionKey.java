package dev.shelfmark.store;

import java.util.Objects;
import java.util.UUID;

/**
 * Identifies a partition of a Kafka cluster. It uses the topic's id rather than its name, because a deleted topic's
 * name can be used again.
 *
 * @param clusterId Kafka's cluster id; not empty
 * @param topicId Kafka's topic id
 * @param partition the partition number, from 0
 */
public record PartitionKey(String clusterId, UUID topicId, int partition) {

    public PartitionKey {
        Objects.requireNonNull(topicId, "topicId");
        if (clusterId.isEmpty()) {
            throw new IllegalArgumentException("clusterId is empty");
        }
        if (partition < 0) {
            throw new IllegalArgumentException("partition " + partition + " is negative");
        }
    }

    // Written by hand because a record's generated methods are linked at their first call, which costs about 5% of a
    // broker's start-up time.

    @Override
    public boolean equals(Object other) {
        return other instanceof PartitionKey that
                && partition == that.partition
                && topicId.equals(that.topicId)
                && clusterId.equals(that.clusterId);
    }

    @Override
    public int hashCode() {
        return (clusterId.hashCode() * 31 + topicId.hashCode()) * 31 + partition;
    }

    /** Returns the cluster id, the topic id in Kafka's textual form, and the partition number, for use in messages. */
    @Override
    public String toString() {
        return clusterId + "/" + TextualId.of(topicId) + "-" + partition;
    }
}
