package dev.shelfmark.tool.inspect.age;

import com.google.common.collect.Sets;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.store.admin.TopicPattern;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.tool.support.cli.PartitionFilter;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.listing.CatalogueReader;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.apache.kafka.common.TopicIdPartition;

/** Finds the selected partitions that may store records, whether the catalogue, the brokers or only the bucket knows them. */
final class StoredPartitions {
    private final CatalogueReader reader;
    private final PartitionFilter filter;
    private final Map<PartitionKey, ListedPartition> unlisted = new HashMap<>();

    StoredPartitions(CatalogueReader reader, PartitionFilter filter) {
        this.reader = reader;
        this.filter = filter;
    }

    /** Adds the partitions that have a local log, even if they have not uploaded anything. */
    void addFrom(Brokers brokers) {
        Sets.union(brokers.tieredPartitions(), namedButNotTiered(brokers))
                .forEach(id -> add(KafkaMapping.key(brokers.clusterId(), id), id.topic()));
    }

    /** Without these, the rows from a time when a topic of this name was tiered would answer for the whole topic. */
    private Set<TopicIdPartition> namedButNotTiered(Brokers brokers) {
        String topic = filter.topic();
        if (topic == null) {
            return Set.of();
        }
        TopicPattern pattern = new TopicPattern(topic);
        List<String> names = new ArrayList<>();
        brokers.topics().forEach((id, info) -> {
            if (!info.tiered() && pattern.matches(KafkaMapping.uuid(id), info.name())) {
                names.add(info.name());
            }
        });
        return names.isEmpty() ? Set.of() : brokers.logs(names).keySet();
    }

    /** Adds the partitions that have objects, unless the catalogue says that their topic belongs to another cluster. */
    void addFrom(BucketContents objects, String clusterId) {
        Map<UUID, String> names = new HashMap<>();
        Set<UUID> foreign = new HashSet<>();
        unlisted.forEach((key, partition) -> names.put(key.topicId(), partition.topicName()));
        for (ClusterRecord cluster : reader.listing().clusters()) {
            for (ListedPartition partition : reader.listing().partitions(cluster.clusterId())) {
                if (cluster.clusterId().equals(clusterId)) {
                    names.put(partition.key().topicId(), partition.topicName());
                } else {
                    foreign.add(partition.key().topicId());
                }
            }
        }
        for (PartitionKey key : objects.partitions()) {
            if (names.containsKey(key.topicId()) || !foreign.contains(key.topicId())) {
                add(
                        key,
                        Optional.ofNullable(names.get(key.topicId()))
                                .or(() -> objects.topicOf(key))
                                .orElseGet(() -> guessName(key, objects)));
            }
        }
    }

    /** Incomplete objects do not tell their topic's name, so they count as the selected topic's if their keys could be. */
    private String guessName(PartitionKey key, BucketContents objects) {
        String pattern = filter.topic();
        if (pattern == null) {
            return "";
        }
        TopicPattern anywhere = new TopicPattern("*" + pattern + "*");
        return objects.of(key).stream().anyMatch(entry -> anywhere.matches(key.topicId(), entry.key())) ? pattern : "";
    }

    private void add(PartitionKey key, String topic) {
        unlisted.put(key, new ListedPartition(key, topic, 0, 0, PartitionDeletion.NONE));
    }

    /** Returns the selected partitions by topic and number, and fails if there is none. */
    List<ListedPartition> list() {
        List<ListedPartition> partitions = reader.partitions(filter, unlisted.values());
        if (partitions.isEmpty()) {
            throw filter.noMatch(Set.of());
        }
        return partitions;
    }
}
