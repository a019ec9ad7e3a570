package dev.shelfmark.plugin.bridge;

import dev.shelfmark.errors.Causes;
import dev.shelfmark.store.cluster.TopicManagerStatus;
import java.time.Duration;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.admin.DescribeTopicsOptions;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;

/**
 * Tests whether Kafka's own manager could use the metadata topic. The probe describes the topic using the settings of
 * the manager's admin client, consumer and producer, which it gets from Kafka's own configuration class.
 */
public final class KafkaTopicProbe implements TopicProbe {

    private static final String TOPIC = "__remote_log_metadata";
    private static final Duration LIMIT = Duration.ofSeconds(8);

    /** The settings of one of the manager's clients, and the operations that this client performs on the topic. */
    private record Client(Map<String, Object> settings, Set<AclOperation> operations) {}

    @Override
    public Result probe(Map<String, Object> settings, ClassLoader loader) {
        try {
            Object config = Class.forName(TopicManager.CLASS + "Config", true, loader)
                    .getConstructor(Map.class)
                    .newInstance(settings);
            int partitions = (Integer) call(config, "metadataTopicPartitionsCount");
            for (Client client : distinctClients(config)) {
                Result result = evaluate(describe(client), partitions, client.operations());
                if (result.status().isFailure()) {
                    return result;
                }
            }
            return Result.STARTABLE;
        } catch (ExecutionException e) {
            Throwable cause = Objects.requireNonNullElse(e.getCause(), e);
            return new Result(statusOf(cause), cause.toString());
        } catch (TimeoutException e) {
            return new Result(TopicManagerStatus.NO_CONNECTION, "no answer within " + LIMIT.toSeconds() + " s");
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return new Result(TopicManagerStatus.NO_CONNECTION, "the thread is interrupted");
        } catch (ReflectiveOperationException | RuntimeException e) {
            // We report only the exception's type, because its message may quote sasl.jaas.config.
            return new Result(
                    TopicManagerStatus.START_FAILED,
                    "its clients cannot be created ("
                            + Causes.root(e).getClass().getName() + ")");
        }
    }

    /** Returns the manager's clients, merging those with the same connection settings. Usually only one is left. */
    private static List<Client> distinctClients(Object config) throws ReflectiveOperationException {
        List<Client> all = List.of(
                new Client(adminSettings(config), EnumSet.of(AclOperation.DESCRIBE)),
                new Client(settings(config, "consumerProperties"), EnumSet.of(AclOperation.READ)),
                new Client(settings(config, "producerProperties"), EnumSet.of(AclOperation.WRITE)));
        Map<Map<String, Object>, Client> byConnection = new LinkedHashMap<>();
        for (Client client : all) {
            Map<String, Object> connection = new HashMap<>(client.settings());
            connection.keySet().retainAll(AdminClientConfig.configNames());
            byConnection
                    .computeIfAbsent(connection, unused -> client)
                    .operations()
                    .addAll(client.operations());
        }
        return List.copyOf(byConnection.values());
    }

    private static Map<String, Object> adminSettings(Object config) throws ReflectiveOperationException {
        try {
            return settings(config, "adminProperties");
        } catch (NoSuchMethodException olderKafka) {
            return settings(config, "commonProperties");
        }
    }

    private static Map<String, Object> settings(Object config, String method) throws ReflectiveOperationException {
        Map<String, Object> settings = new HashMap<>();
        ((Map<?, ?>) call(config, method)).forEach((key, value) -> settings.put(String.valueOf(key), value));
        // Without a client id, Kafka generates a unique one, so our metrics cannot clash with those of the manager's
        // clients.
        settings.remove(AdminClientConfig.CLIENT_ID_CONFIG);
        // A limit that was meant for the producer would make our admin client give up at the first retriable error.
        settings.remove(AdminClientConfig.RETRIES_CONFIG);
        return settings;
    }

    private static Object call(Object config, String method) throws ReflectiveOperationException {
        return config.getClass().getMethod(method).invoke(config);
    }

    private static TopicDescription describe(Client client)
            throws ExecutionException, InterruptedException, TimeoutException {
        Admin admin = Admin.create(client.settings());
        try {
            DescribeTopicsOptions options = new DescribeTopicsOptions().includeAuthorizedOperations(true);
            return Objects.requireNonNull(admin.describeTopics(List.of(TOPIC), options)
                            .topicNameValues()
                            .get(TOPIC))
                    .get(LIMIT.toMillis(), TimeUnit.MILLISECONDS);
        } finally {
            // Without a timeout, close() would wait for the call that we have just given up on.
            admin.close(Duration.ofMillis(100));
        }
    }

    private static Result evaluate(TopicDescription topic, int configuredPartitions, Set<AclOperation> needed) {
        if (topic.partitions().size() != configuredPartitions) {
            return new Result(
                    TopicManagerStatus.WRONG_PARTITION_COUNT,
                    TOPIC + " has " + topic.partitions().size()
                            + (topic.partitions().size() == 1 ? " partition" : " partitions")
                            + ", but remote.log.metadata.topic.num.partitions is " + configuredPartitions);
        }
        Set<AclOperation> allowed = topic.authorizedOperations();
        if (allowed != null && !allowed.containsAll(needed)) {
            return new Result(
                    TopicManagerStatus.NOT_AUTHORIZED,
                    "its login needs " + needed + " on " + TOPIC + ", and has " + allowed
                            + ". Read docs/guides/acls.md before you grant an ACL");
        }
        return Result.STARTABLE;
    }

    private static TopicManagerStatus statusOf(Throwable failure) {
        if (failure instanceof AuthenticationException) {
            return TopicManagerStatus.LOGIN_FAILED;
        } else if (failure instanceof AuthorizationException) {
            return TopicManagerStatus.NOT_AUTHORIZED;
        } else if (failure instanceof UnknownTopicOrPartitionException) {
            return TopicManagerStatus.NO_TOPIC;
        }
        return TopicManagerStatus.NO_CONNECTION;
    }
}
