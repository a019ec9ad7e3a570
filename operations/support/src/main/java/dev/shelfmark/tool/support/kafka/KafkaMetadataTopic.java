package dev.shelfmark.tool.support.kafka;

import dev.shelfmark.tool.support.failure.CommandException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.DeleteRecordsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.errors.TopicExistsException;

/** Implements {@link MetadataTopicClient} with Kafka's admin client, consumer and producer. */
final class KafkaMetadataTopic implements MetadataTopicClient {

    /**
     * The reader only asks for records that exist, so brokers never need to wait for new ones. Waiting would slow us
     * down, because the consumer prefetches at the end of each partition, and that request delays the next partition.
     */
    private static final Map<String, Object> READER = Map.of("max.poll.records", 5_000, "fetch.max.wait.ms", 1);

    private static final int MOST_UNCONFIRMED = 50_000;
    private static final Duration SHORTEST_STALL = Duration.ofSeconds(10);

    private final KafkaConnection connection;
    private final KafkaClients kafka;
    private final Leaders leaders;

    KafkaMetadataTopic(KafkaConnection connection, KafkaClients kafka, Leaders leaders) {
        this.connection = connection;
        this.kafka = kafka;
        this.leaders = leaders;
    }

    @Override
    public Optional<MetadataTopic> describe() {
        List<String> name = List.of(MetadataTopic.NAME);
        return kafka.describe(name).stream().findAny().map(topic -> {
            List<TopicPartition> partitions = KafkaClients.partitions(topic);
            Map<TopicPartition, Answer<LogRange>> ranges = leaders.ranges(Set.copyOf(partitions));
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
    public boolean exists() {
        return !kafka.describe(List.of(MetadataTopic.NAME)).isEmpty();
    }

    @Override
    public MetadataReader reader() {
        // A new consumer needs a few seconds, even if the deadline has passed.
        long nanos = Math.min(LogScan.STALL.toNanos(), Math.max(kafka.nanosLeft(), SHORTEST_STALL.toNanos()));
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
        Future<Void> deleted = kafka.admin()
                .deleteRecords(request, new DeleteRecordsOptions().timeoutMs(timeoutMs))
                .all();
        kafka.get(action, deleted);
    }

    @Override
    public void create(int partitions, short replicationFactor) {
        NewTopic topic = new NewTopic(MetadataTopic.NAME, partitions, replicationFactor)
                .configs(Map.of(
                        TopicConfig.RETENTION_MS_CONFIG, "-1",
                        TopicConfig.RETENTION_BYTES_CONFIG, "-1",
                        TopicConfig.CLEANUP_POLICY_CONFIG, TopicConfig.CLEANUP_POLICY_DELETE,
                        TopicConfig.REMOTE_LOG_STORAGE_ENABLE_CONFIG, "false"));
        Future<Void> created = kafka.admin().createTopics(List.of(topic)).all();
        kafka.getUnless(TopicExistsException.class, "create the topic " + MetadataTopic.NAME, created);
    }

    @Override
    public boolean mayCreate() {
        NewTopic topic = new NewTopic(MetadataTopic.NAME, 1, (short) 1);
        Future<Void> validated = kafka.admin()
                .createTopics(List.of(topic), new CreateTopicsOptions().validateOnly(true))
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
}
