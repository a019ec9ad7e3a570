package dev.shelfmark.tool.audit;

import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.TopicStatus;
import dev.shelfmark.tool.support.kafka.TopicStatus.Presence;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/** Whether topics still exist. Kafka does not report a topic's deletion to the catalogue, so only the brokers know. */
public final class TopicPresence {

    private final String clusterId;
    private final Map<Uuid, TopicStatus> statuses;

    private TopicPresence(String clusterId, Map<Uuid, TopicStatus> statuses) {
        this.clusterId = clusterId;
        this.statuses = statuses;
    }

    /** Asks the brokers, if there are any, about the topics of these partitions. */
    public static TopicPresence ask(@Nullable Brokers brokers, List<ListedPartition> partitions) {
        if (brokers == null) {
            return new TopicPresence("", Map.of());
        }
        String clusterId = brokers.clusterId();
        Map<Uuid, String> names = new HashMap<>();
        for (ListedPartition partition : partitions) {
            if (partition.key().clusterId().equals(clusterId)) {
                names.put(KafkaMapping.uuid(partition.key().topicId()), partition.topicName());
            }
        }
        return new TopicPresence(clusterId, brokers.topicStatuses(names));
    }

    /** Returns what the brokers have said of a partition's topic; empty if its cluster was not asked. */
    public Optional<Presence> of(PartitionKey key) {
        if (!key.clusterId().equals(clusterId)) {
            return Optional.empty();
        }
        return Optional.ofNullable(statuses.get(KafkaMapping.uuid(key.topicId())))
                .map(TopicStatus::presence);
    }
}
