package dev.shelfmark.tool.support.cluster;

import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.tool.support.failure.CommandException;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.apache.kafka.common.Uuid;

/**
 * Detects topics that belong to two clusters of the same catalogue, as happens when one cluster is restored to replace
 * another. Each cluster's retention would then delete objects that the other one needs.
 */
public final class SharedTopics {

    private SharedTopics() {}

    /**
     * Fails if another cluster has one of this cluster's topics. Call this before setting a cluster to ready.
     *
     * @param ofBrokers the topic ids that this cluster's brokers report, which we need in case its rows have been
     *     deleted
     */
    public static void requireNone(CatalogueListing listing, String clusterId, Set<Uuid> ofBrokers) {
        Map<UUID, String> own = topics(listing, clusterId);
        for (ClusterRecord other : listing.clusters()) {
            if (other.clusterId().equals(clusterId)) {
                continue;
            }
            topics(listing, other.clusterId()).forEach((id, name) -> {
                if (own.containsKey(id) || ofBrokers.contains(KafkaMapping.uuid(id))) {
                    throw CommandException.refused(
                            "cluster " + other.clusterId() + " also has the topic " + name + " of cluster " + clusterId
                                    + ", so the clusters would delete each other's objects. Stop the cluster that was"
                                    + " replaced, and remove it with 'shelfmark state delete'. Nothing was changed");
                }
            });
        }
    }

    private static Map<UUID, String> topics(CatalogueListing listing, String clusterId) {
        Map<UUID, String> names = new HashMap<>();
        listing.partitions(clusterId)
                .onUnreadable(reportedByCheck -> {})
                .forEach(partition -> names.put(partition.key().topicId(), partition.topicName()));
        return names;
    }
}
