package dev.shelfmark.tool.support.kafka;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.jspecify.annotations.Nullable;

/**
 * A cluster's brokers and topics, and what this login may do with the topics.
 *
 * @param registeredBrokers see {@link Brokers#registeredBrokers}
 * @param topics the topics that this login may describe
 * @param metadataTopicPresence whether {@link MetadataTopic#NAME} exists, as far as this login can tell
 * @param seesAllTopics whether this login may describe topics of any name
 */
public record ClusterLayout(
        Map<Integer, Boolean> registeredBrokers,
        List<Topic> topics,
        TopicStatus.Presence metadataTopicPresence,
        boolean seesAllTopics) {

    /**
     * A topic with its replica assignment.
     *
     * @param internal whether it is one of Kafka's internal topics, such as {@code __consumer_offsets}
     * @param allowed the operations that this login may perform on the topic
     * @param settings null if this login may not read them
     */
    public record Topic(
            String name,
            Uuid id,
            boolean internal,
            Map<TopicPartition, Assignment> partitions,
            Set<AclOperation> allowed,
            @Nullable TopicInfo settings) {

        /** Returns whether the topic is known to be tiered. */
        public boolean tiered() {
            return settings != null && settings.tiered();
        }

        /** Returns whether every partition has a leader. Otherwise, a request for the topic's offsets times out. */
        public boolean hasLeaders() {
            return partitions.values().stream().allMatch(Assignment::hasLeader);
        }
    }

    /** Returns the topic of Kafka's own manager, if this login sees it. */
    public Optional<Topic> metadataTopic() {
        return topics.stream()
                .filter(topic -> topic.name().equals(MetadataTopic.NAME))
                .findAny();
    }

    /**
     * Returns the brokers that are registered or have a replica. We need both, because Kafka 3.9 does not list brokers
     * that are down or frozen.
     */
    public Set<Integer> knownBrokers() {
        Set<Integer> brokers = new TreeSet<>(registeredBrokers.keySet());
        topics.forEach(topic -> topic.partitions().values().forEach(partition -> brokers.addAll(partition.replicas())));
        return brokers;
    }

    /** Returns the brokers that have a replica outside the ISR. */
    public Set<Integer> brokersOutOfSync() {
        return topics.stream()
                .flatMap(topic -> topic.partitions().values().stream())
                .flatMap(each ->
                        each.replicas().stream().filter(broker -> !each.inSync().contains(broker)))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /** Returns whether the controller counts a broker as running. */
    public boolean isRunning(int broker) {
        return registeredBrokers.getOrDefault(broker, false);
    }
}
