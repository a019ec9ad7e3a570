package dev.shelfmark.tool.support.kafka;

import com.google.common.collect.Iterables;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.tool.support.console.Messages;
import dev.shelfmark.tool.support.failure.CommandException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ListOffsetsResult;
import org.apache.kafka.clients.admin.ListOffsetsResult.ListOffsetsResultInfo;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.admin.TopicListing;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.jspecify.annotations.Nullable;

/**
 * Wraps Kafka's admin client, consumer and producer so that every wait is bounded. A request that fails throws a
 * {@link CommandException} with a one-line message, and with Kafka's exception as its cause.
 */
public final class KafkaClients implements AutoCloseable {
    /** How many topics, partitions or groups one request should name. */
    public static final int PER_REQUEST = 500;

    static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(2);

    /**
     * The minimum time that a call is given, so that it can succeed even if it is made just before the deadline, or
     * afterwards in order to report what is still missing.
     */
    private static final long LEAST_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** After this time the user is told once that the command is waiting for the brokers. */
    private static final long QUIET_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final KafkaConnection connection;
    private final Messages notices;
    private final Admin admin;
    private boolean noticed;
    private @Nullable Deadline deadline;

    /**
     * Creates the clients without waiting for the brokers.
     *
     * @param notices receives a message for the user when the brokers are slow to answer
     */
    public KafkaClients(KafkaConnection connection, Messages notices) {
        this.connection = connection;
        this.notices = notices;
        this.admin = connection.admin();
    }

    /** Returns the admin client, which is closed with this object. */
    public Admin admin() {
        return admin;
    }

    void endBy(@Nullable Deadline end) {
        deadline = end;
    }

    long nanosLeft() {
        return deadline == null ? Long.MAX_VALUE : Math.max(LEAST_NANOS, deadline.nanosLeft());
    }

    /**
     * Waits for an answer.
     *
     * @param action completes "the brokers could not"
     */
    public <T> T get(String action, Future<T> answer) {
        try {
            return await(action, answer);
        } catch (ExecutionException e) {
            throw translate(action, e);
        }
    }

    /** Waits for an answer as {@link #get} does; empty if the brokers answer with the expected error. */
    public <T> Optional<T> getUnless(Class<? extends ApiException> expected, String action, Future<T> answer) {
        try {
            return Optional.ofNullable(get(action, answer));
        } catch (CommandException e) {
            if (expected.isInstance(e.getCause())) {
                return Optional.empty();
            }
            throw e;
        }
    }

    <T> Optional<T> ifExists(String action, Future<T> answer) {
        return getUnless(UnknownTopicOrPartitionException.class, action, answer);
    }

    /**
     * Waits for an answer, and returns why none came; empty if one did. Unlike {@link #get}, this does not probe the
     * brokers to explain a timeout, which can take seconds, and so must not be repeated for each partition.
     */
    Optional<Throwable> failureOf(String action, Future<?> answer) {
        try {
            await(action, answer);
            return Optional.empty();
        } catch (ExecutionException e) {
            return Optional.of(Objects.requireNonNullElse(e.getCause(), e));
        }
    }

    /** Returns the error with which {@link #get} reports a {@linkplain #failureOf failure}. */
    CommandException translate(String action, Throwable failure) {
        return BrokerErrors.translate(connection, action, failure);
    }

    private <T> T await(String action, Future<T> answer) throws ExecutionException {
        try {
            return awaitWithNotice(answer);
        } catch (TimeoutException e) {
            // Reported like a timeout of Kafka's client.
            throw new ExecutionException(new org.apache.kafka.common.errors.TimeoutException(e));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw CommandException.kafka("interrupted while trying to " + action, e);
        }
    }

    private <T> T awaitWithNotice(Future<T> answer) throws ExecutionException, TimeoutException, InterruptedException {
        if (!noticed && nanosLeft() > QUIET_NANOS) {
            try {
                return answer.get(QUIET_NANOS, TimeUnit.NANOSECONDS);
            } catch (TimeoutException e) {
                noticed = true;
                notices.line("waiting for the brokers at " + connection.bootstrapServers());
            }
        }
        return answer.get(nanosLeft(), TimeUnit.NANOSECONDS);
    }

    /** Asks the brokers for their cluster's id. */
    public String clusterId() {
        return get("read the cluster's id", admin.describeCluster().clusterId());
    }

    /** The topics that this login may see, by name. */
    public Map<String, TopicListing> topics() {
        return get("list the topics", admin.listTopics().namesToListings());
    }

    /** Describes those of the topics that exist. */
    public List<TopicDescription> describe(Collection<String> topics) {
        List<TopicDescription> described = new ArrayList<>();
        admin.describeTopics(topics)
                .topicNameValues()
                .forEach((name, answer) ->
                        ifExists("describe the topic " + name, answer).ifPresent(described::add));
        return described;
    }

    /** Reads the settings of topics, and returns a lookup by name. A topic that does not exist has empty settings. */
    public Function<String, TopicInfo> settings(Collection<String> topics) {
        return settings(topics, (topic, failure) -> {
            throw failure;
        });
    }

    /** Like {@link #settings(Collection)}, but calls {@code denied} for each topic whose settings we may not read. */
    Function<String, TopicInfo> settings(Collection<String> topics, BiConsumer<String, CommandException> denied) {
        Map<String, Config> configs = new HashMap<>();
        for (List<String> batch : Iterables.partition(topics, PER_REQUEST)) {
            List<ConfigResource> resources = batch.stream()
                    .map(topic -> new ConfigResource(ConfigResource.Type.TOPIC, topic))
                    .toList();
            admin.describeConfigs(resources).values().forEach((topic, answer) -> {
                try {
                    ifExists("describe the settings of the topic " + topic.name(), answer)
                            .ifPresent(config -> configs.put(topic.name(), config));
                } catch (CommandException e) {
                    if (!(e.getCause() instanceof TopicAuthorizationException)) {
                        throw e;
                    }
                    denied.accept(topic.name(), e);
                }
            });
        }
        return topic -> new TopicInfo(topic, configs.getOrDefault(topic, new Config(List.of())));
    }

    /** See {@link Brokers#logRanges}. */
    public Map<TopicPartition, LogRange> logRanges(Set<TopicPartition> partitions) {
        Map<TopicPartition, ListOffsetsResultInfo> ends = offsets(partitions, OffsetKind.END);
        Map<TopicPartition, LogRange> ranges = new HashMap<>();
        offsets(partitions, OffsetKind.START).forEach((partition, start) -> {
            ListOffsetsResultInfo end = ends.get(partition);
            if (end != null) {
                int epoch = start.leaderEpoch().orElse(-1);
                ranges.put(partition, new LogRange(start.offset(), epoch, end.offset()));
            }
        });
        return ranges;
    }

    /**
     * Lists offsets, skipping partitions that have been deleted since the caller listed them. Kafka's client remembers
     * their leaders, and would otherwise keep asking those brokers until it timed out.
     */
    Map<TopicPartition, ListOffsetsResultInfo> offsets(Collection<TopicPartition> partitions, OffsetKind kind) {
        Set<String> topics = partitions.stream().map(TopicPartition::topic).collect(Collectors.toSet());
        Set<String> existing =
                describe(topics).stream().map(TopicDescription::name).collect(Collectors.toSet());
        Map<TopicPartition, OffsetSpec> request = new HashMap<>();
        partitions.stream()
                .filter(each -> existing.contains(each.topic()))
                .forEach(each -> request.put(each, kind.spec()));
        Map<TopicPartition, ListOffsetsResultInfo> offsets = new HashMap<>();
        ListOffsetsResult answers = admin.listOffsets(request);
        for (TopicPartition partition : request.keySet()) {
            try {
                ifExists("list the offsets of " + partition, answers.partitionResult(partition))
                        .ifPresent(offset -> offsets.put(partition, offset));
            } catch (CommandException e) {
                requireSupported(kind, e.getCause());
                List<TopicDescription> topic = describe(List.of(partition.topic()));
                if (!topic.isEmpty()) {
                    throw withLikelyCause(e, kind.whyUnknown(leaders(topic).getOrDefault(partition, -1)));
                }
            }
        }
        return offsets;
    }

    private static CommandException withLikelyCause(CommandException failure, String why) {
        return failure.getCause() instanceof org.apache.kafka.common.errors.TimeoutException timeout
                ? CommandException.kafka(failure.getMessage() + ", because " + why, timeout)
                : failure;
    }

    /** Fails if a leader has not told this kind of offset because it is too old, which is no outage. */
    void requireSupported(OffsetKind kind, @Nullable Throwable failure) {
        if (kind == OffsetKind.LATEST_TIERED && failure instanceof UnsupportedVersionException) {
            throw CommandException.kafka(
                    "the brokers at " + connection
                            + " cannot report which offsets are tiered, because that needs Kafka 3.9 or newer",
                    failure);
        }
    }

    /** A topic's partitions, in order. */
    public static List<TopicPartition> partitions(TopicDescription topic) {
        return IntStream.range(0, topic.partitions().size())
                .mapToObj(number -> new TopicPartition(topic.name(), number))
                .toList();
    }

    /** The leader of each partition of these topics that has one. */
    public static Map<TopicPartition, Integer> leaders(Collection<TopicDescription> topics) {
        Map<TopicPartition, Integer> leaders = new HashMap<>();
        for (TopicDescription topic : topics) {
            for (TopicPartitionInfo partition : topic.partitions()) {
                Node leader = partition.leader();
                if (leader != null && !leader.isEmpty()) {
                    leaders.put(new TopicPartition(topic.name(), partition.partition()), leader.id());
                }
            }
        }
        return leaders;
    }

    /** Runs {@code reading} with a new consumer that has no group, and uses the additional settings in {@code more}. */
    public void consume(String action, Map<String, Object> more, Consumer<KafkaConsumer<byte[], byte[]>> reading) {
        try (KafkaConsumer<byte[], byte[]> consumer = connection.consumer(more)) {
            reading.accept(consumer);
        } catch (KafkaException e) {
            throw BrokerErrors.translate(connection, action, e);
        }
    }

    /** Writes records in their order, and waits until the brokers have acknowledged each. */
    public void produce(String action, List<ProducerRecord<byte[], byte[]>> records) {
        KafkaProducer<byte[], byte[]> producer = connection.producer(Duration.ofNanos(nanosLeft()));
        try {
            for (List<ProducerRecord<byte[], byte[]>> batch : Iterables.partition(records, PER_REQUEST)) {
                List<Future<?>> sent = new ArrayList<>();
                for (ProducerRecord<byte[], byte[]> record : batch) {
                    Future<?> answer = producer.send(record);
                    sent.add(answer);
                    if (answer.isDone()) {
                        // Fail early, because if the brokers are unreachable, each further send would wait for them
                        // again.
                        get(action, answer);
                    }
                }
                sent.forEach(answer -> get(action, answer));
            }
        } catch (KafkaException e) {
            throw BrokerErrors.translate(connection, action, e);
        } finally {
            producer.close(CLOSE_TIMEOUT);
        }
    }

    /**
     * Runs {@code writing} with an idempotent producer that has at most one request in flight, so that it can be
     * stopped at the first failed batch.
     *
     * @param defaults producer settings that apply unless the operator sets them
     */
    public <T> T withOrderedProducer(
            String action, Map<String, Object> defaults, Function<KafkaProducer<byte[], byte[]>, T> writing) {
        Properties settings = new Properties();
        defaults.forEach((key, value) -> settings.setProperty(key, value.toString()));
        settings.putAll(connection.clientProperties());
        settings.setProperty("max.in.flight.requests.per.connection", "1");
        KafkaProducer<byte[], byte[]> producer =
                new KafkaConnection(connection.bootstrapServers(), settings).producer(Duration.ofMinutes(1));
        try {
            return writing.apply(producer);
        } catch (KafkaException e) {
            throw BrokerErrors.translate(connection, action, e);
        } finally {
            producer.close(CLOSE_TIMEOUT);
        }
    }

    @Override
    public void close() {
        admin.close(CLOSE_TIMEOUT);
    }
}
