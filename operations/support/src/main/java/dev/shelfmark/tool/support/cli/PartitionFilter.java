package dev.shelfmark.tool.support.cli;

import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.TopicPattern;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.tool.support.cluster.ClusterRecords;
import dev.shelfmark.tool.support.failure.CommandException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Selects partitions by cluster, topic and number.
 *
 * @param cluster the cluster's id, or null for all clusters
 * @param topic the topic's id as Kafka prints it, or its name, which may contain the wildcards {@code *} and {@code ?},
 *     or null for all topics
 * @param partitions the partition numbers, or empty for all partitions
 */
public record PartitionFilter(
        @Nullable String cluster, @Nullable String topic, Set<Integer> partitions) {

    /** Matches every partition. */
    public static final PartitionFilter ALL = new PartitionFilter(null, null, Set.of());

    public PartitionFilter {
        partitions = Set.copyOf(partitions);
    }

    /**
     * Returns the ids of the clusters to include: the one that the filter names, or else all registered clusters.
     *
     * @throws CommandException if the named cluster is not registered, or if no cluster is registered at all
     */
    public List<String> clusters(CatalogueListing listing) {
        List<ClusterRecord> registered = listing.clusters();
        List<String> ids = registered.stream().map(ClusterRecord::clusterId).toList();
        if (cluster != null && !ids.contains(cluster)) {
            throw ClusterRecords.notRegistered(cluster, registered);
        } else if (ids.isEmpty()) {
            // The configuration most likely points to the wrong database, so "nothing found" would be misleading.
            throw CommandException.refused(ClusterRecords.NO_CLUSTER);
        }
        return cluster == null ? ids : List.of(cluster);
    }

    /** Whether this filter selects a partition. */
    public boolean selects(PartitionKey key, String topicName) {
        return (cluster == null || cluster.equals(key.clusterId()))
                && (topic == null || new TopicPattern(topic).matches(key.topicId(), topicName))
                && (partitions.isEmpty() || partitions.contains(key.partition()));
    }

    /** Returns whether the filter selects only some of a cluster's topics or partitions. */
    public boolean isPartial() {
        return topic != null || !partitions.isEmpty();
    }

    /** Returns the error for a filter that selects nothing, suggesting the closest of the given topic names. */
    public CommandException noMatch(Set<String> topicNames) {
        String hint = topic == null || topicNames.contains(topic)
                ? "; run 'shelfmark topics --by-partition' to list the partitions"
                : CommandException.didYouMean(
                        topic, topicNames, "; run 'shelfmark explain' to find out why a topic is not tiered");
        return CommandException.refused("no partition with tiered data matches " + this + hint);
    }

    @Override
    public String toString() {
        List<String> parts = new ArrayList<>();
        if (topic != null) {
            parts.add("topic '" + topic + "'");
        }
        if (!partitions.isEmpty()) {
            parts.add(partitions.stream()
                    .sorted()
                    .map(String::valueOf)
                    .collect(Collectors.joining(", ", "partition ", "")));
        }
        if (cluster != null) {
            parts.add("cluster " + cluster);
        }
        return parts.isEmpty() ? "everything" : String.join(", ", parts);
    }
}
