package dev.shelfmark.compat.containers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.introspect.Annotated;
import com.fasterxml.jackson.databind.introspect.JacksonAnnotationIntrospector;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import dev.shelfmark.compat.broker.Checkout;
import dev.shelfmark.servers.ChildProcess;
import io.strimzi.api.kafka.model.kafka.KafkaClusterSpec;
import io.strimzi.api.kafka.model.kafka.KafkaSpec;
import io.strimzi.api.kafka.model.nodepool.KafkaNodePoolSpec;
import io.strimzi.api.kafka.model.user.KafkaUserSpec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigDef;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A real API server accepts the manifests in a namespace with the Pod Security level "restricted", and Strimzi's model has
 * every field that they use. There is no node, so no pod starts: {@link JobsTest} runs the containers.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ManifestsTest {

    /** Strimzi's classes collect unknown fields in a map. This mapper refuses them instead. */
    private static final ObjectMapper STRICT = new ObjectMapper()
            .setAnnotationIntrospector(new JacksonAnnotationIntrospector() {
                @Override
                public Boolean hasAnySetter(Annotated member) {
                    return false;
                }
            });

    private Release release;
    private ControlPlane kubernetes;

    @BeforeAll
    void startTheApiServer(@TempDir Path directory) throws IOException {
        release = Release.unpack(directory);
        kubernetes = new ControlPlane(directory, release.manifests());
    }

    @BeforeEach
    void createTheSecretsAndTheServiceAccount() throws IOException {
        kubernetes.run("touch owner.password broker.password ca.crt; kubectl apply -k .");
    }

    @AfterAll
    void stopTheServers() {
        kubernetes.close();
    }

    /** Runs the guide's commands that need neither a node nor Strimzi's operator. */
    @Test
    void theCommandsOfTheGuideWork() throws IOException {
        kubernetes.createKafka(Map.of());
        List<String> commands = Files.readString(Checkout.root().resolve("docs/guides/deploy.md"))
                .lines()
                .filter(line -> line.matches("kubectl (apply|create|patch|delete|rollout) .*"))
                .filter(line -> !line.matches(".*(my-cluster\\S*\\.yaml|run-job).*"))
                .toList();

        assertThat(kubernetes.run(String.join("\n", commands)))
                .contains(
                        "kafkanodepool.kafka.strimzi.io/controller patched",
                        "kafka.kafka.strimzi.io/my-cluster patched",
                        "deployment.apps/shelfmark-check created",
                        "podmonitor.monitoring.coreos.com/shelfmark-check created",
                        "pod/shelfmark created",
                        "configmap/kafka-metrics created");
    }

    @ParameterizedTest
    @ValueSource(strings = {"init", "import", "cutover", "rollback"})
    void aJobCanBeCreatedButNotApplied(String job) throws IOException {
        kubernetes.run("kubectl create --dry-run=server -f " + job + ".yaml");

        assertFails("kubectl apply -f " + job + ".yaml", 1, "cannot use generate name with apply");
    }

    /** Strimzi leaves the condition Ready in place while it rolls the brokers. */
    @Test
    void theWaitOfTheGuideDoesNotEndBeforeTheRoll() throws IOException {
        String await = "kubectl wait kafka/my-cluster --for=condition=Ready --timeout=0";
        kubernetes.createKafka(Map.of());
        kubernetes.reportReady(kubernetes.get("kafka my-cluster"), "id");
        kubernetes.run(await + "; kubectl patch kafka my-cluster --type merge --patch-file kafka.yaml");

        assertFails(await, 1, "condition not met");

        kubernetes.reportReady(kubernetes.get("kafka my-cluster"), "id");
        kubernetes.run(await);
    }

    @ParameterizedTest
    @ValueSource(strings = {"shelfmark-plugins:", "secretName: shelfmark-broker"})
    void theImportDoesNotStartUnlessItMountsWhatTheBrokersWill(String original) throws IOException {
        Path patch = release.manifests().resolve("kafka.yaml");
        String correct = Files.readString(patch);
        Files.writeString(patch, correct.replace(original, original + "-typo"));
        try {
            assertFails("./run-job import", 2, "-typo");
        } finally {
            Files.writeString(patch, correct);
        }
        assertThat(kubernetes.get("jobs").get("items")).isEmpty();
    }

    private void assertFails(String command, int exitCode, String message) throws IOException {
        ChildProcess process = kubernetes.start(command);
        assertThat(process.awaitExit(Duration.ofMinutes(1)))
                .as(process.output())
                .isEqualTo(exitCode);
        assertThat(process.output()).contains(message);
    }

    @Test
    void controllersCanReadTheirSettingsWithoutTheSecret() throws IOException {
        Map<String, String> settings = new HashMap<>();
        release.manifest("kafka.yaml")
                .at("/spec/kafka/config")
                .forEachEntry((key, value) -> settings.put(key, value.asText()));

        assertThat(new AbstractConfig(new ConfigDef(), settings).originalsStrings())
                .isEqualTo(settings);
    }

    @Test
    void thePrometheusRuleHasTheShippedAlerts() throws IOException {
        JsonNode alerts = new YAMLMapper()
                .readTree(Checkout.root()
                        .resolve("observability/prometheus-alerts.yml")
                        .toFile());
        String created =
                kubernetes.run("kubectl create -f monitoring.yaml --dry-run=client -o jsonpath='{.spec.groups}'");

        assertThat(new ObjectMapper().readTree(created)).isEqualTo(alerts.get("groups"));
    }

    @Test
    void aPodCanMountTheVolumesOfTheKafkaResource() throws IOException {
        JsonNode template = release.manifest("kafka.yaml").at("/spec/kafka/template");
        ObjectNode pod = (ObjectNode) release.manifest("shell.yaml");
        pod.withObject("/metadata").put("name", "broker");
        pod.withObject("/spec").set("volumes", template.at("/pod/volumes"));
        pod.withObject("/spec/containers/0").set("volumeMounts", template.at("/kafkaContainer/volumeMounts"));
        Files.writeString(release.manifests().resolve("broker.json"), pod.toString());

        assertThat(kubernetes.run("kubectl create -f broker.json -o jsonpath='{.spec.volumes[0].image.reference}'"))
                .containsPattern("/shelfmark-plugins:\\d");
    }

    @Test
    void strimzisModelHasEveryField() throws IOException {
        JsonNode kafka = release.manifest("kafka.yaml").get("spec");
        assertThat(STRICT.treeToValue(kafka, KafkaSpec.class).getKafka().getConfig())
                .isNotEmpty()
                .allSatisfy((key, value) -> assertThat(Stream.of(KafkaClusterSpec.FORBIDDEN_PREFIXES.split(", *", -1)))
                        .as("the prefixes of the settings that Strimzi ignores")
                        .noneMatch(key::startsWith));
        assertThat(STRICT.treeToValue(release.manifest("user.yaml").get("spec"), KafkaUserSpec.class)
                        .getAuthorization())
                .isNotNull();
        assertThat(STRICT.treeToValue(release.manifest("controllers.yaml").get("spec"), KafkaNodePoolSpec.class)
                        .getTemplate()
                        .getKafkaContainer())
                .as("what makes Strimzi ignore the container template of the Kafka resource")
                .isNotNull();

        kafka.withObject("/kafka/template/pod").put("volume", "misspelt");
        assertThatThrownBy(() -> STRICT.treeToValue(kafka, KafkaSpec.class)).hasMessageContaining("\"volume\"");
    }
}
