package dev.shelfmark.compat.broker.commands;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.shelfmark.compat.broker.FileTrees;
import dev.shelfmark.compat.broker.Kafka;
import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.ShelfmarkCommand;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.compat.broker.monitor.RunningMonitor;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import dev.shelfmark.servers.Ports;
import java.io.IOException;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.common.TopicPartition;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What the commands do while real leaders do not tell the offsets of some partitions. */
@Tag("long-commands")
@Timeout(900)
final class SilentLeadersBrokerTest {

    private static final ObjectMapper JSON = new ObjectMapper();

    @TempDir
    private Path directory;

    private String connection = "";
    private String bucket = "";

    @BeforeEach
    void needsPostgres() {
        SkippedBackEnds.abortIfNamed("postgres");
    }

    @Test
    void aNewLeaderBelowMinInSyncReplicasCostsOnlyItsPartition() throws IOException {
        try (JdbcCatalogue catalogue = JdbcCatalogue.start();
                TestCluster cluster = TestCluster.builder()
                        .brokers(2)
                        .catalogue(catalogue.brokerProperties())
                        // A follower learns the high watermark from its next fetch, which must not come before the
                        // kill.
                        .brokerConfig("replica.fetch.wait.max.ms", "5000")
                        .startAsNew(catalogue)) {
            connect(catalogue.ownerSettings(), cluster);
            TieredTopic damaged = tier(cluster, TopicSpec.named("damaged", 2));
            TieredTopic stuck = tier(cluster, TopicSpec.named("stuck", 1, 2).with("min.insync.replicas", "2"));
            stuck.awaitInSync(0, Set.of(1, 2));
            Map<TopicPartition, RecordsToDelete> firstRecords =
                    Map.of(stuck.partition(0), RecordsToDelete.beforeOffset(5));
            Kafka.answer(cluster.admin().deleteRecords(firstRecords).all(), "deleting records");
            try (Ledger ledger = new Ledger(stuck, 0)) {
                ledger.write(10);
                cluster.broker(1).kill();
            }
            stuck.awaitLeader(0, leader -> leader.id() == 2);
            deleteObjects(damaged);
            String cause = "stuck-0, because broker 2 does not report where the log ends";

            assertCheckGoesOn(cause);
            assertThat(run("topics").exits(0).output()).contains("damaged", "stuck");
            assertThat(run("explain stuck").exits(0).output()).containsIgnoringWhitespaces(cause);
            assertThat(run("report --file " + directory.resolve("report.html"))
                            .exits(1)
                            .output())
                    .contains(cause);
            assertThat(run("dump --topic stuck --to-offset 5 --encoding base64 --broker-config " + brokerFile(cluster))
                            .exits(0)
                            .output())
                    .contains("printed 1 record");
            assertBackupSaysWhatItLacks(cause);
            // A repair takes the log's end from the leader's epochs, which need no high watermark.
            assertThat(run("repair --yes" + bucket).exits(1).output())
                    .contains("--retire damaged")
                    .doesNotContain("stuck-0", "topic: stuck");

            try (RunningMonitor monitor = new RunningMonitor(Ports.free(), connection + bucket)) {
                awaitLog(monitor, "a round over", cause, "found MISSING_OBJECT in damaged");
                cluster.broker(1).start();
                awaitLog(monitor, "ended: NOT_EXAMINED");
            }
        }
    }

    @Test
    void aLeaderThatHangsCostsOnlyItsPartitions() throws IOException {
        try (JdbcCatalogue catalogue = JdbcCatalogue.start();
                TestCluster cluster = TestCluster.builder()
                        .brokers(2)
                        .catalogue(catalogue.brokerProperties())
                        // So that the controller keeps the suspended broker as the leader.
                        .nodeConfig("broker.session.timeout.ms", "900000")
                        .startAsNew(catalogue)) {
            connect(catalogue.ownerSettings(), cluster);
            TieredTopic damaged = tier(cluster, TopicSpec.named("damaged", 2));
            tier(cluster, TopicSpec.named("stuck", 1).partitions(100));
            deleteObjects(damaged);
            cluster.broker(1).pause();
            try {
                assertCheckGoesOn("stuck-9 and 90 more, because broker 1 does not answer");
                assertThat(run("topics").exits(0).output())
                        .contains("damaged", "expired segments of stuck-0, because broker 1 does not answer");
            } finally {
                cluster.broker(1).resume();
            }
        }
    }

    private void connect(Map<String, String> settings, TestCluster cluster) {
        ShelfmarkCommand.in(directory, settings, "");
        connection = " --config " + directory.resolve(ShelfmarkCommand.CONFIG) + " --bootstrap-server "
                + cluster.bootstrapServers();
        bucket = " --bucket " + cluster.remoteTier().toAbsolutePath();
    }

    private static TieredTopic tier(TestCluster cluster, TopicSpec spec) {
        TieredTopic topic = cluster.create(spec);
        try (Ledger ledger = new Ledger(topic, 0)) {
            ledger.write(200);
        }
        topic.awaitTiered(0);
        return topic;
    }

    private static void deleteObjects(TieredTopic topic) throws IOException {
        try (Stream<Path> files = Files.walk(topic.cluster().remoteTier())) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                if (file.toString().contains(topic.id().toString())) {
                    Files.delete(file);
                }
            }
        }
    }

    private Path brokerFile(TestCluster cluster) {
        Path file = directory.resolve("server.properties");
        FileTrees.writeProperties(file, cluster.broker(2).propertiesWith(Map.of()));
        return file;
    }

    private ShelfmarkCommand.Result run(String line) {
        return ShelfmarkCommand.inProcess(Clock.systemUTC(), (line + connection).split(" ", -1));
    }

    private void assertCheckGoesOn(String cause) throws IOException {
        StringWriter errors = new StringWriter();
        String[] check = ("check --output json" + connection + bucket).split(" ", -1);
        ShelfmarkCommand.Result result = ShelfmarkCommand.inProcess(Clock.systemUTC(), errors, check);
        assertThat(result.exit()).as(errors.toString()).isEqualTo(1);
        List<JsonNode> findings = JSON.readTree(result.output()).findParents("kind");

        assertThat(findings)
                .as(result.output())
                .anyMatch(finding -> text(finding, "kind").equals("MISSING_OBJECT")
                        && text(finding, "topic").equals("damaged"))
                .anyMatch(finding -> text(finding, "kind").equals("NOT_EXAMINED")
                        && text(finding, "detail").contains(cause))
                .noneMatch(finding -> text(finding, "topic").equals("stuck"));
    }

    private static String text(JsonNode finding, String field) {
        return finding.path(field).asText();
    }

    private void assertBackupSaysWhatItLacks(String cause) throws IOException {
        Path file = directory.resolve("backup.json");
        assertThat(run("backup-settings --file " + file).exits(0).output())
                .contains("the backup lacks offsets of " + cause, "partitions with unknown offsets: 1");
        assertThat(JSON.readTree(file.toFile()).path("topics"))
                .map(topic -> text(topic, "name") + " " + topic.at("/partitions/0/start") + " to "
                        + topic.at("/partitions/0/end"))
                .containsExactlyInAnyOrder("damaged 0 to 200", "stuck 5 to -1");
    }

    private static void awaitLog(RunningMonitor monitor, String... texts) {
        Awaitility.await()
                .atMost(Duration.ofMinutes(3))
                .untilAsserted(() -> assertThat(monitor.log()).contains(texts));
    }
}
