package dev.shelfmark.tool.support.kafka;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.Uuid;

/**
 * Which brokers hold a partition.
 *
 * @param leader -1 if there is none
 * @param replicas in Kafka's order, so the preferred leader comes first
 * @param eligible Kafka's eligible leader replicas, which are out of sync, but are elected when no replica is in sync
 */
public record Assignment(Uuid topicId, int leader, List<Integer> replicas, Set<Integer> inSync, Set<Integer> eligible) {

    /** Returns the assignments of a topic's partitions, in order. */
    public static Map<TopicPartition, Assignment> of(TopicDescription topic) {
        Map<TopicPartition, Assignment> assignments = new LinkedHashMap<>();
        for (TopicPartitionInfo info : topic.partitions()) {
            assignments.put(
                    new TopicPartition(topic.name(), info.partition()),
                    new Assignment(
                            topic.topicId(),
                            info.leader() == null || info.leader().isEmpty()
                                    ? -1
                                    : info.leader().id(),
                            ids(info.replicas()),
                            Set.copyOf(ids(info.isr())),
                            info.elr() == null ? Set.of() : Set.copyOf(ids(info.elr()))));
        }
        return assignments;
    }

    private static List<Integer> ids(List<Node> brokers) {
        return brokers.stream().map(Node::id).toList();
    }

    public boolean hasLeader() {
        return leader >= 0;
    }
}
