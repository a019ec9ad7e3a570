package dev.shelfmark.store.cluster;

import dev.shelfmark.store.PartitionKey;

/**
 * A partition that brokers refuse. This entry may outlive its quarantine, so pass the partition's version to
 * {@link Quarantine#endsAt} to see whether it still applies.
 *
 * @param key the partition
 * @param topicName the topic's name, for display; empty if it is not known
 * @param quarantine why it is refused, and until when
 */
public record QuarantinedPartition(PartitionKey key, String topicName, Quarantine quarantine) {}
