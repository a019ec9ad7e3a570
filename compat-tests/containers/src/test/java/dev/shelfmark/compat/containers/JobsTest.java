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
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows docs/guides/deploy.md with real brokers and a real database. The test takes the place of the kubelet, by
 * running each manifest's container in Podman, and that of Strimzi's operator, by restarting the brokers with the settings
 * of {@code kafka.yaml}. The brokers run outside containers, and load the plugin from a copy of its image's files.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(900)
class JobsTest {

    /** A user that no image knows, of the kind that OpenShift assigns. */
    private static final String ANY_USER = "54321:0";

    private static final String TIME_TO_ROLL = "Strimzi";

    private final List<String> containers = new ArrayList<>();
    private Path directory;
    private Release release;
    private LocalPostgres postgres;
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
                mkdir -p mnt/shelfmark-plugins mnt/shelfmark-broker secret
                container=$(podman create --network=none %s none)
                podman export "$container" | tar x -C mnt/shelfmark-plugins
                podman rm "$container"
                echo secret | tee mnt/shelfmark-broker/password > secret/password
                """.formatted(plugins));
        postgres = LocalPostgres.startTemporary();
        postgres.createRole("app", "secret");
    }

    @AfterEach
    void removeTheContainers() throws IOException {
        for (String container : containers) {
            Release.shell(directory, "podman rm --force --ignore --time=0 " + container);
        }
        containers.clear();
    }

    @AfterAll
    void stopTheDatabase() {
        postgres.close();
    }

    @Test
    void theImagesCarryTheirLicencesAndTheCommandWritesNothingToStart() throws IOException {
        String run = "podman run --rm --network=none --read-only --read-only-tmpfs=false ";
        assertThat(Release.shell(directory, run + "--user=" + ANY_USER + " " + image + " --version"))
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
    void aNewClusterTiersOnceInitHasRun() throws IOException {
        String url = newDatabase();
        try (TestCluster cluster =
                TestCluster.builder().brokerConfig(brokerSettings(url)).start()) {
            configureTheCommand(url, cluster);
            finish("init.yaml");

            TieredTopic topic = cluster.create(TopicSpec.named("orders", 1));
            try (Ledger ledger = new Ledger(topic, 0)) {
                ledger.write(150);
                topic.awaitTiered(0);
                ledger.verify();
            }
            assertThat(finish("init.yaml")).contains("already registered");
            finish("check.yaml");

            start("shell.yaml");
            String exec = "podman exec " + newestContainer();
            Release.shell(directory, "until " + exec + " true; do sleep 1; done");
            assertThat(Release.shell(directory, exec + " shelfmark state")).contains(cluster.clusterId(), "ready");
        }
    }

    @Test
    void aClusterIsMigratedAndRolledBackUnderLoad() throws IOException {
        String url = newDatabase();
        Map<String, String> before = new HashMap<>(TestCluster.KAFKAS_CATALOGUE);
        before.put("rlmm.config.remote.log.metadata.topic.replication.factor", "2");
        Map<String, String> after = new HashMap<>(before);
        after.putAll(brokerSettings(url));
        try (TestCluster cluster =
                TestCluster.builder().brokers(2).brokerConfig(before).start()) {
            configureTheCommand(url, cluster);
            TieredTopic topic = cluster.create(TopicSpec.named("orders", 1, 2));
            try (Traffic traffic = new Traffic(topic, true)) {
                topic.await(0, "records in the remote tier only", TierOffsets::hasRemoteOnly);

                // The Job must not start a migration again that the operator has called off.
                Run calledOff = start("migrate.yaml").awaitOutput(TIME_TO_ROLL);
                finish("rollback.yaml");
                assertThat(release.manifest("migrate.yaml")
                                .findValue("onExitCodes")
                                .get("values"))
                        .map(JsonNode::asInt)
                        .contains(calledOff.await().exit());

                Run killed = start("migrate.yaml").awaitOutput(TIME_TO_ROLL);
                Release.shell(directory, "podman kill " + newestContainer());
                killed.await().exits(137);

                Run migration = start("migrate.yaml").awaitOutput(TIME_TO_ROLL);
                roll(topic, after);
                System.out.println(migration.await().exits(0).output());
                assertThat(finish("migrate.yaml")).contains("ready");
                tierMore(topic);
                finish("check.yaml");

                assertThat(finish("rollback.yaml")).contains("bridged");
                finish("rollback.yaml");
                tierMore(topic);
                roll(topic, before);
                tierMore(topic);
                System.out.println(traffic.stop().verify());
            }
        }
    }

    private static void roll(TieredTopic topic, Map<String, String> settings) {
        for (Broker broker : topic.cluster().brokers()) {
            broker.useCatalogue(settings);
            topic.cluster().restart(broker);
            topic.awaitInSync(0, Set.of(1, 2));
        }
    }

    private static void tierMore(TieredTopic topic) {
        long tiered = topic.offsets(0).latestTiered();
        topic.await(0, "another upload", offsets -> offsets.latestTiered() > tiered);
    }

    /** Creates a database with a single login, which owns it, and returns its URL. */
    private String newDatabase() {
        String name = "app_" + UUID.randomUUID().toString().replace("-", "");
        postgres.execute("postgres", "create database " + name + " owner app");
        return postgres.url(name);
    }

    private Map<String, String> brokerSettings(String url) throws IOException {
        Map<String, String> settings = new HashMap<>();
        release.manifest("kafka.yaml")
                .at("/spec/kafka/config")
                .forEachEntry((key, value) -> settings.put(key, value.asText().replace("/mnt/", directory + "/mnt/")));
        settings.replace("rlmm.config.jdbc.url", url);
        return settings;
    }

    private void configureTheCommand(String url, TestCluster cluster) throws IOException {
        String settings = Files.readString(release.manifests().resolve("shelfmark.properties"))
                .replaceFirst("jdbc:postgresql:.*", url)
                .replace("my-cluster-kafka-bootstrap:9092", cluster.bootstrapServers());
        Files.writeString(directory.resolve("secret/shelfmark.properties"), settings);
    }

    /** Runs a manifest's container, which must succeed, and returns its log. */
    private String finish(String manifest) throws IOException {
        Result result = start(manifest).await().exits(0);
        System.out.println("---- " + manifest + "\n" + result.output());
        return result.output();
    }

    /** Starts a manifest's container as the kubelet would: without a terminal, and with its limits and volumes. */
    private Run start(String manifest) throws IOException {
        JsonNode pod = release.manifest(manifest).findParent("containers");
        JsonNode container = pod.at("/containers/0");
        String name = "shelfmark-test-" + UUID.randomUUID();
        containers.add(name);
        List<String> line = new ArrayList<>(List.of(
                "podman",
                "run",
                "--name=" + name,
                "--pull=never",
                "--network=host",
                "--user=" + ANY_USER,
                "--passwd=false",
                "--cap-drop=ALL",
                "--read-only",
                "--read-only-tmpfs=false",
                "--memory=" + container.at("/resources/limits/memory").asText().replace("i", "")));
        for (JsonNode variable : container.get("env")) {
            line.add("--env=" + variable.get("name").asText() + "="
                    + variable.get("value").asText());
        }
        for (JsonNode mount : container.get("volumeMounts")) {
            String path = mount.get("mountPath").asText();
            line.add(
                    mount.get("name").asText().equals("config")
                            ? "--volume=" + directory.resolve("secret") + ":" + path + ":ro,z"
                            : "--tmpfs=" + path + ":exec,mode=1777");
        }
        if (container.has("command")) {
            line.add("--entrypoint=" + container.get("command"));
        }
        line.add(container.get("image").asText());
        container.path("args").forEach(argument -> line.add(argument.asText()));
        return new Run(ChildProcess.start(manifest, line, directory.resolve(name + ".log"), false));
    }

    private String newestContainer() {
        return containers.get(containers.size() - 1);
    }
}
