package dev.shelfmark.tool.support.kafka;

import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import com.google.common.collect.Maps;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.console.Messages;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.Unknown.Cause;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.DescribeTopicsOptions;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.admin.TopicListing;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.common.requests.MetadataResponse;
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
    static final long QUIET_NANOS = TimeUnit.SECONDS.toNanos(2);

    static final Duration BETWEEN_LOOKUPS = Duration.ofMillis(300);
    private static final int LEAST_REQUEST_TIMEOUT_MS = 10_000;
    private static final Duration SECOND_OPINION = Duration.ofSeconds(5);

    final KafkaConnection connection;
    final Messages notices;
    final DirectRequests direct;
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
        this.direct = new DirectRequests(connection);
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

    /** Returns a time limit that also respects the deadline. */
    private Duration atMost(Duration limit) {
        return Duration.ofNanos(Math.min(limit.toNanos(), nanosLeft()));
    }

    /** Returns how long a broker may take to answer one of the {@link DirectRequests}. */
    Duration requestTimeout() {
        return atMost(Duration.ofMillis(Math.max(LEAST_REQUEST_TIMEOUT_MS, connection.requestTimeoutMs())));
    }

    Deadline endOfCall() {
        return Deadline.in(atMost(Duration.ofMillis(connection.callTimeoutMs())));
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
            e.rethrowUnlessCausedBy(expected);
            return Optional.empty();
        }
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

    void noticeWaiting() {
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

    /** Describes those of the topics that exist. See {@link #askAbout} for how we know that one does not. */
    public List<TopicDescription> describe(Collection<String> topics) {
        return List.copyOf(describe(topics, new DescribeTopicsOptions(), KafkaClients::fail)
                .values());
    }

    /** Like {@link #describe(Collection)}, but calls {@code denied} for each name that we may not ask about. */
    Map<String, TopicDescription> describe(
            Collection<String> topics, DescribeTopicsOptions options, BiConsumer<String, CommandException> denied) {
        return askAbout(
                "describe the topic",
                topics,
                batch -> admin.describeTopics(batch, options).topicNameValues(),
                denied);
    }

    /** Reads the settings of topics, and returns a lookup by name. A topic that does not exist has empty settings. */
    public Function<String, TopicInfo> settings(Collection<String> topics) {
        return settings(topics, KafkaClients::fail);
    }

    /** Like {@link #settings(Collection)}, but calls {@code denied} for each topic whose settings we may not read. */
    Function<String, TopicInfo> settings(Collection<String> topics, BiConsumer<String, CommandException> denied) {
        Map<String, Config> configs =
                askAbout("describe the settings of the topic", topics, this::requestSettings, denied);
        return topic -> new TopicInfo(topic, configs.getOrDefault(topic, new Config(List.of())));
    }

    private Map<String, KafkaFuture<Config>> requestSettings(List<String> topics) {
        return admin
                .describeConfigs(Lists.transform(topics, topic -> new ConfigResource(ConfigResource.Type.TOPIC, topic)))
                .values()
                .entrySet()
                .stream()
                .collect(Collectors.toMap(answer -> answer.getKey().name(), Map.Entry::getValue));
    }

    static void fail(String topic, CommandException failure) {
        throw failure;
    }

    /**
     * Asks about topics by name, and returns the answers for those that exist. The request goes to any one broker, whose
     * metadata may be stale, so we believe that a topic is unknown only if the other brokers {@linkplain #areAbsent agree}.
     */
    private <T> Map<String, T> askAbout(
            String action,
            Collection<String> topics,
            Function<List<String>, Map<String, KafkaFuture<T>>> request,
            BiConsumer<String, CommandException> denied) {
        Map<String, T> answers = new TreeMap<>();
        Set<String> unknown = new TreeSet<>(topics);
        awaitAgreement(unknown, () -> {
            for (List<String> batch : Lists.partition(List.copyOf(unknown), PER_REQUEST)) {
                request.apply(batch).forEach((topic, answer) -> {
                    try {
                        getUnless(UnknownTopicOrPartitionException.class, action + " " + topic, answer)
                                .ifPresent(found -> answers.put(topic, found));
                    } catch (CommandException e) {
                        e.rethrowUnlessCausedBy(TopicAuthorizationException.class, InvalidTopicException.class);
                        unknown.remove(topic);
                        denied.accept(topic, e);
                    }
                });
            }
            unknown.removeAll(answers.keySet());
            return areAbsent(unknown, anyId -> true);
        });
        return answers;
    }

    /** Repeats a lookup until the brokers agree on which topics exist, and fails if that takes longer than one call may. */
    void awaitAgreement(Collection<String> disputed, BooleanSupplier lookup) {
        if (!endOfCall().await(BETWEEN_LOOKUPS, lookup)) {
            throw new Unknown(Cause.SILENT, "one broker does not know the topic, and the others do not confirm that")
                    .failure("tell whether " + Formats.some(disputed) + " still exists");
        }
    }

    /**
     * Asks every running broker for these topics, and returns whether none has one with a wanted id. At least half of
     * the brokers must answer, so that a single one that hangs does not stop every command.
     */
    boolean areAbsent(Collection<String> topics, Predicate<Uuid> wanted) {
        if (topics.isEmpty()) {
            return true;
        }
        Collection<Node> brokers = runningBrokers();
        var request = new MetadataRequest.Builder(List.copyOf(topics), false);
        var responses = direct.send(Maps.toMap(brokers, broker -> request), atMost(SECOND_OPINION)).values().stream()
                .flatMap(answer -> answer.known().stream())
                .toList();
        return 2 * responses.size() >= brokers.size()
                && responses.stream()
                        .flatMap(response -> ((MetadataResponse) response).topicMetadata().stream())
                        .allMatch(topic ->
                                topic.error() == Errors.UNKNOWN_TOPIC_OR_PARTITION || !wanted.test(topic.topicId()));
    }

    Collection<Node> runningBrokers() {
        return get("list the brokers", admin.describeCluster().nodes());
    }

    /**
     * Waits until the leaders of all these partitions answer. Call this before a request of the admin client to them,
     * because that client looks for a missing leader without any pause, and so sends thousands of requests per second.
     *
     * @return the milliseconds that are left for the request, which shares the time limit of one call with this wait
     * @throws CommandException with a {@linkplain CommandException#isRetriable retriable} cause if the time runs out
     */
    public int awaitLeaders(Collection<TopicPartition> partitions) {
        Deadline limit = endOfCall();
        new KafkaLeaders(this).offsets(Set.copyOf(partitions), OffsetKind.START);
        return (int) TimeUnit.NANOSECONDS.toMillis(Math.max(LEAST_NANOS, limit.nanosLeft()));
    }

    /** A topic's partitions, in order. */
    public static List<TopicPartition> partitions(TopicDescription topic) {
        return List.copyOf(Assignment.of(topic).keySet());
    }

    /** The partitions of these topics that have a leader. */
    public static Set<TopicPartition> led(Collection<TopicDescription> topics) {
        return topics.stream()
                .flatMap(topic -> Maps.filterValues(Assignment.of(topic), Assignment::hasLeader).keySet().stream())
                .collect(Collectors.toSet());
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
        direct.close();
        admin.close(CLOSE_TIMEOUT);
    }
}
