package dev.shelfmark.compat.containers;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import dev.shelfmark.compat.broker.Broker;
import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.ShelfmarkCommand.Result;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.TierOffsets;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.Traffic;
import dev.shelfmark.servers.ChildProcess;
import dev.shelfmark.servers.LocalPostgres;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows docs/guides/deploy.md, mistakes included, with real brokers, a real database and a real {@link ControlPlane}. The
 * test takes the place of Strimzi's operator, by restarting the brokers with the settings of the {@code Kafka} resource.
 * The brokers run outside containers, and load the plugin from a copy of its image's files.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(900)
class JobsTest {

    private static final String PATCH = "kubectl patch kafka my-cluster --type merge --patch-file kafka.yaml";
    private static final String REVERT = "kubectl patch kafka my-cluster --type merge --patch-file revert.yaml";
    private static final String WITHOUT_PLUGIN = "does not set remote.log.metadata.manager.class.name to the plugin";
    private static final Duration PATIENCE = Duration.ofMinutes(3);

    private Path directory;
    private Release release;
    private LocalPostgres postgres;
    private ControlPlane kubernetes;
    private Kubelet kubelet;
    private String image;

    @BeforeAll
    void buildTheImages(@TempDir Path temporary) throws IOException {
        directory = temporary;
        release = Release.unpack(directory);
        image = release.manifest("shell.yaml").at("/spec/containers/0/image").asText();
        String plugins = release.manifest("kafka.yaml").findValue("reference").asText();
        Release.shell(Release.FILES, "podman build -f command.Containerfile -t " + image + " .");
        Release.shell(Release.FILES, "podman build -f plugins.Containerfile -t " + plugins + " .");
        Release.shell(directory, """
                mkdir -p mnt/shelfmark-plugins mnt/shelfmark-broker
                container=$(podman create --network=none %s none)
                podman export "$container" | tar x -C mnt/shelfmark-plugins
                podman rm "$container"
                """.formatted(plugins));
        postgres = LocalPostgres.startTemporary();
        postgres.createRole("app", "owners-secret");
        postgres.createRole("shelfmark_broker", "brokers-secret");
        kubernetes = new ControlPlane(directory, release.manifests());
        kubelet = new Kubelet(kubernetes, directory, directory.resolve("mnt/shelfmark-plugins"));
    }

    @BeforeEach
    void prepareTheManifests() throws IOException {
        String database = "app_" + UUID.randomUUID().toString().replace("-", "");
        postgres.execute("postgres", "create database " + database + " owner app");
        kubernetes.run("""
                tar xzf %s/shelfmark-kubernetes-*.tar.gz --strip-components=1
                echo owners-secret > owner.password; echo brokers-secret > broker.password; echo unused > ca.crt
                """.formatted(Release.FILES));
        edit("kustomization.yaml", "jdbc:postgresql:.*", postgres.url(database));
    }

    @AfterEach
    void removeTheContainers() throws IOException {
        kubelet.removeContainers();
    }

    @AfterAll
    void stopTheServers() {
        kubernetes.close();
        postgres.close();
    }

    @Test
    void theImagesCarryTheirLicencesAndTheCommandWritesNothingToStart() throws IOException {
        String run = "podman run --rm --network=none --read-only --read-only-tmpfs=false ";
        assertThat(Release.shell(directory, run + "--user=" + Kubelet.ANY_USER + " " + image + " --version"))
                .contains(image.substring(image.lastIndexOf(':') + 1));
        // Kubernetes can verify runAsNonRoot only for a number.
        assertThat(Release.shell(directory, "podman image inspect --format={{.Config.User}} " + image))
                .matches("[1-9]\\d*\\s*");

        List<String> licences = List.of("LICENSE", "NOTICE", "THIRD-PARTY.txt");
        assertThat(Release.shell(directory, run + "--entrypoint=ls " + image + " /opt/shelfmark"))
                .contains(licences);
        for (String listing : List.of("ls jdbc", "ls dynamodb", "unzip -Z1 rds-iam/*.jar")) {
            assertThat(Release.shell(directory.resolve("mnt/shelfmark-plugins"), listing)
                            .lines())
                    .containsAll(licences);
        }
    }

    @Test
    void aNewClusterWithASingleLoginSurvivesTheRemovalOfThePluginAndRollsBack() throws IOException {
        edit("kustomization.yaml", "username=shelfmark_broker", "username=app");
        edit("kustomization.yaml", "=broker.password", "=owner.password");
        applySecrets();
        kubernetes.createKafka(TestCluster.KAFKAS_CATALOGUE);
        kubernetes.run(PATCH);
        JsonNode kafka = kubernetes.get("kafka my-cluster");
        try (TestCluster cluster =
                TestCluster.builder().brokerConfig(brokerSettings(kafka)).start()) {
            connectTo(cluster);
            assertThat(runJob("init", 0)).contains("every broker runs the plugin already");

            TieredTopic topic = cluster.create(TopicSpec.named("orders", 1));
            try (Ledger ledger = new Ledger(topic, 0)) {
                ledger.write(150);
                topic.awaitTiered(0);

                kubelet.start(release.manifest("shell.yaml").get("spec"));
                String exec = "podman exec " + kubelet.newestContainer();
                Release.shell(directory, "until " + exec + " true; do sleep 1; done");
                assertThat(Release.shell(directory, exec + " shelfmark state")).contains(cluster.clusterId(), "ready");

                removeThePluginAndPutItBack(topic, ledger);

                assertThat(runJob("rollback", 0)).contains("bridged");
                kubernetes.run(REVERT);
                roll(topic, kubernetes.get("kafka my-cluster"));
                ledger.verify();
            }
        }
    }

    @Test
    void aClusterIsMigratedAndRolledBackUnderLoad() throws IOException {
        Map<String, String> config = new HashMap<>(TestCluster.KAFKAS_CATALOGUE);
        config.put("rlmm.config.remote.log.metadata.topic.replication.factor", "2");
        kubernetes.createKafka(config);
        try (TestCluster cluster =
                TestCluster.builder().brokers(2).brokerConfig(config).start()) {
            connectTo(cluster);
            TieredTopic topic = cluster.create(TopicSpec.named("orders", 1, 2));
            try (Traffic traffic = new Traffic(topic, true)) {
                topic.await(0, "records in the remote tier only", TierOffsets::hasRemoteOnly);
                kubernetes.run("kubectl patch kafkanodepool controller --type merge --patch-file controllers.yaml");
                assertThat(runJob("import", 0)).contains("verified: ");

                // Strimzi finishes its roll before it reads the revert, so that every broker has the plugin for a
                // while.
                kubernetes.run(PATCH);
                JsonNode patched = kubernetes.get("kafka my-cluster");
                kubernetes.run(REVERT);
                roll(topic, patched);
                assertThat(runJob("cutover", 1)).contains(WITHOUT_PLUGIN);
                roll(topic, kubernetes.get("kafka my-cluster"));
                tierMore(topic);

                kubernetes.run(PATCH);
                roll(topic, kubernetes.get("kafka my-cluster"));
                assertThat(runJob("cutover", 0)).contains("the migration is complete");
                tierMore(topic);
                assertThat(metricsOfTheChecks())
                        .contains(
                                "shelfmark_check_findings{scope=\"quick\"} 0",
                                "shelfmark_check_findings{scope=\"full\"} 0",
                                "node_textfile_scrape_error 0");

                assertThat(runJob("rollback", 0)).contains("bridged");
                kubernetes.run(REVERT);
                roll(topic, kubernetes.get("kafka my-cluster"));
                tierMore(topic);
                System.out.println(traffic.stop().verify());
            }
        }
    }

    @Test
    void aWrongPasswordIsRefusedAndStepsOutOfOrderLoseNothing() throws IOException {
        kubernetes.createKafka(TestCluster.KAFKAS_CATALOGUE);
        try (TestCluster cluster =
                TestCluster.builder().brokerConfig(TestCluster.KAFKAS_CATALOGUE).start()) {
            edit("broker.password", "secret", "typo");
            connectTo(cluster);
            TieredTopic topic = cluster.create(TopicSpec.named("orders", 1));
            try (Ledger ledger = new Ledger(topic, 0)) {
                ledger.write(150);
                topic.awaitTiered(0);
                assertThat(runJob("import", 1)).contains("password authentication failed", "shelfmark_broker");

                // The operator overlooks the failure.
                kubernetes.run(PATCH);
                roll(topic, kubernetes.get("kafka my-cluster"));
                assertThat(runJob("cutover", 1)).contains("broker 1 is running the plugin but has not reached");

                edit("broker.password", "typo", "secret");
                applySecrets();
                runJob("import", 0);
                ledger.verify();
                runJob("cutover", 0);
                ledger.write(150);
                topic.awaitTiered(0);

                removeThePluginAndPutItBack(topic, ledger);
            }
        }
    }

    @Test
    void aPatchBeforeTheImportOnlyPausesTieredStorage() throws IOException {
        kubernetes.createKafka(TestCluster.KAFKAS_CATALOGUE);
        try (TestCluster cluster =
                TestCluster.builder().brokerConfig(TestCluster.KAFKAS_CATALOGUE).start()) {
            connectTo(cluster);
            TieredTopic topic = cluster.create(TopicSpec.named("orders", 1));
            try (Ledger ledger = new Ledger(topic, 0)) {
                ledger.write(150);
                topic.awaitTiered(0);

                kubernetes.run(PATCH);
                roll(topic, kubernetes.get("kafka my-cluster"));
                ledger.write(150);
                assertThat(runJob("init", 1)).contains("is not new");

                edit("kafka.yaml", "spec:", "# An edit that was not applied.\nspec:");
                assertThat(kubernetes.start("./run-job import").awaitExit(PATIENCE))
                        .isEqualTo(2);
                applySecrets();
                runJob("import", 0);
                topic.awaitTiered(0);
                ledger.verify();

                // Until the cutover, the checks cannot examine the rows, and Prometheus must hear of that.
                assertThat(metricsOfTheChecks())
                        .filteredOn(line -> line.matches("shelfmark_findings\\{.*kind=\"NOT_EXAMINED\".*} 1"))
                        .hasSize(2);
            }
        }
    }

    /** The operator removes the plugin without a rollback, and then takes the guide's way back. */
    private void removeThePluginAndPutItBack(TieredTopic topic, Ledger ledger) throws IOException {
        kubernetes.run(REVERT);
        roll(topic, kubernetes.get("kafka my-cluster"));
        Awaitility.await("Kafka's own manager to stop at the cutover marker")
                .atMost(PATIENCE)
                .until(() -> !topic.cluster()
                        .broker(1)
                        .logLines("unknown frame version 83")
                        .isEmpty());
        assertThat(runJob("cutover", 1)).contains(WITHOUT_PLUGIN);

        kubernetes.run(PATCH);
        roll(topic, kubernetes.get("kafka my-cluster"));
        ledger.verify();
    }

    private void edit(String file, String pattern, String replacement) throws IOException {
        Path path = release.manifests().resolve(file);
        Files.writeString(path, Files.readString(path).replaceFirst(pattern, replacement));
    }

    private void applySecrets() throws IOException {
        kubernetes.run("kubectl apply -k .");
        kubelet.writeSecret("shelfmark-broker", directory.resolve("mnt/shelfmark-broker"));
    }

    private void connectTo(TestCluster cluster) throws IOException {
        edit("shelfmark.properties", "my-cluster-kafka-bootstrap:9092", cluster.bootstrapServers());
        applySecrets();
        kubernetes.reportReady(kubernetes.get("kafka my-cluster"), cluster.clusterId());
    }

    /** Rolls out one generation of the resource, whatever has happened to the resource since. */
    private void roll(TieredTopic topic, JsonNode kafka) throws IOException {
        TestCluster cluster = topic.cluster();
        Set<Integer> all = cluster.brokers().stream().map(Broker::id).collect(Collectors.toSet());
        for (Broker broker : cluster.brokers()) {
            broker.useCatalogue(brokerSettings(kafka));
            cluster.restart(broker);
            topic.awaitInSync(0, all);
        }
        kubernetes.reportReady(kafka, cluster.clusterId());
    }

    private Map<String, String> brokerSettings(JsonNode kafka) {
        Map<String, String> settings = new HashMap<>();
        kafka.at("/spec/kafka/config")
                .forEachEntry((key, value) -> settings.put(key, value.asText().replace("/mnt/", directory + "/mnt/")));
        return settings;
    }

    private static void tierMore(TieredTopic topic) {
        long tiered = topic.offsets(0).latestTiered();
        topic.await(0, "another upload", offsets -> offsets.latestTiered() > tiered);
    }

    /** Runs a Job with the release's script, which must end as the command does, and returns the log on one line. */
    private String runJob(String name, int exitCode) throws IOException {
        ChildProcess script = kubernetes.start("./run-job " + name);
        JsonNode pod = Awaitility.await("the pod of " + name)
                .atMost(PATIENCE)
                .pollInterval(Duration.ofSeconds(1))
                .failFast(() -> assertThat(script.alive()).as(script.output()).isTrue())
                .until(
                        () -> kubernetes.get("pods --field-selector=status.phase=Pending"),
                        pods -> pods.at("/items/0").isObject())
                .at("/items/0");
        Result result = kubelet.start(pod.get("spec")).get(0).await();
        System.out.println("---- " + name + "\n" + result.output());
        kubelet.reportExit(pod, result.exit());
        result.exits(exitCode);
        assertThat(script.awaitExit(PATIENCE)).as(script.output()).isEqualTo(exitCode);
        return result.output().replaceAll("\\s+", " ");
    }

    /** Starts the pod of {@code check.yaml}, and returns what Prometheus would scrape once both checks have ended. */
    private List<String> metricsOfTheChecks() throws IOException {
        JsonNode pod = release.manifest("check.yaml").at("/spec/template/spec");
        kubelet.start(pod);
        URI exporter = URI.create("http://127.0.0.1:" + pod.findValue("containerPort") + "/metrics");
        String metrics = Awaitility.await("the metrics of both checks")
                .atMost(PATIENCE)
                .pollInterval(Duration.ofSeconds(1))
                .ignoreExceptions()
                .until(
                        () -> {
                            try (InputStream body = exporter.toURL().openStream()) {
                                return new String(body.readAllBytes(), StandardCharsets.UTF_8);
                            }
                        },
                        text -> text.contains("scope=\"quick\"") && text.contains("scope=\"full\""));
        return metrics.lines().toList();
    }
}
