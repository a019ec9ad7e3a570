package dev.shelfmark.tool.support.kafka;

import dev.shelfmark.tool.support.kafka.TopicStatus.Presence;
import java.util.Collection;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.DescribeTopicsOptions;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;

/**
 * Reads a {@link ClusterLayout}. It sends no requests to partition leaders, so it works while they are down, and it
 * only asks for the settings that this login may read.
 */
final class LayoutReader {

    private final KafkaClients kafka;

    LayoutReader(KafkaClients kafka) {
        this.kafka = kafka;
    }

    ClusterLayout read(Map<Integer, Boolean> registeredBrokers) {
        Set<String> names = kafka.get(
                "list the topics",
                kafka.admin()
                        .listTopics(new ListTopicsOptions().listInternal(true))
                        .names());
        var options = new DescribeTopicsOptions().includeAuthorizedOperations(true);
        Collection<TopicDescription> described =
                kafka.describe(names, options, KafkaClients::fail).values();
        Set<String> readable = described.stream()
                .filter(topic -> allowed(topic).contains(AclOperation.DESCRIBE_CONFIGS))
                .map(TopicDescription::name)
                .collect(Collectors.toSet());
        Function<String, TopicInfo> settings = kafka.settings(readable);
        List<ClusterLayout.Topic> topics = described.stream()
                .map(topic -> new ClusterLayout.Topic(
                        topic.name(),
                        topic.topicId(),
                        topic.isInternal(),
                        Assignment.of(topic),
                        allowed(topic),
                        readable.contains(topic.name()) ? settings.apply(topic.name()) : null))
                .toList();
        // Ask for a random name. Brokers only admit that a topic does not exist if the login may describe it.
        var random = kafka.admin()
                .describeTopics(List.of("shelfmark-" + UUID.randomUUID()))
                .allTopicNames();
        Throwable answer = kafka.failureOf("describe a topic", random).orElse(null);
        if (!(answer instanceof TopicAuthorizationException)) {
            kafka.getUnless(UnknownTopicOrPartitionException.class, "describe a topic", random);
        }
        boolean seesAll = !(answer instanceof TopicAuthorizationException);
        return new ClusterLayout(registeredBrokers, topics, presence(MetadataTopic.NAME), seesAll);
    }

    private Presence presence(String topic) {
        Set<String> hidden = new HashSet<>();
        boolean exists = !kafka.describe(List.of(topic), new DescribeTopicsOptions(), (name, why) -> hidden.add(name))
                .isEmpty();
        return exists ? Presence.PRESENT : hidden.isEmpty() ? Presence.GONE : Presence.HIDDEN;
    }

    /** If the brokers do not list the authorized operations, all are assumed. A forbidden request then fails later. */
    private static Set<AclOperation> allowed(TopicDescription topic) {
        return Objects.requireNonNullElse(topic.authorizedOperations(), EnumSet.allOf(AclOperation.class));
    }
}
