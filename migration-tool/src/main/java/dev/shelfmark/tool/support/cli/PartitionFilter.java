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
 * Selects partitions.
 *
 * @param cluster the cluster's id; null for all
 * @param topic the topic's id in Kafka's textual form, or its name, in which {@code *} stands for any characters and
 *     {@code ?} for one; null for all
 * @param partitions the partitions' numbers; empty for all
 */
public record PartitionFilter(
        @Nullable String cluster, @Nullable String topic, Set<Integer> partitions) {

    /** Matches every partition. */
    public static final PartitionFilter ALL = new PartitionFilter(null, null, Set.of());

    public PartitionFilter {
        partitions = Set.copyOf(partitions);
    }

    /**
     * The ids of the clusters to include: the one that the filter names, or all registered clusters.
     *
     * @throws CommandException if no cluster is registered, or not the one that the filter names
     */
    public List<String> clusters(CatalogueListing listing) {
        List<ClusterRecord> registered = listing.clusters();
        List<String> ids = registered.stream().map(ClusterRecord::clusterId).toList();
        if (cluster != null && !ids.contains(cluster)) {
            throw ClusterRecords.notRegistered(cluster, registered);
        } else if (ids.isEmpty()) {
            // Most likely the configuration names the wrong database, so "nothing found" would mislead.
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

    /** Returns whether it selects only some topics or partitions of a cluster. */
    public boolean isPartial() {
        return topic != null || !partitions.isEmpty();
    }

    /** Returns the failure for a filter that selects nothing. It suggests the closest of these topic names. */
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
