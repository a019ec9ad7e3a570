package dev.shelfmark.tool.explain;

import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.store.admin.TopicPattern;
import dev.shelfmark.tool.support.cli.PartitionFilter;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.Answer;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.PartitionLog;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Finds the topic that a name or an id means. An existing topic is preferred to deleted topics of the same name. */
final class TopicLookup {

    private final CatalogueListing listing;
    private final @Nullable Brokers brokers;
    private final @Nullable String cluster;

    /**
     * @param brokers null if they are not asked
     * @param cluster null for any
     */
    TopicLookup(CatalogueListing listing, @Nullable Brokers brokers, @Nullable String cluster) {
        this.listing = listing;
        this.brokers = brokers;
        this.cluster = cluster;
    }

    CatalogueListing listing() {
        return listing;
    }

    @Nullable
    Brokers brokers() {
        return brokers;
    }

    /**
     * A topic.
     *
     * @param keys the partitions, at least one, in the order of their numbers
     * @param logs empty if the brokers were not asked, or do not have the topic
     */
    record Topic(String name, List<PartitionKey> keys, Map<PartitionKey, Answer<PartitionLog>> logs) {

        Topic {
            keys = keys.stream()
                    .sorted(Comparator.comparingInt(PartitionKey::partition))
                    .toList();
        }

        String clusterId() {
            return keys.get(0).clusterId();
        }

        /** Returns a partition's log if its leader has told it. */
        @Nullable
        PartitionLog log(PartitionKey key) {
            return logs.containsKey(key) ? logs.get(key).known().orElse(null) : null;
        }
    }

    /** Returns the topic, and fails if none or several match. */
    Topic find(String nameOrId) {
        return onBrokers(nameOrId).orElseGet(() -> {
            Topic listed = inCatalogue(nameOrId);
            // The argument may be the id of a topic that still exists.
            return onBrokers(listed.name())
                    .filter(topic -> topic.logs().containsKey(listed.keys().get(0)))
                    .orElse(listed);
        });
    }

    private Optional<Topic> onBrokers(String name) {
        Map<PartitionKey, Answer<PartitionLog>> logs = new HashMap<>();
        if (brokers != null) {
            String clusterId = brokers.clusterId();
            brokers.logs(List.of(name)).forEach((id, log) -> logs.put(KafkaMapping.key(clusterId, id), log));
        }
        return logs.isEmpty() ? Optional.empty() : Optional.of(new Topic(name, List.copyOf(logs.keySet()), logs));
    }

    private Topic inCatalogue(String nameOrId) {
        PartitionFilter filter = new PartitionFilter(cluster, nameOrId, Set.of());
        List<ListedPartition> found = new ArrayList<>();
        Set<String> ids = new TreeSet<>();
        for (String clusterId : filter.clusters(listing)) {
            for (ListedPartition partition : listing.partitions(clusterId, new TopicPattern(nameOrId))) {
                found.add(partition);
                ids.add(TextualId.of(partition.key().topicId()) + " --cluster " + clusterId);
            }
        }
        if (ids.size() > 1) {
            throw CommandException.usage(
                    "several topics match '" + nameOrId + "'; give one of: " + String.join(", ", ids));
        }
        if (ids.isEmpty()) {
            String hint = brokers == null
                    ? "; add --bootstrap-server to find out why"
                    : ", and the brokers have no such topic";
            throw CommandException.refused("There are no segments of topic '" + nameOrId + "'" + hint
                    + CommandException.didYouMean(nameOrId, allNames(filter), ""));
        }
        return new Topic(
                found.get(0).topicName(),
                found.stream().map(ListedPartition::key).toList(),
                Map.of());
    }

    private Set<String> allNames(PartitionFilter filter) {
        Set<String> names = new HashSet<>();
        for (String clusterId : filter.clusters(listing)) {
            listing.partitions(clusterId).forEach(partition -> names.add(partition.topicName()));
        }
        return names;
    }
}
