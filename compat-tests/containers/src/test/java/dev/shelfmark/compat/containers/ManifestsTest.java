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
import dev.shelfmark.compat.broker.ShelfmarkCommand.Run;
import dev.shelfmark.servers.ChildProcess;
import io.strimzi.api.kafka.model.kafka.KafkaClusterSpec;
import io.strimzi.api.kafka.model.kafka.KafkaResources;
import io.strimzi.api.kafka.model.kafka.KafkaSpec;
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
import org.junit.jupiter.params.provider.CsvSource;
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
        List<String> commands = Files.readString(Checkout.root().resolve("docs/guides/kubernetes.md"))
                .lines()
                .filter(line -> line.matches("kubectl (apply|create|patch|delete|rollout) .*"))
                .filter(line -> !line.contains("run-job"))
                .toList();

        assertThat(kubernetes.run(String.join("\n", commands)))
                .contains(
                        "kafka.kafka.strimzi.io/my-cluster configured",
                        "deployment.apps/shelfmark-check created",
                        "podmonitor.monitoring.coreos.com/shelfmark-check created",
                        "pod/shelfmark created",
                        "configmap/kafka-metrics created");
    }

    @Test
    void neitherTheJobNorShelfmarksLinesCanBeAppliedByAccident() throws IOException {
        assertFails("kubectl apply -f job.yaml", 1, "cannot use generate name with apply");
        assertFails("kubectl apply -f add-to-kafka.yaml", 1, "kind not set");
    }

    @Test
    void applyingTheOldFileRemovesEverythingThatWasAdded() throws IOException {
        kubernetes.createKafka(Map.of("num.partitions", 3));
        JsonNode before = kubernetes.get("kafka my-cluster").get("spec");

        kubernetes.run("kubectl apply -f my-cluster.yaml; kubectl apply -f without-shelfmark.yaml");

        assertThat(kubernetes.get("kafka my-cluster").get("spec")).isEqualTo(before);
    }

    @ParameterizedTest
    @ValueSource(strings = {"shell.yaml", "job.yaml", "check.yaml"})
    void everyPodMountsStrimzisSecretsButNotTheKeyOfItsCa(String file) throws IOException {
        assertThat(release.manifest(file).findValuesAsText("secretName"))
                .filteredOn(name -> !name.startsWith("shelfmark-"))
                .containsExactly(
                        KafkaResources.clusterCaCertificateSecretName("my-cluster"),
                        release.manifest("user.yaml").at("/metadata/name").asText());
    }

    /** Strimzi leaves the condition Ready in place while it rolls the brokers. */
    @Test
    void theWaitOfTheGuideDoesNotEndBeforeTheRoll() throws IOException {
        String await = "kubectl wait kafka/my-cluster --for=condition=Ready --timeout=0";
        kubernetes.createKafka(Map.of());
        kubernetes.reportReady(kubernetes.get("kafka my-cluster"), "id");
        kubernetes.run(await + "; kubectl apply -f my-cluster.yaml");

        assertFails(await, 1, "condition not met");

        kubernetes.reportReady(kubernetes.get("kafka my-cluster"), "id");
        kubernetes.run(await);
    }

    @ParameterizedTest
    @CsvSource({
        "import, FILE...",
        "import --absent 1, FILE...",
        "import missing.yaml, missing.yaml",
        "cutover now, run-job cutover",
        "cutover \"--absent=1]|&\", --absent=1]|&"
    })
    void aWrongCallStartsNoJob(String arguments, String message) throws IOException {
        JsonNode jobs = kubernetes.get("jobs").get("items");

        assertFails("./run-job " + arguments, 2, message);

        assertThat(kubernetes.get("jobs").get("items")).hasSameSizeAs(jobs);
    }

    @ParameterizedTest
    @CsvSource({
        "import add-to-kafka.yaml user.yaml, --skip-record 3:17 --accept-missing-offsets 515 --accept-skipping=*",
        "cutover, '--absent 1,2'",
        "rollback, --absent=3"
    })
    void runJobPassesFurtherOptionsOn(String step, String options) throws IOException {
        Run script = new Run(kubernetes.start("./run-job " + step + " " + options));
        JsonNode pod = kubernetes.awaitPendingPod(script.process());
        kubernetes.run("kubectl delete jobs --all; kubectl delete pods -l job-name");
        script.await();

        assertThat(pod.at("/spec/containers/0/args"))
                .extracting(JsonNode::textValue)
                .contains("--strimzi")
                .endsWith(options.split(" ", -1));
    }

    /** On EKS, the service account decides which IAM role a pod gets, and that of the Jobs has the owner's. */
    @Test
    void theMonitorHasAServiceAccountOfItsOwn() throws IOException {
        String account =
                release.manifest("check.yaml").findValue("serviceAccountName").asText();

        assertThat(account)
                .isNotEqualTo(release.manifest("job.yaml")
                        .findValue("serviceAccountName")
                        .asText());
        assertThat(kubernetes.run("kubectl apply -f check.yaml --dry-run=server"))
                .contains("serviceaccount/" + account + " ");
    }

    @Test
    void runJobFailsIfItsJobIsDeleted() throws IOException {
        Run script = new Run(kubernetes.start("./run-job rollback")).awaitOutput("--- pod/");

        kubernetes.run("kubectl delete jobs --all; kubectl delete pods -l job-name");

        assertThat(script.await().exits(1).output()).contains("was deleted");
    }

    @Test
    void runJobSaysWhyAPodWaitsAndFollowsTheLogOfEachAttempt(@TempDir Path directory) throws Exception {
        try (Node node = new Node(kubernetes, directory)) {
            Run script = new Run(kubernetes.start("./run-job cutover"));
            JsonNode first = kubernetes.awaitPendingPod(script.process());
            kubernetes.run("""
                    kubectl create -f - <<END
                    apiVersion: v1
                    kind: Event
                    metadata: {name: mount}
                    involvedObject: {kind: Pod, namespace: %s, name: %s}
                    type: Warning
                    message: cannot pull the image
                    END
                    """.formatted(ControlPlane.NAMESPACE, first.at("/metadata/name")));
            script.awaitOutput("is waiting: cannot pull the image");

            ChildProcess hanging = ChildProcess.start(
                    "first", List.of("sh", "-c", "echo first attempt; exec cat"), directory.resolve("first"), false);
            node.reportStart(first, hanging);
            script.awaitOutput("first attempt");
            hanging.kill();
            node.reportExit(first, 3);

            JsonNode second = kubernetes.awaitPendingPod(script.process());
            node.reportStart(
                    second,
                    ChildProcess.start(
                            "second", List.of("echo", "second attempt"), directory.resolve("second"), false));
            node.reportExit(second, 0);
            assertThat(script.await().exits(0).output())
                    .containsOnlyOnce("cannot pull the image")
                    .containsOnlyOnce("first attempt")
                    .containsOnlyOnce("second attempt");
        }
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
        release.manifest("add-to-kafka.yaml")
                .at("/spec/kafka/config")
                .forEachEntry((key, value) -> settings.put(key, value.asText()));

        assertThat(new AbstractConfig(new ConfigDef(), settings).originalsStrings())
                .isEqualTo(settings);
    }

    @Test
    void thePrometheusRuleHasTheShippedAlerts() throws IOException {
        JsonNode alerts = new YAMLMapper()
                .readTree(Checkout.root()
                        .resolve("distribution/observability/prometheus-alerts.yml")
                        .toFile());
        String created =
                kubernetes.run("kubectl create -f monitoring.yaml --dry-run=client -o jsonpath='{.spec.groups}'");

        assertThat(new ObjectMapper().readTree(created)).isEqualTo(alerts.get("groups"));
    }

    @Test
    void aPodCanMountTheVolumesOfTheKafkaResource() throws IOException {
        JsonNode template = release.manifest("add-to-kafka.yaml").at("/spec/kafka/template");
        ObjectNode pod = (ObjectNode) release.manifest("shell.yaml");
        pod.withObject("/metadata").put("name", "broker");
        pod.withObject("/spec").set("volumes", template.at("/pod/volumes"));
        pod.withObject("/spec/containers/0").set("volumeMounts", template.at("/kafkaContainer/volumeMounts"));
        Files.writeString(release.manifests().resolve("broker.json"), pod.toString());

        assertThat(kubernetes.run("kubectl create -f broker.json -o jsonpath='{.spec.volumes[0].image.reference}'"))
                .containsPattern("/shelfmark-plugins:\\d");
    }

    @Test
    void strimzisModelHasTheAclsThatTheUserCanUncomment() throws IOException {
        String uncommented = Files.readString(release.manifests().resolve("user.yaml"))
                .replaceAll("(?m)^  #(authorization|  )", "  $1");
        assertThat(STRICT.treeToValue(new YAMLMapper().readTree(uncommented).get("spec"), KafkaUserSpec.class)
                        .getAuthorization())
                .isNotNull();
    }

    @Test
    void strimzisModelHasEveryField() throws IOException {
        JsonNode kafka = release.manifest("add-to-kafka.yaml").get("spec");
        assertThat(STRICT.treeToValue(kafka, KafkaSpec.class).getKafka().getConfig())
                .isNotEmpty()
                .allSatisfy((key, value) -> assertThat(Stream.of(KafkaClusterSpec.FORBIDDEN_PREFIXES.split(", *", -1)))
                        .as("the prefixes of the settings that Strimzi ignores")
                        .noneMatch(key::startsWith));

        kafka.withObject("/kafka/template/pod").put("volume", "misspelt");
        assertThatThrownBy(() -> STRICT.treeToValue(kafka, KafkaSpec.class)).hasMessageContaining("\"volume\"");
    }
}
