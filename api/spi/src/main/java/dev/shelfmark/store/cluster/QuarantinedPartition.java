package dev.shelfmark.store.cluster;

import dev.shelfmark.store.PartitionKey;

/**
 * A partition that brokers refuse. This entry may outlive its quarantine, so compare {@link Quarantine#endsAt} with the
 * partition's version.
 *
 * @param key the partition
 * @param topicName the topic's name, for display; empty if it is not known
 * @param quarantine why it is refused, and until when
 */
public record QuarantinedPartition(PartitionKey key, String topicName, Quarantine quarantine) {}
