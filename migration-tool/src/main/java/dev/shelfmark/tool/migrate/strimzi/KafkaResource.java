package dev.shelfmark.tool.migrate.strimzi;

import com.fasterxml.jackson.databind.JsonNode;
import dev.shelfmark.config.RlmmConfig;
import dev.shelfmark.tool.migrate.shared.BrokerInstructions;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.MetadataTopic;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Strimzi's {@code Kafka} resource for a cluster, together with the cluster's node pools.
 *
 * <p>Heartbeats show how the brokers are running now, whereas the resource shows how they will run next. The two can
 * differ for minutes, because Strimzi finishes one roll before it reads the next change. For example, if somebody
 * reverts the resource while the first broker is restarting, every broker still gets the plugin, and then loses it
 * again.
 */
public record KafkaResource(JsonNode json, List<JsonNode> pools) {

    /** The directory in which Kubernetes mounts a pod's token, its namespace and the CA certificate. */
    public static final String SERVICE_ACCOUNT = "/var/run/secrets/kubernetes.io/serviceaccount";

    /**
     * Reads the resource from Kubernetes. We look it up by the cluster's id rather than by name, so that it always
     * describes the brokers that the command is connected to.
     */
    public static KafkaResource read(Path serviceAccount, Map<String, String> environment, String clusterId) {
        return read(serviceAccount, environment, clusterId, "kafka.strimzi.io/v1");
    }

    /** Reads the resource in a given version of Strimzi's API. */
    public static KafkaResource read(
            Path serviceAccount, Map<String, String> environment, String clusterId, String apiVersion) {
        KubernetesApi kubernetes = new KubernetesApi(serviceAccount, environment, apiVersion);
        JsonNode kafka = kubernetes.list("kafkas").stream()
                .filter(each -> each.at("/status/clusterId").asText().equals(clusterId))
                .findFirst()
                .orElseThrow(() -> CommandException.refused("no Kafka resource in the namespace "
                        + kubernetes.namespace() + " has the cluster id " + clusterId + " in its status. Check the"
                        + " namespace and the brokers' address, and that Strimzi's reconciliation is not paused"));
        List<JsonNode> pools = kubernetes.list("kafkanodepools").stream()
                .filter(pool -> isPoolOf(pool, kafka))
                .toList();
        return new KafkaResource(kafka, pools);
    }

    /** Whether a node pool belongs to a {@code Kafka} resource of the same namespace. */
    public static boolean isPoolOf(JsonNode pool, JsonNode kafka) {
        return pool.at("/metadata/labels/strimzi.io~1cluster").equals(kafka.at("/metadata/name"));
    }

    /**
     * Returns the part of the template that applies to a pool, such as {@code pod}. If the pool defines that part
     * itself, Strimzi ignores the resource's version instead of merging the two.
     */
    public JsonNode template(JsonNode pool, String part) {
        JsonNode own = pool.at("/spec/template/" + part);
        return own.isObject() ? own : json.at("/spec/kafka/template/" + part);
    }

    /**
     * Returns the brokers' settings from {@code spec.kafka.config}. Strimzi adds many more, of which we include only
     * the setting that enables tiered storage.
     */
    public Map<String, String> settings() {
        Map<String, String> settings = new TreeMap<>();
        json.at("/spec/kafka/config").forEachEntry((key, value) -> settings.put(key, value.asText()));
        settings.put(
                BrokerInstructions.TIERING,
                Boolean.toString(json.at("/spec/kafka").hasNonNull("tieredStorage")));
        return settings;
    }

    /** Returns how many partitions Kafka's own manager expects in the metadata topic. */
    public int metadataPartitions() {
        String key = RlmmConfig.BROKER_PREFIX + MetadataTopic.PARTITIONS_SETTING;
        String partitions = settings().getOrDefault(key, Integer.toString(MetadataTopic.DEFAULT_PARTITIONS));
        if (!partitions.matches("[1-9]\\d{0,8}")) {
            throw CommandException.usage(key + " is not a positive number in " + this);
        }
        return Integer.parseInt(partitions);
    }

    /** Whether the resource configures the brokers with the plugin. */
    public boolean hasPlugin() {
        return BrokerInstructions.isPlugin(settings().getOrDefault(BrokerInstructions.CLASS_NAME, ""));
    }

    /** Whether Strimzi has finished applying the latest change to the resource. */
    public boolean isRolledOut() {
        return json.at("/status/observedGeneration").equals(json.at("/metadata/generation"));
    }

    /**
     * Whether the {@code Ready} condition is true. It stays true during a roll, because Strimzi only updates it
     * afterwards.
     */
    public boolean isReady() {
        return json.at("/status/conditions")
                .valueStream()
                .anyMatch(condition -> condition.path("type").asText().equals("Ready")
                        && condition.path("status").asText().equals("True"));
    }

    /** Returns the name by which {@code kubectl} knows the resource. */
    public String name() {
        return json.at("/metadata/name").asText();
    }

    /** Returns only the name, because the settings may contain secrets. */
    @Override
    public String toString() {
        return "the Kafka resource " + name();
    }
}
