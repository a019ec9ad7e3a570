package dev.shelfmark.tool.support.kafka;

import dev.shelfmark.tool.support.failure.CommandException;
import java.util.List;
import java.util.Set;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.utils.Utils;

/**
 * The topic {@code __consumer_offsets}, in which Kafka stores the groups.
 *
 * @param isHidden whether this login may not describe the topic
 * @param partitions empty if the topic is hidden, or does not exist because the cluster has never had a group
 * @param led the partitions that have a leader
 */
public record OffsetsTopic(boolean isHidden, List<TopicPartition> partitions, Set<TopicPartition> led) {

    public static final String NAME = Topic.GROUP_METADATA_TOPIC_NAME;

    /** Describes {@link #NAME}, or another topic of a coordinator, such as the one that has the share groups' offsets. */
    public static OffsetsTopic describe(KafkaClients kafka, String name) {
        try {
            List<TopicDescription> found = kafka.describe(List.of(name));
            return new OffsetsTopic(
                    false,
                    found.isEmpty() ? List.of() : KafkaClients.partitions(found.get(0)),
                    KafkaClients.led(found));
        } catch (CommandException e) {
            e.rethrowUnlessCausedBy(TopicAuthorizationException.class);
            return new OffsetsTopic(true, List.of(), Set.of());
        }
    }

    /** Returns the partitions without a leader. Kafka leaves their groups out of its list, and reports no error. */
    public List<TopicPartition> leaderless() {
        return partitions.stream().filter(partition -> !led.contains(partition)).toList();
    }

    /** Returns the one partition whose leader coordinates a group, or none if the partitions are unknown. */
    public List<TopicPartition> partitionOf(String group) {
        return partitions.isEmpty()
                ? List.of()
                : List.of(partitions.get(Utils.abs(group.hashCode()) % partitions.size()));
    }
}
