package dev.shelfmark.tool.audit;

import dev.shelfmark.audit.Partition;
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
    public static TopicPresence ask(@Nullable Brokers brokers, List<Partition> partitions) {
        if (brokers == null) {
            return new TopicPresence("", Map.of());
        }
        String clusterId = brokers.clusterId();
        Map<Uuid, String> names = new HashMap<>();
        for (Partition partition : partitions) {
            if (partition.cluster().equals(clusterId)) {
                names.put(Uuid.fromString(partition.topicId()), partition.topic());
            }
        }
        return new TopicPresence(clusterId, brokers.topicStatuses(names));
    }

    /** Returns what the brokers have said of a partition's topic; empty if its cluster was not asked. */
    public Optional<Presence> of(Partition partition) {
        if (!partition.cluster().equals(clusterId)) {
            return Optional.empty();
        }
        return Optional.ofNullable(statuses.get(Uuid.fromString(partition.topicId())))
                .map(TopicStatus::presence);
    }
}
