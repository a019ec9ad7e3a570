package dev.shelfmark.plugin.calls;

import dev.shelfmark.catalogue.SegmentCatalogue;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.plugin.failover.Failover;
import dev.shelfmark.plugin.metrics.RlmmMetrics;
import dev.shelfmark.plugin.writes.DeletionWrites;
import dev.shelfmark.store.PartitionKey;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicIdPartition;

/**
 * Forwards Kafka's leadership callbacks to the parts of the plugin that work with the catalogue, so that they know
 * which partitions this broker leads or follows. Never blocks.
 */
public final class Announcements {

    private final String clusterId;
    private final Failover failover;
    private final SegmentCatalogue catalogue;
    private final CatalogueReads reads;
    private final DeletionWrites deletions;
    private final RlmmMetrics metrics;

    public Announcements(
            String clusterId,
            Failover failover,
            SegmentCatalogue catalogue,
            CatalogueReads reads,
            DeletionWrites deletions,
            RlmmMetrics metrics) {
        this.clusterId = clusterId;
        this.failover = failover;
        this.catalogue = catalogue;
        this.reads = reads;
        this.deletions = deletions;
        this.metrics = metrics;
    }

    void onLeadershipChanges(Set<TopicIdPartition> leaders, Set<TopicIdPartition> followers) {
        failover.onLeadershipChanges(topicNames(leaders), topicNames(followers));
        metrics.led().onBecomeLeader(leaders);
        metrics.led().onResignation(followers);
        catalogue.onBecomeLeader(keys(leaders));
        catalogue.onBecomeFollower(keys(followers));
    }

    void onStopPartitions(Set<TopicIdPartition> partitions) {
        Set<PartitionKey> keys = keys(partitions);
        metrics.led().onResignation(partitions);
        reads.forget(keys);
        catalogue.onStopPartitions(keys);
        failover.onStopPartitions(keys);
        deletions.onDeletionEnded();
    }

    /** Preserves the order, because Kafka starts its tasks in the same order. */
    private Set<PartitionKey> keys(Collection<TopicIdPartition> partitions) {
        return partitions.stream().map(this::key).collect(Collectors.toCollection(LinkedHashSet::new));
    }

    private Map<PartitionKey, String> topicNames(Set<TopicIdPartition> partitions) {
        Map<PartitionKey, String> names = new HashMap<>();
        partitions.forEach(partition -> names.put(key(partition), partition.topic()));
        return names;
    }

    private PartitionKey key(TopicIdPartition partition) {
        return KafkaMapping.key(clusterId, partition);
    }
}
