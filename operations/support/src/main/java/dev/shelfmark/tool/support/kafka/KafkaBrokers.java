package dev.shelfmark.tool.support.kafka;

import com.google.common.collect.Maps;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.tool.support.console.Messages;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.TopicStatus.Presence;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.clients.admin.DescribeConfigsOptions;
import org.apache.kafka.clients.admin.DescribeTopicsOptions;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.admin.TopicListing;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.jspecify.annotations.Nullable;

/** Implements {@link Brokers} with Kafka's admin client. */
public final class KafkaBrokers extends KafkaLeaders implements Brokers {

    /** The feature level of {@code metadata.version} 4.0-IV0. */
    private static final short KAFKA_4_0 = 22;

    private static final int ONE_BROKER_TIMEOUT_MS = 5_000;

    private final KafkaConnection connection;
    private final Admin admin;
    private final Set<String> withoutSettings = new HashSet<>();

    /**
     * Creates a client for a Kafka cluster.
     *
     * @param notices receives a message for the user when the brokers are slow to answer, or cannot describe a log
     */
    public KafkaBrokers(KafkaConnection connection, Messages notices) {
        super(new KafkaClients(connection, notices));
        this.connection = connection;
        this.admin = kafka.admin();
    }

    @Override
    public void endBy(@Nullable Deadline deadline) {
        kafka.endBy(deadline);
    }

    @Override
    public String clusterId() {
        return kafka.clusterId();
    }

    @Override
    public Map<Uuid, TopicInfo> topics() {
        return readTopics(KafkaClients::fail);
    }

    @Override
    public Map<Uuid, TopicInfo> topics(Consumer<String> denied) {
        Map<Uuid, TopicInfo> topics = readTopics((name, failure) -> withoutSettings.add(name));
        withoutSettings.forEach(denied);
        return topics;
    }

    private Map<Uuid, TopicInfo> readTopics(BiConsumer<String, CommandException> denied) {
        Map<String, TopicListing> listed = Maps.filterKeys(kafka.topics(), name -> !withoutSettings.contains(name));
        Function<String, TopicInfo> settings = kafka.settings(listed.keySet(), denied);
        return listed.values().stream()
                .collect(Collectors.toMap(TopicListing::topicId, topic -> settings.apply(topic.name())));
    }

    @Override
    public boolean runKafka4() {
        return kafka.getUnless(
                        UnsupportedVersionException.class,
                        "describe the cluster's features",
                        admin.describeFeatures().featureMetadata())
                .map(features -> features.finalizedFeatures().get("metadata.version"))
                .filter(levels -> levels.maxVersionLevel() >= KAFKA_4_0)
                .isPresent();
    }

    @Override
    public Map<Uuid, TopicStatus> topicStatuses(Map<Uuid, String> names) {
        Map<Uuid, String> known = new HashMap<>(names);
        // If the caller does not know a topic's name, it passes an empty string or the topic's id.
        known.entrySet()
                .removeIf(topic -> topic.getValue().isEmpty()
                        || topic.getValue().equals(topic.getKey().toString()));
        known.values().removeAll(withoutSettings);
        Map<Uuid, TopicStatus> statuses = new HashMap<>();
        Map<Uuid, String> replaced = new HashMap<>();
        kafka.awaitAgreement(replaced.values(), () -> {
            Set<String> hidden = new HashSet<>();
            Map<String, TopicDescription> found =
                    kafka.describe(known.values(), new DescribeTopicsOptions(), (name, failure) -> hidden.add(name));
            replaced.clear();
            names.forEach((id, name) -> {
                TopicDescription topic = found.get(name);
                if (!known.containsKey(id) || hidden.contains(name)) {
                    statuses.put(id, TopicStatus.of(Presence.HIDDEN));
                } else if (topic != null && topic.topicId().equals(id)) {
                    statuses.put(id, present(topic));
                } else {
                    statuses.put(id, TopicStatus.of(Presence.GONE));
                    if (topic != null) {
                        replaced.put(id, name);
                    }
                }
            });
            // A topic with another id has taken the name, unless it is the older one, which a stale broker still has.
            return kafka.areAbsent(Set.copyOf(replaced.values()), replaced::containsKey);
        });
        return statuses;
    }

    private static TopicStatus present(TopicDescription topic) {
        Map<Integer, Integer> leaders = new HashMap<>();
        Maps.filterValues(Assignment.of(topic), Assignment::hasLeader)
                .forEach((name, led) -> leaders.put(name.partition(), led.leader()));
        return new TopicStatus(Presence.PRESENT, leaders);
    }

    @Override
    public Set<TopicIdPartition> tieredPartitions() {
        return tieredPartitions(any -> true);
    }

    @Override
    public Set<TopicIdPartition> leaderlessTieredPartitions() {
        return tieredPartitions(assignment -> !assignment.hasLeader());
    }

    private Set<TopicIdPartition> tieredPartitions(Predicate<Assignment> wanted) {
        List<String> tiered = TopicInfo.tieredNames(topics().values());
        return Maps.filterValues(replicas.assignments(tiered), wanted::test).entrySet().stream()
                .map(partition -> new TopicIdPartition(partition.getValue().topicId(), partition.getKey()))
                .collect(Collectors.toSet());
    }

    @Override
    public Map<Integer, Boolean> registeredBrokers() {
        var withFenced = admin.describeCluster(new DescribeClusterOptions().includeFencedBrokers(true));
        Map<Integer, Boolean> brokers = new TreeMap<>();
        kafka.getUnless(UnsupportedVersionException.class, "list the brokers", withFenced.nodes())
                .orElseGet(kafka::runningBrokers)
                .forEach(node -> brokers.put(node.id(), !node.isFenced()));
        return brokers;
    }

    @Override
    public Map<Integer, Config> brokerSettings(Set<Integer> brokers) {
        List<ConfigResource> resources = brokers.stream()
                .map(id -> new ConfigResource(ConfigResource.Type.BROKER, id.toString()))
                .toList();
        Map<Integer, Config> settings = new TreeMap<>();
        admin.describeConfigs(resources, new DescribeConfigsOptions().timeoutMs(ONE_BROKER_TIMEOUT_MS))
                .values()
                .forEach((broker, answer) -> {
                    try {
                        settings.put(
                                Integer.valueOf(broker.name()), kafka.get("describe the settings of brokers", answer));
                    } catch (CommandException e) {
                        e.rethrowUnlessCausedBy(AuthorizationException.class, RetriableException.class);
                    }
                });
        return settings;
    }

    @Override
    public Replicas replicas() {
        return replicas;
    }

    @Override
    public ClusterLayout layout() {
        return new LayoutReader(kafka).read(registeredBrokers());
    }

    @Override
    public MetadataTopicClient metadataTopic() {
        return new KafkaMetadataTopic(connection, kafka, this);
    }

    @Override
    public RecordReads reads() {
        return new KafkaReads(this);
    }

    @Override
    public Groups groups() {
        return new KafkaGroups(kafka);
    }

    @Override
    public void close() {
        kafka.close();
    }
}
