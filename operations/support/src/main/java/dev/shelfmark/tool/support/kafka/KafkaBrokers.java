package dev.shelfmark.tool.support.kafka;

import com.google.common.collect.Iterables;
import com.google.common.collect.Maps;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.tool.support.console.Messages;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.TopicStatus.Presence;
import java.io.Writer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Future;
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
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.ListOffsetsResult;
import org.apache.kafka.clients.admin.ListOffsetsResult.ListOffsetsResultInfo;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.admin.TopicListing;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.LogTruncationException;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.jspecify.annotations.Nullable;

/** Implements {@link Brokers} with Kafka's admin client, consumer and producer. */
public final class KafkaBrokers implements Brokers {

    /**
     * The reader only asks for records that exist, so brokers never need to wait for new ones. Waiting would slow us
     * down, because the consumer prefetches at the end of each partition, and that request delays the next partition.
     */
    private static final Map<String, Object> READER = Map.of("max.poll.records", 5_000, "fetch.max.wait.ms", 1);

    private static final int ONE_BROKER_TIMEOUT_MS = 5_000;
    private static final int MOST_UNCONFIRMED = 50_000;
    private static final Duration STALL = Duration.ofSeconds(60);
    private static final Duration SHORTEST_STALL = Duration.ofSeconds(10);

    private final KafkaConnection connection;
    private final KafkaClients kafka;
    private final Admin admin;
    private final PartitionLogs logs;
    private final ReadProber prober;
    private final Replicas replicas;
    private final Set<String> withoutSettings = new HashSet<>();

    /**
     * Creates a client for a Kafka cluster.
     *
     * @param notices receives a message for the user when the brokers are slow to answer, or cannot describe a log
     */
    public KafkaBrokers(KafkaConnection connection, Messages notices) {
        this.connection = connection;
        this.kafka = new KafkaClients(connection, notices);
        this.admin = kafka.admin();
        this.logs = new PartitionLogs(kafka, notices);
        this.prober = new ReadProber(connection, kafka);
        this.replicas = new KafkaReplicas(connection, kafka);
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
            Map<TopicPartition, LogRange> ranges = logRanges(Set.copyOf(partitions));
            List<MetadataTopic.Offsets> offsets = new ArrayList<>();
            for (TopicPartition partition : partitions) {
                LogRange range = ranges.get(partition);
                if (range == null) {
                    throw CommandException.kafka(
                            "the brokers returned no offsets for " + partition + "; try again", null);
                }
                offsets.add(new MetadataTopic.Offsets(partition.partition(), range.start(), range.end()));
            }
            return new MetadataTopic(
                    topic.topicId(), offsets, kafka.settings(name).apply(topic.name()));
        });
    }

    @Override
    public Map<Uuid, TopicInfo> topics() {
        return readTopics(kafka::settings);
    }

    @Override
    public Map<Uuid, TopicInfo> topics(Consumer<String> denied) {
        Map<Uuid, TopicInfo> topics =
                readTopics(names -> kafka.settings(names, (name, failure) -> withoutSettings.add(name)));
        withoutSettings.forEach(denied);
        return topics;
    }

    private Map<Uuid, TopicInfo> readTopics(Function<Set<String>, Function<String, TopicInfo>> readSettings) {
        Map<String, TopicListing> listed = new HashMap<>(kafka.topics());
        listed.keySet().removeAll(withoutSettings);
        Function<String, TopicInfo> settings = readSettings.apply(listed.keySet());
        listed.keySet().removeAll(withoutSettings);
        Map<Uuid, TopicInfo> topics = new HashMap<>();
        listed.forEach((name, topic) -> topics.put(topic.topicId(), settings.apply(name)));
        return topics;
    }

    @Override
    public Map<TopicIdPartition, PartitionLog> logs(Collection<String> topics, Set<TopicPartition> skipped) {
        return logs.of(topics, skipped);
    }

    @Override
    public Map<TopicPartition, OffsetAnswer> askLeaders(Set<TopicPartition> partitions, OffsetKind kind) {
        return logs.ask(partitions, kind);
    }

    @Override
    public Map<TopicPartition, Map<Integer, Long>> replicaSizes(String topic) {
        return logs.replicaSizes(topic);
    }

    @Override
    public long firstTimestampSince(TopicPartition partition, long timestampMs) {
        return logs.firstRecordSince(partition, timestampMs)
                .map(ListOffsetsResultInfo::timestamp)
                .orElse(-1L);
    }

    @Override
    public long firstOffsetSince(TopicPartition partition, long timestampMs) {
        return logs.firstRecordSince(partition, timestampMs)
                .map(ListOffsetsResultInfo::offset)
                .orElse(-1L);
    }

    @Override
    public void scanUntil(PartitionLog log, Predicate<DatedOffset> isFound, Runnable step) {
        new LogScan(connection, STALL).until(log, isFound, step);
    }

    @Override
    public ReadProbe probe(TopicPartition partition, long sinceMs, Set<Integer> spared) {
        return prober.probe(partition, sinceMs, spared);
    }

    @Override
    public boolean runKafka4() {
        return prober.runKafka4();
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
        names.keySet().forEach(id -> statuses.put(id, TopicStatus.of(Presence.HIDDEN)));
        for (List<Map.Entry<Uuid, String>> batch : Iterables.partition(known.entrySet(), KafkaClients.PER_REQUEST)) {
            var answers = admin.describeTopics(
                            batch.stream().map(Map.Entry::getValue).distinct().toList())
                    .topicNameValues();
            for (Map.Entry<Uuid, String> topic : batch) {
                KafkaFuture<TopicDescription> answer = Objects.requireNonNull(answers.get(topic.getValue()));
                statuses.put(topic.getKey(), status(topic.getKey(), topic.getValue(), answer));
            }
        }
        return statuses;
    }

    private TopicStatus status(Uuid id, String name, KafkaFuture<TopicDescription> answer) {
        try {
            // A different id means that the topic was deleted, and a new one was created with the same name.
            return kafka.ifExists("describe the topic " + name, answer)
                    .filter(topic -> topic.topicId().equals(id))
                    .map(topic -> KafkaClients.leaders(List.of(topic)).entrySet().stream()
                            .collect(Collectors.toMap(led -> led.getKey().partition(), Map.Entry::getValue)))
                    .map(leaders -> new TopicStatus(Presence.PRESENT, leaders))
                    .orElse(TopicStatus.of(Presence.GONE));
        } catch (CommandException e) {
            if (e.getCause() instanceof TopicAuthorizationException || e.getCause() instanceof InvalidTopicException) {
                return TopicStatus.of(Presence.HIDDEN);
            }
            throw e;
        }
    }

    @Override
    public Set<TopicIdPartition> leaderlessTieredPartitions() {
        Set<TopicIdPartition> leaderless = new HashSet<>();
        for (TopicDescription topic : describeTieredTopics()) {
            Set<TopicPartition> led = KafkaClients.leaders(List.of(topic)).keySet();
            KafkaClients.partitions(topic).stream()
                    .filter(partition -> !led.contains(partition))
                    .forEach(partition -> leaderless.add(new TopicIdPartition(topic.topicId(), partition)));
        }
        return leaderless;
    }

    private Collection<TopicDescription> describeTieredTopics() {
        return kafka.describe(topics().values().stream()
                .filter(TopicInfo::tiered)
                .map(TopicInfo::name)
                .toList());
    }

    @Override
    public Set<TopicIdPartition> tieredPartitions() {
        return describeTieredTopics().stream()
                .flatMap(topic -> KafkaClients.partitions(topic).stream()
                        .map(partition -> new TopicIdPartition(topic.topicId(), partition)))
                .collect(Collectors.toSet());
    }

    @Override
    public Map<TopicIdPartition, Long> localStarts(Predicate<TopicIdPartition> wanted) {
        Map<TopicPartition, TopicIdPartition> ids = tieredPartitions().stream()
                .filter(wanted)
                .collect(Collectors.toMap(TopicIdPartition::topicPartition, id -> id));
        Map<TopicIdPartition, Long> starts = new HashMap<>();
        kafka.offsets(ids.keySet(), OffsetKind.LOCAL_START)
                .forEach((partition, start) -> starts.put(ids.get(partition), start.offset()));
        return starts;
    }

    @Override
    public Map<TopicPartition, Long> latestTieredOffsets(Set<TopicPartition> partitions) {
        Map<TopicPartition, Long> latest = new HashMap<>();
        kafka.offsets(partitions, OffsetKind.LATEST_TIERED)
                .forEach((partition, last) -> latest.put(partition, last.offset()));
        return latest;
    }

    @Override
    public Set<Integer> brokersBefore39(ClusterLayout layout) {
        // Brokers do not report their version, so we send each one a request that only 3.9 and later understand.
        Map<Integer, TopicPartition> oneLedByEach = new TreeMap<>();
        for (ClusterLayout.Topic topic : layout.topics()) {
            topic.partitions().stream()
                    .filter(partition -> partition.leader() != null)
                    .forEach(partition -> oneLedByEach.putIfAbsent(
                            partition.leader(), new TopicPartition(topic.name(), partition.number())));
        }
        ListOffsetsResult answers = admin.listOffsets(
                Maps.toMap(oneLedByEach.values(), partition -> OffsetSpec.latestTiered()),
                new ListOffsetsOptions().timeoutMs(ONE_BROKER_TIMEOUT_MS));
        Set<Integer> old = new TreeSet<>();
        oneLedByEach.forEach((broker, partition) -> {
            try {
                kafka.get("list the offsets of " + partition, answers.partitionResult(partition));
            } catch (CommandException e) {
                if (e.getCause() instanceof UnsupportedVersionException) {
                    old.add(broker);
                } else if (!(e.getCause() instanceof RetriableException)) {
                    throw e;
                }
            }
        });
        return old;
    }

    /**
     * Uses a consumer, because the admin client cannot ask where an epoch ends, whereas a consumer does so when it
     * validates its position before fetching.
     */
    @Override
    public Map<TopicPartition, Long> earlierEpochEnds(Map<TopicPartition, OffsetAndMetadata> expected) {
        Map<TopicPartition, Long> ends = new HashMap<>();
        try (KafkaConsumer<byte[], byte[]> consumer = connection.consumer(Map.of())) {
            consumer.assign(expected.keySet());
            // Without the partitions' metadata, which this call loads, the consumer would skip the validation.
            consumer.beginningOffsets(expected.keySet());
            expected.forEach(consumer::seek);
            for (TopicPartition partition : expected.keySet()) {
                awaitValidation(consumer, partition, expected.size(), ends);
            }
        } catch (KafkaException e) {
            throw BrokerErrors.translate(connection, "report where leader epochs end", e);
        }
        return ends;
    }

    /**
     * Waits until a partition's position has been validated, and records any truncations in {@code ends}. The wait may
     * be interrupted by the truncation of any other partition, but only once for each, which bounds the loop.
     */
    private static void awaitValidation(
            KafkaConsumer<?, ?> consumer, TopicPartition partition, int partitions, Map<TopicPartition, Long> ends) {
        for (int attempt = 0; attempt <= partitions; attempt++) {
            try {
                consumer.position(partition);
                return;
            } catch (LogTruncationException e) {
                e.divergentOffsets().forEach((truncated, end) -> ends.put(truncated, end.offset()));
                // A position without an epoch is not validated again.
                e.partitions().forEach(truncated -> consumer.seek(truncated, 0));
            }
        }
    }

    @Override
    public Map<TopicPartition, LogRange> logRanges(Set<TopicPartition> partitions) {
        return kafka.logRanges(partitions);
    }

    @Override
    public Map<Integer, Boolean> registeredBrokers() {
        String action = "list the brokers";
        var withFenced = admin.describeCluster(new DescribeClusterOptions().includeFencedBrokers(true));
        Map<Integer, Boolean> brokers = new TreeMap<>();
        kafka.getUnless(UnsupportedVersionException.class, action, withFenced.nodes())
                .orElseGet(() -> kafka.get(action, admin.describeCluster().nodes()))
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
                        if (!(e.getCause() instanceof AuthorizationException
                                || e.getCause() instanceof RetriableException)) {
                            throw e;
                        }
                    }
                });
        return settings;
    }

    @Override
    public Replicas replicas() {
        return replicas;
    }

    @Override
    public Set<Integer> brokersOutOfSync() {
        return new LayoutReader(kafka).brokersOutOfSync();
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
        return FetchProbe.send(connection, kafka, partition, offset);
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
        int timeoutMs = kafka.awaitLeaders(action, request.keySet()).timeoutMs();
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
            // Brokers check the ACL first, so these errors mean that we are authorised. It does not matter if a policy
            // rejects our placeholder values.
            if (e.getCause() instanceof PolicyViolationException || e.getCause() instanceof TopicExistsException) {
                return true;
            }
            if (e.getCause() instanceof TopicAuthorizationException) {
                return false;
            }
            throw e;
        }
    }

    @Override
    public void close() {
        prober.close();
        kafka.close();
    }
}
