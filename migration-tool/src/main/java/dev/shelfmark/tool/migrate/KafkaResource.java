package dev.shelfmark.tool.migrate;

import com.fasterxml.jackson.databind.JsonNode;
import dev.shelfmark.config.RlmmConfig;
import dev.shelfmark.tool.migrate.Obstacle.Kind;
import dev.shelfmark.tool.migrate.setup.BrokerInstructions;
import dev.shelfmark.tool.support.failure.CommandException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Strimzi's {@code Kafka} resource of a cluster, with its node pools.
 *
 * <p>Heartbeats tell how the brokers run now, whereas the resource tells how they will run next. The two can differ for
 * minutes, because the operator finishes one roll before it reads the next change. If somebody reverts the resource while
 * the first broker restarts, every broker still gets the plugin, and then loses it again.
 */
record KafkaResource(JsonNode json, List<JsonNode> pools) {

    /** Finds the resource by the cluster's id, so that it cannot belong to other brokers than the command's. */
    static KafkaResource read(KubernetesApi kubernetes, String clusterId) {
        JsonNode kafka = kubernetes.list("kafkas").stream()
                .filter(each -> each.at("/status/clusterId").asText().equals(clusterId))
                .findFirst()
                .orElseThrow(() -> CommandException.refused("no Kafka resource in the namespace "
                        + kubernetes.namespace() + " has the cluster id " + clusterId + " in its status. Check the"
                        + " namespace and the brokers' address, and that Strimzi's reconciliation is not paused"));
        List<JsonNode> pools = kubernetes.list("kafkanodepools").stream()
                .filter(pool -> pool.at("/metadata/labels/strimzi.io~1cluster").equals(kafka.at("/metadata/name")))
                .toList();
        return new KafkaResource(kafka, pools);
    }

    /** Returns the brokers' settings. Of those that the operator adds, only the switch for tiered storage is included. */
    Map<String, String> settings() {
        Map<String, String> settings = new TreeMap<>();
        json.at("/spec/kafka/config").forEachEntry((key, value) -> settings.put(key, value.asText()));
        settings.put(BrokerFile.TIERING, Boolean.toString(json.at("/spec/kafka").hasNonNull("tieredStorage")));
        return settings;
    }

    /** Returns how many partitions Kafka's own manager expects in the metadata topic. */
    int metadataPartitions() {
        String key = RlmmConfig.BROKER_PREFIX + BrokerFile.PARTITIONS;
        String partitions = settings().getOrDefault(key, BrokerFile.DEFAULT_PARTITIONS);
        if (!partitions.matches("[1-9]\\d{0,8}")) {
            throw CommandException.usage(key + " is not a positive number in " + this);
        }
        return Integer.parseInt(partitions);
    }

    /** Returns an obstacle unless the resource asks for the plugin, and the operator has nothing left to do. */
    Optional<Obstacle> obstacleToCutover() {
        if (!BrokerInstructions.isPlugin(settings().getOrDefault(BrokerInstructions.CLASS_NAME, ""))) {
            return Optional.of(Obstacle.error(
                    Kind.ROLL_INCOMPLETE,
                    this + " does not set " + BrokerInstructions.CLASS_NAME
                            + " to the plugin, so Strimzi runs the brokers without it, or is about to",
                    "Add the plugin to the resource (kafka.yaml), and wait until the resource is ready"));
        }
        // The condition stays Ready during a roll, because the operator writes the status only afterwards.
        if (!json.at("/status/observedGeneration").equals(json.at("/metadata/generation"))) {
            return notRolled("Strimzi has not finished applying the latest change of " + this);
        }
        boolean isReady = json.at("/status/conditions")
                .valueStream()
                .anyMatch(condition -> condition.path("type").asText().equals("Ready")
                        && condition.path("status").asText().equals("True"));
        return isReady ? Optional.empty() : notRolled(this + " is not ready");
    }

    private Optional<Obstacle> notRolled(String problem) {
        return Optional.of(Obstacle.error(
                Kind.ROLL_INCOMPLETE,
                problem,
                "Wait until the resource is ready. If that does not happen, 'kubectl describe kafka " + name()
                        + "' shows why"));
    }

    private String name() {
        return json.at("/metadata/name").asText();
    }

    /** Returns only the name, because the settings may contain secrets. */
    @Override
    public String toString() {
        return "the Kafka resource " + name();
    }
}
