package dev.shelfmark.tool.support.kafka;

import com.google.common.collect.Maps;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.tool.support.console.Messages;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.TopicStatus.Presence;
import java.io.Writer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Future;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.DeleteRecordsOptions;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.clients.admin.DescribeConfigsOptions;
import org.apache.kafka.clients.admin.DescribeTopicsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.admin.TopicListing;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.jspecify.annotations.Nullable;

/** Implements {@link Brokers} with Kafka's admin client, consumer and producer. */
public final class KafkaBrokers extends KafkaLeaders implements Brokers {

    /**
     * The reader only asks for records that exist, so brokers never need to wait for new ones. Waiting would slow us
     * down, because the consumer prefetches at the end of each partition, and that request delays the next partition.
     */
    private static final Map<String, Object> READER = Map.of("max.poll.records", 5_000, "fetch.max.wait.ms", 1);

    /** The feature level of {@code metadata.version} 4.0-IV0. */
    private static final short KAFKA_4_0 = 22;

    private static final int ONE_BROKER_TIMEOUT_MS = 5_000;
    private static final int MOST_UNCONFIRMED = 50_000;
    private static final Duration STALL = Duration.ofSeconds(60);
    private static final Duration SHORTEST_STALL = Duration.ofSeconds(10);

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
    public Optional<MetadataTopic> metadataTopic() {
        List<String> name = List.of(MetadataTopic.NAME);
        return kafka.describe(name).stream().findAny().map(topic -> {
            List<TopicPartition> partitions = KafkaClients.partitions(topic);
            Map<TopicPartition, Answer<LogRange>> ranges = ranges(Set.copyOf(partitions));
            List<MetadataTopic.Offsets> offsets = new ArrayList<>();
            for (TopicPartition partition : partitions) {
                LogRange range =
                        Objects.requireNonNull(ranges.get(partition)).orFail("list the offsets of " + partition);
                offsets.add(new MetadataTopic.Offsets(partition.partition(), range.start(), range.end()));
            }
            return new MetadataTopic(
                    topic.topicId(), offsets, kafka.settings(name).apply(topic.name()));
        });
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
    public void scanUntil(PartitionLog log, Predicate<DatedOffset> isFound, Runnable step) {
        // Aborted records are stored like any others, and retention may overtake the consumer.
        Map<String, Object> settings = Map.of("isolation.level", "read_uncommitted", "auto.offset.reset", "earliest");
        long start = Math.max(log.start(), log.localStart());
        kafka.consume(
                "read " + log.partition(),
                settings,
                consumer -> LogScan.read(consumer, log.partition(), start, log.end(), STALL, (records, position) -> {
                    step.run();
                    return records.stream()
                            .noneMatch(record -> isFound.test(new DatedOffset(record.offset(), record.timestamp())));
                }));
    }

    @Override
    public ReadProbe probe(TopicPartition partition, long sinceMs, Set<Integer> spared) {
        return new ReadProber(this).probe(partition, sinceMs, spared);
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
    public boolean hasMetadataTopic() {
        return !kafka.describe(List.of(MetadataTopic.NAME)).isEmpty();
    }

    @Override
    public FetchProbe fetch(TopicIdPartition partition, long offset) {
        return FetchProbe.send(kafka.direct, replicas.leaderOf(partition.topicPartition()), partition, offset);
    }

    @Override
    public Groups groups() {
        return new KafkaGroups(kafka);
    }

    @Override
    public MetadataReader reader() {
        // A new consumer needs a few seconds, even if the deadline has passed.
        long nanos = Math.min(STALL.toNanos(), Math.max(kafka.nanosLeft(), SHORTEST_STALL.toNanos()));
        return new MetadataReader(connection, connection.consumer(READER), Duration.ofNanos(nanos));
    }

    @Override
    public void write(Consumer<Writer> writing) {
        String action = "write to " + MetadataTopic.NAME;
        Queue<Future<?>> unconfirmed = new ArrayDeque<>();
        KafkaProducer<byte[], byte[]> producer = connection.metadataProducer(Duration.ofNanos(kafka.nanosLeft()));
        Writer writer = new Writer() {
            @Override
            public void accept(Integer partition, byte[] value) {
                unconfirmed.add(producer.send(new ProducerRecord<>(MetadataTopic.NAME, partition, null, value)));
                while (!unconfirmed.isEmpty()
                        && (unconfirmed.element().isDone() || unconfirmed.size() > MOST_UNCONFIRMED)) {
                    kafka.get(action, unconfirmed.remove());
                }
            }

            @Override
            public void flush() {
                // We do not call KafkaProducer.flush(), because it would ignore our deadline.
                unconfirmed.forEach(sent -> kafka.get(action, sent));
                unconfirmed.clear();
            }
        };
        try {
            writing.accept(writer);
            writer.flush();
        } catch (KafkaException e) {
            throw BrokerErrors.translate(connection, action, e);
        } finally {
            producer.close(KafkaClients.CLOSE_TIMEOUT);
        }
    }

    @Override
    public void deleteBefore(Map<Integer, Long> offsets) {
        Map<TopicPartition, RecordsToDelete> request = new HashMap<>();
        offsets.forEach((partition, offset) ->
                request.put(new TopicPartition(MetadataTopic.NAME, partition), RecordsToDelete.beforeOffset(offset)));
        String action = "delete records of " + MetadataTopic.NAME;
        int timeoutMs = kafka.awaitLeaders(request.keySet());
        Future<Void> deleted = admin.deleteRecords(request, new DeleteRecordsOptions().timeoutMs(timeoutMs))
                .all();
        kafka.get(action, deleted);
    }

    @Override
    public void createMetadataTopic(int partitions, short replicationFactor) {
        NewTopic topic = new NewTopic(MetadataTopic.NAME, partitions, replicationFactor)
                .configs(Map.of(
                        TopicConfig.RETENTION_MS_CONFIG, "-1",
                        TopicConfig.RETENTION_BYTES_CONFIG, "-1",
                        TopicConfig.CLEANUP_POLICY_CONFIG, TopicConfig.CLEANUP_POLICY_DELETE,
                        TopicConfig.REMOTE_LOG_STORAGE_ENABLE_CONFIG, "false"));
        Future<Void> created = admin.createTopics(List.of(topic)).all();
        kafka.getUnless(TopicExistsException.class, "create the topic " + MetadataTopic.NAME, created);
    }

    @Override
    public boolean mayCreateMetadataTopic() {
        NewTopic topic = new NewTopic(MetadataTopic.NAME, 1, (short) 1);
        Future<Void> validated = admin.createTopics(List.of(topic), new CreateTopicsOptions().validateOnly(true))
                .all();
        try {
            kafka.get("validate the creation of the topic " + MetadataTopic.NAME, validated);
            return true;
        } catch (CommandException e) {
            // Brokers check the ACL first, so the other two errors mean that we are authorised. It does not matter if a
            // policy rejects our placeholder values.
            e.rethrowUnlessCausedBy(
                    PolicyViolationException.class, TopicExistsException.class, TopicAuthorizationException.class);
            return !(e.getCause() instanceof TopicAuthorizationException);
        }
    }

    @Override
    public void close() {
        kafka.close();
    }
}
