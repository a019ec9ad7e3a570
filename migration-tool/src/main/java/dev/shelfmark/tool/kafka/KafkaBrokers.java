package dev.shelfmark.tool.kafka;

import dev.shelfmark.retry.Deadline;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import dev.shelfmark.tool.kafka.TopicStatus.Presence;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.clients.admin.ListOffsetsResult;
import org.apache.kafka.clients.admin.ListOffsetsResult.ListOffsetsResultInfo;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.admin.TopicListing;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.jspecify.annotations.Nullable;

public final class KafkaBrokers implements Brokers {

    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(2);
    private static final int TOPICS_PER_REQUEST = 500;

    private final KafkaConnection connection;
    private final Admin admin;
    private final CallLimit limit;
    private final PartitionLogs logs;

    /** @param notices receives a message for the user when the brokers are slow to answer */
    public KafkaBrokers(KafkaConnection connection, Consumer<String> notices) {
        this.connection = connection;
        this.limit = new CallLimit(connection, notices);
        try {
            this.admin = Admin.create(connection.settings());
        } catch (RuntimeException e) {
            throw BrokerErrors.untried(connection, e);
        }
        this.logs = new PartitionLogs(admin, limit, notices);
    }

    @Override
    public void endBy(Deadline deadline) {
        limit.endBy(deadline);
    }

    @Override
    public String clusterId() {
        return limit.get("read the cluster's id", admin.describeCluster().clusterId());
    }

    @Override
    public Optional<MetadataTopic> metadataTopic() {
        return describe(List.of(MetadataTopic.NAME)).stream().findAny().map(topic -> {
            List<TopicPartition> partitions = topic.partitions().stream()
                    .map(TopicPartitionInfo::partition)
                    .sorted()
                    .map(partition -> new TopicPartition(MetadataTopic.NAME, partition))
                    .toList();
            Map<TopicPartition, ListOffsetsResultInfo> starts = list(partitions, OffsetSpec.earliest());
            Map<TopicPartition, ListOffsetsResultInfo> ends = list(partitions, OffsetSpec.latest());
            List<MetadataTopic.Offsets> offsets = new ArrayList<>();
            for (TopicPartition partition : partitions) {
                offsets.add(new MetadataTopic.Offsets(
                        partition.partition(), offset(starts, partition), offset(ends, partition)));
            }
            Config config = configs(List.of(MetadataTopic.NAME)).get(MetadataTopic.NAME);
            return new MetadataTopic(
                    topic.topicId(),
                    offsets,
                    number(config, TopicConfig.RETENTION_MS_CONFIG),
                    number(config, TopicConfig.RETENTION_BYTES_CONFIG),
                    text(config, TopicConfig.CLEANUP_POLICY_CONFIG));
        });
    }

    @Override
    public Map<Uuid, TopicInfo> topics() {
        List<TopicListing> listed =
                List.copyOf(limit.get("list the topics", admin.listTopics().listings()));
        Map<String, Config> configs =
                configs(listed.stream().map(TopicListing::name).toList());
        Map<Uuid, TopicInfo> topics = new HashMap<>();
        listed.forEach(topic -> topics.put(topic.topicId(), info(topic.name(), configs.get(topic.name()))));
        return topics;
    }

    private static TopicInfo info(String name, @Nullable Config config) {
        long internalSegmentBytes = number(config, "internal.segment.bytes");
        return new TopicInfo(
                name,
                Boolean.parseBoolean(text(config, TopicConfig.REMOTE_LOG_STORAGE_ENABLE_CONFIG)),
                number(config, TopicConfig.RETENTION_MS_CONFIG),
                Boolean.parseBoolean(text(config, TopicConfig.REMOTE_LOG_COPY_DISABLE_CONFIG)),
                copyLagMs(config),
                new TopicInfo.Limits(
                        number(config, TopicConfig.SEGMENT_MS_CONFIG),
                        internalSegmentBytes > 0
                                ? internalSegmentBytes
                                : number(config, TopicConfig.SEGMENT_BYTES_CONFIG),
                        number(config, TopicConfig.RETENTION_BYTES_CONFIG),
                        number(config, TopicConfig.LOCAL_LOG_RETENTION_MS_CONFIG),
                        number(config, TopicConfig.LOCAL_LOG_RETENTION_BYTES_CONFIG),
                        text(config, TopicConfig.CLEANUP_POLICY_CONFIG)));
    }

    @Override
    public Map<TopicIdPartition, PartitionLog> logs(Collection<String> topics) {
        List<TopicDescription> described = describe(topics);
        Map<String, Config> configs =
                configs(described.stream().map(TopicDescription::name).toList());
        Map<TopicDescription, TopicInfo> infos = new HashMap<>();
        described.forEach(topic -> infos.put(topic, info(topic.name(), configs.get(topic.name()))));
        return logs.of(infos);
    }

    @Override
    public long firstTimestampSince(TopicPartition partition, long timestampMs) {
        return logs.firstTimestampSince(partition, timestampMs);
    }

    /** As the broker decides: one limit of 0 means at once, and -1 means the local retention. */
    static long copyLagMs(@Nullable Config config) {
        String lag = text(config, TopicConfig.REMOTE_COPY_LAG_MS_CONFIG);
        // Before 4.4 brokers have no such setting, and upload at once.
        if (lag.isEmpty() || number(config, TopicConfig.REMOTE_COPY_LAG_BYTES_CONFIG) == 0) {
            return 0;
        } else if (!lag.equals("-1")) {
            return Long.parseLong(lag);
        }
        long local = number(config, TopicConfig.LOCAL_LOG_RETENTION_MS_CONFIG);
        return local == -2 ? number(config, TopicConfig.RETENTION_MS_CONFIG) : local;
    }

    @Override
    public Map<Uuid, TopicStatus> topicStatuses(Map<Uuid, String> names) {
        Map<Uuid, String> known = new HashMap<>(names);
        // A name that is not known is empty, or the topic's id.
        known.entrySet()
                .removeIf(topic -> topic.getValue().isEmpty()
                        || topic.getValue().equals(topic.getKey().toString()));
        Map<Uuid, TopicStatus> statuses = new HashMap<>();
        names.keySet().forEach(id -> statuses.put(id, TopicStatus.of(Presence.HIDDEN)));
        for (List<Map.Entry<Uuid, String>> batch : batches(known.entrySet())) {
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
            // With another id, the topic was deleted, and a new one has its name.
            return ifExists("describe the topic " + name, answer)
                    .filter(topic -> topic.topicId().equals(id))
                    .map(topic -> new TopicStatus(Presence.PRESENT, PartitionLogs.leaders(topic)))
                    .orElse(TopicStatus.of(Presence.GONE));
        } catch (ToolFailure e) {
            if (e.getCause() instanceof TopicAuthorizationException || e.getCause() instanceof InvalidTopicException) {
                return TopicStatus.of(Presence.HIDDEN);
            }
            throw e;
        }
    }

    private static <T> List<List<T>> batches(Collection<T> topics) {
        List<T> all = List.copyOf(topics);
        List<List<T>> batches = new ArrayList<>();
        for (int from = 0; from < all.size(); from += TOPICS_PER_REQUEST) {
            batches.add(all.subList(from, Math.min(all.size(), from + TOPICS_PER_REQUEST)));
        }
        return batches;
    }

    @Override
    public Map<TopicIdPartition, Long> localStarts() {
        List<String> tiered = topics().values().stream()
                .filter(TopicInfo::tiered)
                .map(TopicInfo::name)
                .toList();
        Map<TopicPartition, Uuid> partitions = new HashMap<>();
        for (TopicDescription topic : describe(tiered)) {
            topic.partitions()
                    .forEach(each ->
                            partitions.put(new TopicPartition(topic.name(), each.partition()), topic.topicId()));
        }
        Map<TopicIdPartition, Long> starts = new HashMap<>();
        list(partitions.keySet(), OffsetSpec.earliestLocal())
                .forEach((partition, start) ->
                        starts.put(new TopicIdPartition(partitions.get(partition), partition), start.offset()));
        return starts;
    }

    @Override
    public Map<TopicPartition, LogRange> logRanges(Set<TopicPartition> partitions) {
        Map<TopicPartition, ListOffsetsResultInfo> ends = list(partitions, OffsetSpec.latest());
        Map<TopicPartition, LogRange> ranges = new HashMap<>();
        list(partitions, OffsetSpec.earliest()).forEach((partition, start) -> {
            ListOffsetsResultInfo end = ends.get(partition);
            if (end != null) {
                ranges.put(
                        partition,
                        new LogRange(start.offset(), start.leaderEpoch().orElse(-1), end.offset()));
            }
        });
        return ranges;
    }

    /**
     * Leaves out partitions that were deleted since the caller listed them. Kafka's client remembers their leaders, and
     * asks these until its time is up.
     */
    private Map<TopicPartition, ListOffsetsResultInfo> list(Collection<TopicPartition> partitions, OffsetSpec which) {
        Set<String> topics = partitions.stream().map(TopicPartition::topic).collect(Collectors.toSet());
        Set<String> existing =
                describe(topics).stream().map(TopicDescription::name).collect(Collectors.toSet());
        Map<TopicPartition, OffsetSpec> request = new HashMap<>();
        partitions.stream().filter(each -> existing.contains(each.topic())).forEach(each -> request.put(each, which));
        Map<TopicPartition, ListOffsetsResultInfo> offsets = new HashMap<>();
        ListOffsetsResult answers = admin.listOffsets(request);
        for (TopicPartition partition : request.keySet()) {
            try {
                ifExists("list the offsets of " + partition, answers.partitionResult(partition))
                        .ifPresent(offset -> offsets.put(partition, offset));
            } catch (ToolFailure e) {
                if (!describe(List.of(partition.topic())).isEmpty()) {
                    throw e;
                }
            }
        }
        return offsets;
    }

    @Override
    public Map<Integer, Boolean> registeredBrokers() {
        try {
            return brokers(new DescribeClusterOptions().includeFencedBrokers(true));
        } catch (ToolFailure e) {
            if (e.getCause() instanceof UnsupportedVersionException) {
                return brokers(new DescribeClusterOptions());
            }
            throw e;
        }
    }

    private Map<Integer, Boolean> brokers(DescribeClusterOptions options) {
        Map<Integer, Boolean> brokers = new TreeMap<>();
        limit.get("list the brokers", admin.describeCluster(options).nodes())
                .forEach(node -> brokers.put(node.id(), !node.isFenced()));
        return brokers;
    }

    private Map<String, Config> configs(List<String> topics) {
        Map<String, Config> configs = new HashMap<>();
        for (List<String> batch : batches(topics)) {
            List<ConfigResource> resources = batch.stream()
                    .map(topic -> new ConfigResource(ConfigResource.Type.TOPIC, topic))
                    .toList();
            admin.describeConfigs(resources)
                    .values()
                    .forEach((topic, answer) -> ifExists("describe the settings of topics", answer)
                            .ifPresent(config -> configs.put(topic.name(), config)));
        }
        return configs;
    }

    private static String text(@Nullable Config config, String key) {
        ConfigEntry entry = config == null ? null : config.get(key);
        return entry == null || entry.value() == null ? "" : entry.value();
    }

    private static long number(@Nullable Config config, String key) {
        String text = text(config, key);
        return text.isEmpty() ? -1 : Long.parseLong(text);
    }

    @Override
    public MetadataReader reader() {
        return new KafkaMetadataReader(connection);
    }

    @Override
    public MetadataWriter writer() {
        return new KafkaMetadataWriter(connection, admin, limit);
    }

    @Override
    public void createMetadataTopic(int partitions, short replicationFactor) {
        NewTopic topic = new NewTopic(MetadataTopic.NAME, partitions, replicationFactor)
                .configs(Map.of(
                        TopicConfig.RETENTION_MS_CONFIG, "-1",
                        TopicConfig.RETENTION_BYTES_CONFIG, "-1",
                        TopicConfig.CLEANUP_POLICY_CONFIG, TopicConfig.CLEANUP_POLICY_DELETE,
                        TopicConfig.REMOTE_LOG_STORAGE_ENABLE_CONFIG, "false"));
        try {
            limit.get(
                    "create the topic " + MetadataTopic.NAME,
                    admin.createTopics(List.of(topic)).all());
        } catch (ToolFailure e) {
            if (!(e.getCause() instanceof TopicExistsException)) {
                throw e;
            }
        }
    }

    private static long offset(Map<TopicPartition, ListOffsetsResultInfo> offsets, TopicPartition partition) {
        ListOffsetsResultInfo info = offsets.get(partition);
        if (info == null) {
            throw ToolFailure.kafka("the brokers returned no offsets for " + partition + "; try again", null);
        }
        return info.offset();
    }

    /** Leaves out topics that do not exist. */
    private List<TopicDescription> describe(Collection<String> topics) {
        List<TopicDescription> described = new ArrayList<>();
        admin.describeTopics(topics)
                .topicNameValues()
                .forEach((name, answer) ->
                        ifExists("describe the topic " + name, answer).ifPresent(described::add));
        return described;
    }

    private <T> Optional<T> ifExists(String action, KafkaFuture<T> answer) {
        try {
            return Optional.of(limit.get(action, answer));
        } catch (ToolFailure e) {
            if (e.getCause() instanceof UnknownTopicOrPartitionException) {
                return Optional.empty();
            }
            throw e;
        }
    }

    @Override
    public void close() {
        admin.close(CLOSE_TIMEOUT);
    }
}
