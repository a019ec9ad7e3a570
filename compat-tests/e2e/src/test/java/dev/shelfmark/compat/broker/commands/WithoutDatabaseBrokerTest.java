package dev.shelfmark.compat.broker.commands;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.FileTrees;
import dev.shelfmark.compat.broker.Kafka;
import dev.shelfmark.compat.broker.KafkaDistribution;
import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.NodeProperties;
import dev.shelfmark.compat.broker.ShelfmarkCommand;
import dev.shelfmark.compat.broker.ShelfmarkCommand.Result;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.TwoBrokers;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import dev.shelfmark.retry.Ticker;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The commands that need no database, on real brokers that run Kafka's own manager. */
@Tag("long-commands")
@Timeout(900)
final class WithoutDatabaseBrokerTest {
    private static final int CHECKS = 10;

    @TempDir
    private Path directory = Path.of("");

    @Test
    void aReaderFindsNothingWrongWhileSegmentsAreUploadedAndDeleted() {
        try (TestCluster cluster = TestCluster.builder()
                .users(Map.of("ada", "secret"))
                .brokerConfig(NodeProperties.authorizer())
                .start()) {
            Kafka.answer(
                    cluster.admin()
                            .createAcls(List.of(
                                    new AclBinding(
                                            new ResourcePattern(
                                                    ResourceType.CLUSTER, Resource.CLUSTER_NAME, PatternType.LITERAL),
                                            new AccessControlEntry(
                                                    "User:ada", "*", AclOperation.DESCRIBE, AclPermissionType.ALLOW)),
                                    allow("*", AclOperation.DESCRIBE),
                                    allow("*", AclOperation.DESCRIBE_CONFIGS),
                                    allow("__remote_log_metadata", AclOperation.READ)))
                            .all(),
                    "granting");
            Map<String, String> settings = new HashMap<>();
            settings.put("kafka.bootstrap.servers", cluster.securedBootstrapServers());
            settings.put("kafka.security.protocol", "SASL_PLAINTEXT");
            settings.put("kafka.sasl.mechanism", "PLAIN");
            settings.put(
                    "kafka.sasl.jaas.config",
                    "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"ada\" password=\"secret\";");
            settings.put("bucket", cluster.remoteTier().toString());
            Path file = directory.resolve("reader.properties");
            FileTrees.writeProperties(file, settings);
            TieredTopic topic = cluster.create(
                    TopicSpec.named("busy", 1).with("retention.bytes", Integer.toString(8 * TopicSpec.SEGMENT_BYTES)));

            AtomicBoolean writing = new AtomicBoolean(true);
            try (Ledger ledger = new Ledger(topic, 0)) {
                CompletableFuture<Void> writer = CompletableFuture.runAsync(
                        () -> {
                            while (writing.get()) {
                                ledger.write(100);
                                Ticker.SYSTEM.sleep(Duration.ofMillis(200));
                            }
                        },
                        task -> new Thread(task).start());
                try {
                    long start =
                            topic.await(0, "shortened", now -> now.start() > 0).start();
                    for (int checks = 0; checks < CHECKS || topic.offsets(0).start() == start; checks++) {
                        assertThat(run("check", "--compare", "--config", file.toString())
                                        .exits(0)
                                        .output())
                                .contains("no findings");
                    }
                } finally {
                    writing.set(false);
                    writer.join();
                }
            }
            assertThat(run("topics", "--config", file.toString()).exits(0).output())
                    .contains("busy", "working without a database");
            assertThat(run("segments", "--config", file.toString()).exits(0).output())
                    .contains("COPY_SEGMENT_FINISHED");
        }
    }

    private static AclBinding allow(String topic, AclOperation operation) {
        return new AclBinding(
                new ResourcePattern(ResourceType.TOPIC, topic, PatternType.LITERAL),
                new AccessControlEntry("User:ada", "*", operation, AclPermissionType.ALLOW));
    }

    @ParameterizedTest
    @ValueSource(strings = {"3.7.1", "3.8.1"})
    void oldBrokersAreAssessedButNotMigrated(String version) throws IOException {
        SkippedBackEnds.abortIfNamed("postgres");
        try (JdbcCatalogue catalogue = JdbcCatalogue.start();
                TestCluster cluster = TestCluster.builder()
                        .kafka(KafkaDistribution.release(version))
                        .start()) {
            TieredTopic topic = cluster.create(TopicSpec.named("old", 1).before41());
            try (Ledger ledger = new Ledger(topic, 0)) {
                ledger.write(200);
            }
            TwoBrokers.eventually(
                    "two uploads", () -> assertThat(topic.remoteSegments(0)).hasSizeGreaterThan(1));
            String unexamined = "because broker 1 is older than Kafka 3.9";
            String obstacle = "a migration needs Kafka 3.9 or newer";

            assertThat(ask(cluster, 1, "assess")).contains("old: ", "Verdict", obstacle, unexamined);
            assertThat(ask(cluster, 0, "explain", "old")).contains("The last upload finished", unexamined);
            assertThat(ask(cluster, 1, "check", "--bucket", cluster.remoteTier().toString()))
                    .contains("1 x NOT_EXAMINED", unexamined);
            assertThat(ask(cluster, 0, "topics")).contains(" old ");
            assertThat(ask(cluster, 0, "segments")).contains("COPY_SEGMENT_FINISHED");
            ask(
                    cluster,
                    0,
                    "backup-settings",
                    "--file",
                    directory.resolve("settings.json").toString());

            Path owner = directory.resolve("owner.properties");
            FileTrees.writeProperties(owner, catalogue.ownerSettings());
            assertThat(ask(cluster, 1, "migrate", "--dry-run", "--config", owner.toString()))
                    .contains(obstacle);
            assertThat(ask(cluster, 1, "migrate", "--yes", "--config", owner.toString()))
                    .contains(obstacle, "Nothing was changed");
            assertThat(ask(cluster, 4, "init", "--config", owner.toString())).contains("Kafka 3.9");

            String plugin = "--broker-config=" + cluster.broker(1).propertiesFile();
            String config = "--config=" + owner;
            String bucket = "--bucket=" + cluster.remoteTier();
            assertThat(ask(cluster, 0, "dump", "--topic=old", "--encoding=base64", plugin))
                    .contains("\"offset\":0,");
            run("upgrade-schema", config).exits(0);
            ask(cluster, 0, "state", config);
            assertThat(ask(cluster, 1, "repair", "--yes", "--wait=0s", config, bucket))
                    .contains("Kafka 3.9");
            // The refused repair has not registered the cluster.
            assertThat(run("init", "--cluster=" + cluster.clusterId(), "--no-broker-check", config)
                            .exits(0)
                            .output())
                    .contains("is registered as ready");
            run("state", "set", cluster.clusterId(), "recovering", "--yes", "--note=old", config)
                    .exits(0);
            assertThat(ask(cluster, 1, "report", "--file=" + directory.resolve("report.html"), config))
                    .contains(unexamined);
            assertThat(ask(cluster, 1, "history", config)).contains("rows may be missing");

            String tooOld = "needs Kafka 3.9 or newer, but broker 1 runs an older release";
            assertThat(ask(cluster, 1, "clean", "--plan=" + directory.resolve("plan.jsonl"), config, bucket))
                    .contains(tooOld);
            assertThat(ask(cluster, 1, "rollback", "--dry-run", config)).contains(tooOld);
            assertThat(ask(cluster, 1, "rollback", "--yes", config)).contains(tooOld);
            assertThat(ask(cluster, 1, "restore", "topic", "--topic=old", "--to=new", "--skip-missing", config, plugin))
                    .contains(tooOld);
            restoringTheClusterNamesItsRelease(cluster, version, config);
        }
    }

    private void restoringTheClusterNamesItsRelease(TestCluster cluster, String version, String config)
            throws IOException {
        Path home = directory.resolve("kafka");
        Files.createFile(Files.createDirectories(home.resolve("libs")).resolve("kafka-metadata-" + version + ".jar"));
        String restored = Uuid.randomUuid().toString();
        String nodes = "--nodes=" + cluster.broker(1).propertiesFile();
        assertThat(ask(
                        cluster,
                        2,
                        "restore",
                        "cluster",
                        "--cluster=lost",
                        "--settings-backup=none",
                        "--kafka-home=" + home,
                        nodes,
                        "--to=" + directory.resolve("new"),
                        config))
                .contains("must start on Kafka 4.4");

        run("init", "--cluster=" + restored, "--no-broker-check", config).exits(0);
        Files.writeString(directory.resolve("plan.json"), """
                {"version": 2, "lostClusterId": "lost", "clusterId": "%s", "firstProducerId": 0,
                 "topics": [], "acls": [], "quotas": [], "groups": {}}
                """.formatted(restored));
        assertThat(ask(cluster, 1, "restore", "finish", "--from=" + directory, config))
                .contains("whose nodes run Kafka 4.4");
    }

    /** Runs a command with the cluster's address, and returns its output without the line breaks. */
    private static String ask(TestCluster cluster, int exit, String... command) {
        Stream<String> brokers = Stream.of("--bootstrap-server", cluster.bootstrapServers());
        return run(Stream.concat(Stream.of(command), brokers).toArray(String[]::new))
                .exits(exit)
                .output()
                .replaceAll("\\s+", " ");
    }

    private static Result run(String... command) {
        return ShelfmarkCommand.inProcess(Clock.systemUTC(), command);
    }
}
