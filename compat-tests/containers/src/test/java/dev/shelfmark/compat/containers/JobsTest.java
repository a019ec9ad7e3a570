package dev.shelfmark.compat.containers;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import dev.shelfmark.compat.broker.Broker;
import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.ShelfmarkCommand.Result;
import dev.shelfmark.compat.broker.ShelfmarkCommand.Run;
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
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.common.security.scram.ScramLoginModule;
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
 * Follows docs/guides/kubernetes.md, mistakes included, with real brokers, a real database and a real {@link ControlPlane}. The
 * test takes the place of Strimzi's operator, by restarting the brokers with the settings of the {@code Kafka} resource.
 * The brokers run outside containers, and load the plugin from a copy of its image's files.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(900)
class JobsTest {

    private static final String APPLY = "kubectl apply -f my-cluster.yaml";
    private static final String REVERT = "kubectl apply -f without-shelfmark.yaml";
    private static final String IMPORT = "import my-cluster.yaml";
    private static final String WITHOUT_PLUGIN = "does not set remote.log.metadata.manager.class.name to the plugin";
    private static final Duration PATIENCE = Duration.ofMinutes(3);

    private Path directory;
    private Release release;
    private LocalPostgres postgres;
    private ControlPlane kubernetes;
    private Kubelet kubelet;
    private Node node;
    private String image;

    @BeforeAll
    void buildTheImages(@TempDir Path temporary) throws IOException, GeneralSecurityException {
        directory = temporary;
        release = Release.unpack(directory);
        image = release.manifest("shell.yaml").at("/spec/containers/0/image").asText();
        String plugins =
                release.manifest("add-to-kafka.yaml").findValue("reference").asText();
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
        node = new Node(kubernetes, directory);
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
        node.close();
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
        kubernetes.run(APPLY);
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
                kubernetes.run("sed 's|/mnt/s3|/mnt/3s|; s|/shelfmark-plugins:|&typo|' my-cluster.yaml > typos.yaml");
                assertThat(runJob("import typos.yaml", 1))
                        .contains("volumeMounts[s3].mountPath from /mnt/s3 to /mnt/3s", "shelfmark-plugins:typo");
                assertThat(runJob(IMPORT, 0)).contains("verified: ");

                // Strimzi finishes its roll before it reads the revert, so that every broker has the plugin for a
                // while.
                kubernetes.run(APPLY);
                JsonNode edited = kubernetes.get("kafka my-cluster");
                kubernetes.run(REVERT);
                roll(topic, edited);
                assertThat(runJob("cutover", 1)).contains(WITHOUT_PLUGIN);
                roll(topic, kubernetes.get("kafka my-cluster"));
                tierMore(topic);

                kubernetes.run(APPLY);
                roll(topic, kubernetes.get("kafka my-cluster"));
                assertThat(runJob("cutover", 0)).contains("the migration is complete");
                tierMore(topic);
                assertThat(metricsOfTheMonitor())
                        .filteredOn(line -> line.matches("shelfmark_(findings|monitor_success)\\{.*"))
                        .containsExactlyInAnyOrder(
                                "shelfmark_monitor_success{scope=\"round\"} 1.0",
                                "shelfmark_monitor_success{scope=\"full\"} 1.0");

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
                assertThat(runJob(IMPORT, 1)).contains("password authentication failed", "shelfmark_broker");

                // The operator overlooks the failure.
                kubernetes.run(APPLY);
                roll(topic, kubernetes.get("kafka my-cluster"));
                assertThat(runJob("cutover", 1)).contains("broker 1 is running the plugin but has not reached");

                edit("broker.password", "typo", "secret");
                applySecrets();
                runJob(IMPORT, 0);
                ledger.verify();
                runJob("cutover", 0);
                ledger.write(150);
                topic.awaitTiered(0);

                removeThePluginAndPutItBack(topic, ledger);
            }
        }
    }

    @Test
    void aRollBeforeTheImportOnlyPausesTieredStorage() throws IOException {
        kubernetes.createKafka(TestCluster.KAFKAS_CATALOGUE);
        try (TestCluster cluster =
                TestCluster.builder().brokerConfig(TestCluster.KAFKAS_CATALOGUE).start()) {
            connectTo(cluster);
            TieredTopic topic = cluster.create(TopicSpec.named("orders", 1));
            try (Ledger ledger = new Ledger(topic, 0)) {
                ledger.write(150);
                topic.awaitTiered(0);

                kubernetes.run(APPLY);
                roll(topic, kubernetes.get("kafka my-cluster"));
                ledger.write(150);
                assertThat(runJob("init", 1)).contains("is not new");

                runJob(IMPORT, 0);
                topic.awaitTiered(0);
                ledger.verify();

                // Until the cutover, the monitor cannot examine the rows, and Prometheus must hear of that.
                assertThat(metricsOfTheMonitor())
                        .anyMatch(line -> line.matches("shelfmark_findings\\{.*kind=\"NOT_EXAMINED\".*"));
            }
        }
    }

    /** One listener demands both a certificate and a password, so that it needs every line of the configuration. */
    @Test
    void thePodsLogInWithStrimzisSecrets() throws Exception {
        kubernetes.run("""
                for name in broker user; do
                  openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=$name -addext subjectAltName=IP:127.0.0.1 \
                    -keyout $name.key -out $name.crt
                done
                cat broker.key broker.crt > broker.pem
                kubectl create secret generic my-cluster-cluster-ca-cert --from-file=ca.crt=broker.crt
                kubectl create secret generic shelfmark --from-file=user.key --from-file=user.crt \
                  --from-literal=sasl.jaas.config='%s required username="shelfmark" password="secret";'
                sed -i 's/^#kafka/kafka/' shelfmark.properties
                """.formatted(ScramLoginModule.class.getName()));
        kubernetes.createKafka(TestCluster.KAFKAS_CATALOGUE);
        String listener = "listener.name.login.";
        try (TestCluster cluster = TestCluster.builder()
                .users(Map.of("unused", "unused"))
                .brokerConfig(TestCluster.KAFKAS_CATALOGUE)
                .brokerConfig("ssl.keystore.type", "PEM")
                .brokerConfig("ssl.keystore.location", release.manifests() + "/broker.pem")
                .brokerConfig("ssl.truststore.type", "PEM")
                .brokerConfig("ssl.truststore.location", release.manifests() + "/user.crt")
                .brokerConfig(listener + "ssl.client.auth", "required")
                .brokerConfig(listener + "sasl.enabled.mechanisms", "SCRAM-SHA-512")
                .brokerConfig(
                        listener + "scram-sha-512.sasl.jaas.config", ScramLoginModule.class.getName() + " required;")
                .start()) {
            ScramCredentialInfo scram = new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_512, 4096);
            cluster.admin()
                    .alterUserScramCredentials(List.of(new UserScramCredentialUpsertion("shelfmark", scram, "secret")))
                    .all()
                    .get();
            edit("shelfmark.properties", "my-cluster-kafka-bootstrap:9092", cluster.securedBootstrapServers());
            connectTo(cluster);
            TieredTopic topic = cluster.create(TopicSpec.named("orders", 1));
            try (Ledger ledger = new Ledger(topic, 0)) {
                ledger.write(150);
                topic.awaitTiered(0);
            }

            assertThat(runJob(IMPORT, 0)).contains("verified: ");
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

        kubernetes.run(APPLY);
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
        JsonNode pod = kubernetes.awaitPendingPod(script);
        Run container = kubelet.start(pod.get("spec")).get(0);
        node.reportStart(pod, container.process());
        Result result = container.await();
        System.out.println("---- " + name + "\n" + result.output());
        node.reportExit(pod, result.exit());
        result.exits(exitCode);
        assertThat(script.awaitExit(PATIENCE)).as(script.output()).isEqualTo(exitCode);
        assertThat(script.output()).containsOnlyOnce(result.output());
        return result.output().replaceAll("\\s+", " ");
    }

    /** Starts the pod of {@code check.yaml}, and returns what Prometheus would scrape after a round and a full check. */
    private List<String> metricsOfTheMonitor() throws IOException {
        JsonNode pod = release.manifest("check.yaml").at("/spec/template/spec");
        kubelet.start(pod);
        URI monitor = URI.create("http://127.0.0.1:" + pod.findValue("containerPort") + "/metrics");
        String metrics = Awaitility.await("the metrics of both checks")
                .atMost(PATIENCE)
                .pollInterval(Duration.ofSeconds(1))
                .ignoreExceptions()
                .until(
                        () -> {
                            try (InputStream body = monitor.toURL().openStream()) {
                                return new String(body.readAllBytes(), StandardCharsets.UTF_8);
                            }
                        },
                        text -> text.contains("success{scope=\"round\"}") && text.contains("success{scope=\"full\"}"));
        return metrics.lines().toList();
    }
}
