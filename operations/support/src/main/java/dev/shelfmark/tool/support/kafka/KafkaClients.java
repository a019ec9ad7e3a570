package dev.shelfmark.tool.support.kafka;

import com.google.common.collect.Iterables;
import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import dev.shelfmark.retry.Backoff;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.console.Messages;
import dev.shelfmark.tool.support.failure.CommandException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.TreeSet;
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
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.ListOffsetsResult;
import org.apache.kafka.clients.admin.ListOffsetsResult.ListOffsetsResultInfo;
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

    /** How many partitions a message names, and in which order. */
    static final int NAMED_PARTITIONS = 10;

    static final Comparator<TopicPartition> BY_NAME =
            Comparator.comparing(TopicPartition::topic).thenComparingInt(TopicPartition::partition);

    /**
     * The minimum time that a call is given, so that it can succeed even if it is made just before the deadline, or
     * afterwards in order to report what is still missing.
     */
    private static final long LEAST_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** After this time the user is told once that the command is waiting for the brokers. */
    private static final long QUIET_NANOS = TimeUnit.SECONDS.toNanos(2);

    private static final Backoff LEADER_LOOKUPS = new Backoff(Duration.ofMillis(100), Duration.ofSeconds(1));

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
                noticeWaiting();
            }
        }
        return answer.get(nanosLeft(), TimeUnit.NANOSECONDS);
    }

    private void noticeWaiting() {
        if (!noticed) {
            noticed = true;
            notices.line("waiting for the brokers at " + connection.bootstrapServers());
        }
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

    /**
     * The result of {@link #awaitLeaders}.
     *
     * @param partitions the requested partitions, apart from those whose topic has been deleted
     * @param timeoutMs the time that is left for the request to the leaders
     */
    public record Led(Set<TopicPartition> partitions, int timeoutMs) {}

    /**
     * Waits until all of these partitions have a leader. Call this before a request to their leaders, because Kafka's
     * admin client looks for a missing leader without any pause, and so sends thousands of requests per second. The
     * wait and that request share the time limit of one call.
     *
     * @param action completes "cannot"
     * @throws CommandException with a {@linkplain CommandException#isRetriable retriable} cause if the time runs out
     */
    public Led awaitLeaders(String action, Collection<TopicPartition> partitions) {
        Set<String> names = partitions.stream().map(TopicPartition::topic).collect(Collectors.toSet());
        List<TopicDescription> topics = describe(names);
        long callNanos = TimeUnit.MILLISECONDS.toNanos(connection.callTimeoutMs());
        Deadline limit = Deadline.in(Duration.ofNanos(Math.min(callNanos, nanosLeft())));
        Deadline quiet = Deadline.in(Duration.ofNanos(QUIET_NANOS));
        for (int attempt = 1; ; attempt++) {
            Set<TopicPartition> existing = existing(partitions, topics);
            Set<TopicPartition> leaderless =
                    Sets.difference(existing, leaders(topics).keySet());
            if (leaderless.isEmpty()) {
                return new Led(existing, (int) TimeUnit.NANOSECONDS.toMillis(Math.max(LEAST_NANOS, limit.nanosLeft())));
            }
            if (quiet.passed()) {
                noticeWaiting();
            }
            if (limit.passed() || !Backoff.sleep(limit.left(LEADER_LOOKUPS.limit(attempt)))) {
                throw timedOut(action, "there is no leader for " + Formats.some(leaderless, NAMED_PARTITIONS));
            }
            topics = describe(names);
        }
    }

    private static Set<TopicPartition> existing(Collection<TopicPartition> partitions, List<TopicDescription> topics) {
        Set<String> names = topics.stream().map(TopicDescription::name).collect(Collectors.toSet());
        return partitions.stream()
                .filter(partition -> names.contains(partition.topic()))
                .collect(Collectors.toCollection(() -> new TreeSet<>(BY_NAME)));
    }

    /** Reports a timeout whose cause we know better than {@link #translate} could find out. */
    private static CommandException timedOut(String action, String why) {
        return CommandException.kafka(
                "cannot " + action + ", because " + why, new org.apache.kafka.common.errors.TimeoutException(why));
    }

    /** See {@link Brokers#logRanges}. */
    public Map<TopicPartition, LogRange> logRanges(Set<TopicPartition> partitions) {
        // Ask for the starts first, because OffsetKind explains a missing end on the assumption that the leader
        // answers.
        Map<TopicPartition, ListOffsetsResultInfo> starts = offsets(partitions, OffsetKind.START);
        Map<TopicPartition, LogRange> ranges = new HashMap<>();
        offsets(partitions, OffsetKind.END).forEach((partition, end) -> {
            ListOffsetsResultInfo start = starts.get(partition);
            if (start != null) {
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
        Led led = awaitLeaders("list offsets", partitions);
        ListOffsetsResult answers = admin.listOffsets(
                Maps.toMap(led.partitions(), partition -> kind.spec()),
                new ListOffsetsOptions().timeoutMs(led.timeoutMs()));
        Map<TopicPartition, ListOffsetsResultInfo> offsets = new HashMap<>();
        for (TopicPartition partition : led.partitions()) {
            String action = "list the offsets of " + partition;
            Future<ListOffsetsResultInfo> answer = answers.partitionResult(partition);
            Throwable failure = failureOf(action, answer).orElse(null);
            if (failure == null) {
                offsets.put(partition, get(action, answer));
            } else if (!(failure instanceof UnknownTopicOrPartitionException)) {
                requireSupported(kind, failure);
                List<TopicDescription> topic = describe(List.of(partition.topic()));
                if (!topic.isEmpty()) {
                    throw failure instanceof org.apache.kafka.common.errors.TimeoutException
                            ? timedOut(action, kind.whyUnknown(leaders(topic).getOrDefault(partition, -1)))
                            : translate(action, failure);
                }
            }
        }
        return offsets;
    }

    /** Fails if a leader has not told this kind of offset because it is too old, which is no outage. */
    void requireSupported(OffsetKind kind, Throwable failure) {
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

    /**
     * Writes records in their order, and waits until the brokers have acknowledged each.
     *
     * @param defaults producer settings that apply unless the operator sets them
     */
    public void produce(String action, Map<String, Object> defaults, List<ProducerRecord<byte[], byte[]>> records) {
        withOrderedProducer(action, defaults, producer -> {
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
            return records.size();
        });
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
