package dev.shelfmark.tool.migrate.strimzi;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.argumentSet;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import dev.shelfmark.servers.ChildProcess;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.Shell.Result;
import dev.shelfmark.tool.migrate.MigratingCluster;
import dev.shelfmark.tool.migrate.shared.BrokerInstructions;
import dev.shelfmark.tool.support.kafka.MemoryBrokers;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.util.List;
import java.util.function.Consumer;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.stream.Stream;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** {@code --strimzi}, with a small stand-in for Kubernetes. {@code JobsTest} uses a real API server. */
@Tag("integration")
final class StrimziTest extends MigratingCluster {

    private static final String PARTITIONS = "rlmm.config.remote.log.metadata.topic.num.partitions";
    private static final String SECRET = "secret";

    @TempDir
    static Path keys;

    private final Path directory;
    private final String strimzi;
    private final HttpsServer kubernetes;

    /** A resource that Strimzi has finished rolling out. */
    private final ObjectNode kafka = (ObjectNode) new ObjectMapper().readTree("""
            {"metadata": {"name": "my-cluster", "generation": 2},
             "spec": {"kafka": {"tieredStorage": {}, "config": {"%s": "%s", "%s": 3}}},
             "status": {"clusterId": "%s", "observedGeneration": 2, "conditions": [{"type": "Ready", "status": "True"}]}}
            """.formatted(
                    BrokerInstructions.CLASS_NAME, BrokerInstructions.PLUGIN_CLASS, PARTITIONS, Shell.CLUSTER));

    @BeforeAll
    static void createTheServersKey() {
        String keytool =
                Path.of(System.getProperty("java.home"), "bin", "keytool").toString();
        String arguments = "-genkeypair -alias api -keyalg EC -dname CN=api -ext san=ip:127.0.0.1 -storepass " + SECRET;
        ChildProcess.run(
                keys.resolve("log"),
                Stream.of(List.of(keytool, "-keystore", keys + "/api.p12"), List.of(arguments.split(" ")))
                        .flatMap(List::stream)
                        .toList());
    }

    StrimziTest(@TempDir Path directory) throws IOException, GeneralSecurityException {
        super(directory);
        this.directory = directory;
        KeyStore key = KeyStore.getInstance(keys.resolve("api.p12").toFile(), SECRET.toCharArray());
        KeyManagerFactory managers = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        managers.init(key, SECRET.toCharArray());
        SSLContext tls = SSLContext.getInstance("TLS");
        tls.init(managers.getKeyManagers(), null, null);
        kubernetes = HttpsServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        kubernetes.setHttpsConfigurator(new HttpsConfigurator(tls));
        kubernetes.createContext("/apis/kafka.strimzi.io/v1/namespaces/kafka/", this::answer);
        kubernetes.start();

        Files.write(directory.resolve("ca.crt"), key.getCertificate("api").getEncoded());
        Files.writeString(directory.resolve("token"), SECRET);
        Files.writeString(directory.resolve("namespace"), "kafka");
        shell.environment.put("KUBERNETES_SERVICE_HOST", "127.0.0.1");
        shell.environment.put(
                "KUBERNETES_SERVICE_PORT",
                Integer.toString(kubernetes.getAddress().getPort()));
        strimzi = "--strimzi=" + directory;
    }

    private void answer(HttpExchange request) throws IOException {
        boolean isAllowed =
                ("Bearer " + SECRET).equals(request.getRequestHeaders().getFirst("Authorization"));
        String items = request.getRequestURI().getPath().endsWith("/kafkas") ? kafka.toString() : "";
        try (request) {
            request.sendResponseHeaders(isAllowed ? 200 : 403, 0);
            request.getResponseBody().write(("{\"items\": [" + items + "]}").getBytes(StandardCharsets.UTF_8));
        }
    }

    @AfterEach
    void stopKubernetes() {
        kubernetes.stop(0);
    }

    private static void revert(ObjectNode kafka) {
        kafka.withObject("/spec/kafka/config").remove(BrokerInstructions.CLASS_NAME);
        kafka.withObject("/metadata").put("generation", 3);
    }

    static Stream<Arguments> unfinishedRolls() {
        return Stream.of(
                unfinished("reverted, but not yet rolled", StrimziTest::revert, "does not set remote.log.metadata"),
                unfinished(
                        "still rolling",
                        kafka -> kafka.withObject("/status").put("observedGeneration", 1),
                        "has not finished applying"),
                unfinished(
                        "paused",
                        kafka -> kafka.withObject("/status/conditions/0").put("type", "ReconciliationPaused"),
                        "is not ready"),
                unfinished(
                        "another cluster",
                        kafka -> kafka.withObject("/status").put("clusterId", "other"),
                        "no Kafka resource in the namespace kafka has the cluster id"));
    }

    private static Arguments unfinished(String name, Consumer<ObjectNode> change, String reason) {
        return argumentSet(name, change, reason);
    }

    @ParameterizedTest
    @MethodSource("unfinishedRolls")
    void theCutoverIsRefusedAlthoughEveryBrokerRunsThePlugin(Consumer<ObjectNode> change, String reason) {
        migrate("--import-only").exits(0);
        change.accept(kafka);

        assertThat(migrate(strimzi).exits(1).err()).contains(reason);
        assertUntouched();
    }

    @Test
    void theRollIsNotAdvisedWhileAReplicaIsLate() {
        TopicPartition late = history.partitions().get(0).topicPartition();
        shell.brokers.replicas().makeLate(late, 2);

        assertThat(migrate("--import-only", strimzi).exits(1).err()).contains("do not apply", late + " on broker 2");

        shell.brokers.replicas().makeWhole(late, 2);
        assertThat(migrate("--import-only", strimzi).exits(0).nextSteps())
                .singleElement()
                .asString()
                .contains("apply the Kafka resource");
    }

    @Test
    void aFinishedRollIsCutOverAndALaterRevertIsReported() {
        migrate(strimzi).exits(0);
        assertThat(now().state()).isEqualTo(ClusterState.READY);

        revert(kafka);
        assertThat(migrate("--dry-run", "--output=json", strimzi).exits(1).out())
                .contains("ROLL_INCOMPLETE");
    }

    @Test
    void aRevertDuringTheCutoverEndsItBeforeTheMarker() {
        shell.brokers.onRegistered = () -> {
            if (shell.provider.database.clusters().stream()
                    .anyMatch(cluster -> cluster.state() == ClusterState.DRAINING_TO_READY)) {
                revert(kafka);
            }
        };

        assertThat(migrate(strimzi).exits(1).err()).contains("does not set remote.log.metadata");
        assertThat(now().state()).isEqualTo(ClusterState.IMPORTING);
        assertThat(marked()).isEmpty();
    }

    @Test
    void aCutoverWithAPartialMarkerIsFinishedDespiteARevert() {
        killAtChange(ClusterState.DRAINING_TO_READY, 2, () -> migrate(strimzi));
        revert(kafka);

        migrate(strimzi).exits(0);

        assertThat(now().state()).isEqualTo(ClusterState.READY);
    }

    @Test
    void withoutAnAnswerFromKubernetesThereIsNoCutover() throws IOException {
        migrate("--import-only").exits(0);

        Files.writeString(directory.resolve("token"), "another");
        assertThat(migrate(strimzi).exits(2).err()).contains("403", "account.yaml");
        kubernetes.stop(0);
        assertThat(migrate(strimzi).exits(4).err()).contains("/namespaces/kafka/kafkas");
        shell.environment.remove("KUBERNETES_SERVICE_HOST");
        assertThat(migrate(strimzi).exits(2).err()).contains("only works in a pod");

        assertUntouched();
    }

    @Test
    void theImportTestsTheResourceAsTheBrokersWillSeeIt() throws IOException {
        revert(kafka);
        try (JarOutputStream jar = new JarOutputStream(Files.newOutputStream(directory.resolve("plugin.jar")))) {
            for (String name : List.of(
                    BrokerInstructions.PLUGIN_CLASS, shell.provider.getClass().getName())) {
                jar.putNextEntry(new JarEntry(name.replace('.', '/') + ".class"));
            }
        }
        Path secret = Files.createDirectory(directory.resolve("secret"));
        String plugin = directory + "/*";

        assertThat(importWith(plugin, 3).exits(1).err()).contains("memory.password", "placeholder");
        Files.writeString(secret.resolve("password"), shell.environment.get("SHELFMARK_PASSWORD"));
        assertThat(importWith("/opt/nowhere/*", 3).exits(1).err()).contains("/opt/nowhere/*");
        assertThat(importWith("''", 3).exits(1).err()).contains("class.path is not set");

        assertThat(importWith(plugin, 3).exits(0).out()).isEmpty();
        assertUntouched();

        kafka.withObject("/spec/kafka/config").put(PARTITIONS, 50);
        assertThat(importWith(plugin, 3).exits(1).err()).contains("would change spec.kafka.config[" + PARTITIONS);
        assertThat(importWith(plugin, 50).exits(1).err()).contains("expects 50 partitions");
    }

    private Result importWith(String classPath, int partitions) throws IOException {
        Path file = Files.writeString(
                directory.resolve("kafka.yaml"), """
                apiVersion: kafka.strimzi.io/v1
                kind: Kafka
                metadata: {name: my-cluster}
                spec:
                  kafka:
                    tieredStorage: {}
                    config:
                      %s: %s
                      config.providers: dir
                      config.providers.dir.class: org.apache.kafka.common.config.provider.DirectoryConfigProvider
                      remote.log.metadata.manager.class.name: dev.shelfmark.CatalogueRemoteLogMetadataManager
                      remote.log.metadata.manager.class.path: %s
                      rlmm.config.store: memory
                      rlmm.config.memory.url: here
                      rlmm.config.memory.password: ${dir:%s/secret:password}
                """.formatted(PARTITIONS, partitions, classPath, directory));
        Result result = migrate("--import-only", strimzi, "--broker-config=" + file);
        return new Result(result.exit(), result.out(), result.err().replaceAll("\\s+", " "), result.terminal());
    }

    @Test
    void aNewClusterIsMarkedAsTheBrokersExpectAndIsNoMistakeToUndo() {
        MemoryBrokers before = shell.brokers;
        shell.brokers = new MemoryBrokers(Shell.CLUSTER, 5);
        shell.brokers.registered = before.registered;
        kafka.withObject("/spec/kafka/config").put(PARTITIONS, 5);

        shell.runConfigured(List.of("init --bootstrap-server broker:9092"), strimzi)
                .exits(0);
        assertThat(marked()).hasSize(5);

        assertThat(migrate(strimzi).exits(1).err()).contains("was registered as new");
        assertThat(now().revision()).isEqualTo(1);

        rollback(strimzi).exits(0);
        assertThat(marked()).isEmpty();
    }

    @Test
    void aRollbackCreatesTheTopicThatTheBrokersExpect() {
        migrate().exits(0);
        MemoryBrokers before = shell.brokers;
        shell.brokers = new MemoryBrokers(Shell.CLUSTER, 5);
        shell.brokers.topics.putAll(before.topics);
        shell.brokers.registered = before.registered;
        kafka.withObject("/spec/kafka/config").put(PARTITIONS, 5);

        assertThat(rollback(strimzi, "--metadata-topic-partitions=50").exits(2).err())
                .contains("expect 5");
        assertThat(shell.brokers.metadataTopic().exists()).isFalse();

        rollback(strimzi).exits(0);
        assertThat(now().state()).isEqualTo(ClusterState.BRIDGED);
        assertThat(shell.brokers.metadataTopic().describe().orElseThrow().partitions())
                .hasSize(5);
    }
}
