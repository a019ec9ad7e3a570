package dev.shelfmark.tool.restore.finish;

import com.google.common.collect.Lists;
import dev.shelfmark.tool.restore.cluster.BrokerDefaults;
import dev.shelfmark.tool.restore.cluster.RetentionChange;
import dev.shelfmark.tool.restore.files.Plan;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.KafkaClients;
import dev.shelfmark.tool.support.kafka.TopicInfo;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigsOptions;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidConfigurationException;

/** Gives the restored topics their saved retention again. */
final class SuspendedRetention {

    private final NewCluster cluster;
    private final Plan plan;

    SuspendedRetention(NewCluster cluster, Plan plan) {
        this.cluster = cluster;
        this.plan = plan;
    }

    /** Decides for each topic with restored segments which of its saved limits can be set again. */
    List<RetentionChange> changes() {
        Set<String> tiered = plan.tiered().stream().map(Plan.Partition::topic).collect(Collectors.toSet());
        Function<String, TopicInfo> current = cluster.kafka().settings(tiered);
        BrokerDefaults defaults = brokerDefaults();
        return plan.topics().stream()
                .filter(topic -> tiered.contains(topic.name()))
                .map(topic ->
                        RetentionChange.of(topic, current.apply(topic.name()).config(), defaults))
                .toList();
    }

    private BrokerDefaults brokerDefaults() {
        List<ConfigResource> brokers = cluster.runningBrokers().stream()
                .map(id -> new ConfigResource(ConfigResource.Type.BROKER, Integer.toString(id)))
                .toList();
        var configs = cluster.call(
                "describe the brokers' settings",
                () -> cluster.admin().describeConfigs(brokers).all());
        return new BrokerDefaults(configs.values().stream()
                .map(config -> config.entries().stream()
                        .filter(entry -> entry.value() != null)
                        .collect(Collectors.toMap(ConfigEntry::name, ConfigEntry::value)))
                .toList());
    }

    /**
     * Has Kafka validate the saved limits of all topics, and returns the step that applies them, after which brokers delete
     * whatever has expired. Nothing is changed, and no group is moved, if Kafka rejects the limits of any topic.
     */
    Runnable validate(List<RetentionChange> planned) {
        List<Map<ConfigResource, Collection<AlterConfigOp>>> requests =
                Lists.partition(planned, KafkaClients.PER_REQUEST).stream()
                        .map(this::acceptedOperations)
                        .toList();
        return () -> apply(planned, requests);
    }

    private void apply(List<RetentionChange> planned, List<Map<ConfigResource, Collection<AlterConfigOp>>> requests) {
        // Check again, because Kafka cannot change a setting conditionally, and the forecast may have taken a while.
        if (!Set.copyOf(changes()).containsAll(planned)) {
            throw CommandException.refused(
                    "someone has just changed a topic's retention, so retention was not resumed for any"
                            + " topic; run this again");
        }
        for (Map<ConfigResource, Collection<AlterConfigOp>> request : requests) {
            cluster.call(
                    "set the topics' retention",
                    () -> cluster.admin().incrementalAlterConfigs(request).all());
        }
    }

    /**
     * Returns the operations for these changes, after Kafka has validated them. Whether Kafka rejects a local limit
     * that exceeds the total limit depends on where the local limit is set, so we lower the local limit only if the
     * first attempt is rejected.
     */
    private Map<ConfigResource, Collection<AlterConfigOp>> acceptedOperations(List<RetentionChange> changes) {
        Map<ConfigResource, Collection<AlterConfigOp>> operations = new HashMap<>();
        changes.forEach(change -> operations.put(change.resource(), change.operations()));
        var firstAnswers = validate(operations);
        for (RetentionChange change : changes) {
            var accepted =
                    Objects.requireNonNull(firstAnswers.get(change.resource())).thenApply(unused -> true);
            if (cluster.kafka()
                    .getUnless(InvalidConfigurationException.class, acceptRetentionOf(change.resource()), accepted)
                    .isEmpty()) {
                operations.put(change.resource(), change.operationsWithLocalLimits());
            }
        }
        validate(operations).forEach((topic, answer) -> cluster.kafka().get(acceptRetentionOf(topic), answer));
        return operations;
    }

    private Map<ConfigResource, KafkaFuture<Void>> validate(Map<ConfigResource, Collection<AlterConfigOp>> operations) {
        return cluster.admin()
                .incrementalAlterConfigs(operations, new AlterConfigsOptions().validateOnly(true))
                .values();
    }

    private static String acceptRetentionOf(ConfigResource topic) {
        return "accept the saved retention of " + topic.name() + " (--keep-retention skips a topic)";
    }
}
