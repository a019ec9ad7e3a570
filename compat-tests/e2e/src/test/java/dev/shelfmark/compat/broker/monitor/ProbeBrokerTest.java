package dev.shelfmark.compat.broker.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.Kafka;
import dev.shelfmark.compat.broker.KafkaDistribution;
import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.ShelfmarkCommand;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import dev.shelfmark.compat.remote.StorageControl;
import dev.shelfmark.compat.remote.StoragePoint;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What real brokers answer to a probe, and that a storage which hangs gets only one. */
@Tag("long-commands")
@Timeout(600)
final class ProbeBrokerTest {

    private static final Duration AGE = Duration.ofDays(95);

    @TempDir
    private Path directory;

    @Test
    void theMonitorWatchesKafkasOwnManager() {
        try (TestCluster cluster =
                TestCluster.builder().catalogue(TestCluster.KAFKAS_CATALOGUE).start()) {
            tier(cluster, TopicSpec.named("orders", 1));
            tier(cluster, TopicSpec.named("payments", 1));
            StorageControl storage = cluster.broker(1).storage();
            ShelfmarkCommand.Run monitor = ShelfmarkCommand.in(directory, Map.of(), cluster.bootstrapServers())
                    .start("monitor", "--listen", "127.0.0.1:0", "--interval", "2s", "--stalled-after", "10s");
            try {
                URI metrics = URI.create(Pattern.compile("http://\\S+")
                        .matcher(monitor.awaitOutput("/metrics").output())
                        .results()
                        .findFirst()
                        .orElseThrow()
                        .group());
                await(
                        metrics,
                        "readable.*orders\"} 1.0",
                        "readable.*payments\"} 1.0",
                        "age_seconds.*orders\"} 8208\\d{3}\\..*");

                storage.of("orders").failAt(StoragePoint.BEFORE_READ);
                await(metrics, "readable.*orders\"} 0.0", "UNREADABLE_TOPIC.*orders.*", "readable.*payments\"} 1.0");
                assertThat(cluster.broker(1).logLines("reading the remote log offset"))
                        .isNotEmpty();
                storage.of("orders").release(StoragePoint.BEFORE_READ);
                monitor.awaitOutput("ended: UNREADABLE_TOPIC in orders");
            } finally {
                monitor.kill();
                System.out.println(monitor.output());
            }

            assertHangingStorageIsAskedOnce(storage, "check --bootstrap-server " + cluster.bootstrapServers());
        }
    }

    @Test
    void theMonitorProbesWhereAGroupDoesNotMove() throws IOException {
        try (TestCluster cluster =
                TestCluster.builder().catalogue(TestCluster.KAFKAS_CATALOGUE).start()) {
            TieredTopic topic = cluster.create(TopicSpec.named("orders", 1));
            try (Ledger ledger = new Ledger(topic, 0)) {
                // Each segment needs a newer timestamp than the one before it.
                long firstMs = System.currentTimeMillis() - Duration.ofHours(1).toMillis();
                for (int step = 0; step < 45; step++) {
                    ledger.write(10, firstMs + step * 1_000L);
                }
            }
            topic.awaitTiered(0);
            // The ordinary probes walk through the log in random steps, and need at least five to get this far.
            int lost = 9;
            Path object = Accidents.log(topic, lost);
            long offset = Long.parseLong(Accidents.segment(topic, lost).split("-", 2)[0]);
            Path copy = Files.move(object, directory.resolve("copy"));
            Kafka.answer(
                    cluster.admin()
                            .alterConsumerGroupOffsets(
                                    "billing", Map.of(topic.partition(0), new OffsetAndMetadata(offset)))
                            .all(),
                    "committing an offset");

            ShelfmarkCommand.Run monitor = ShelfmarkCommand.in(directory, Map.of(), cluster.bootstrapServers())
                    .start("monitor", "--listen", "127.0.0.1:0", "--interval", "10s", "--stalled-after", "10s");
            try {
                monitor.awaitOutput("the group billing does not move from offset " + offset + " of orders-0");
                monitor.awaitOutput("found UNREADABLE_TOPIC in orders");
                Files.move(copy, object);
                monitor.awaitOutput("ended: UNREADABLE_TOPIC in orders");
            } finally {
                monitor.kill();
                System.out.println(monitor.output());
            }
        }
    }

    @Test
    void kafka39IsProbedOnlyOnRequest() {
        SkippedBackEnds.abortIfNamed("postgres");
        KafkaDistribution kafka = KafkaDistribution.release("3.9.2");
        try (JdbcCatalogue catalogue = JdbcCatalogue.start();
                TestCluster cluster = TestCluster.builder()
                        .kafka(kafka)
                        .catalogue(catalogue.brokerProperties())
                        .startAsNew(catalogue)) {
            tier(cluster, kafka.suiting(TopicSpec.named("orders", 1)));
            tier(cluster, kafka.suiting(TopicSpec.named("payments", 1)));
            StorageControl storage = cluster.broker(1).storage();
            ShelfmarkCommand.in(directory, catalogue.auditorSettings(), "");
            String check = "check --config " + directory.resolve(ShelfmarkCommand.CONFIG) + " --bootstrap-server "
                    + cluster.bootstrapServers();

            storage.of("orders").failAt(StoragePoint.BEFORE_READ);
            assertThat(run(check).exits(0).output()).contains("Add --probe");
            assertThat(run(check + " --probe").exits(1).output()).contains("1 x UNREADABLE_TOPIC", "orders-0");
            assertThat(cluster.broker(1).logLines("responding to offset request"))
                    .hasSize(3);
            storage.of("orders").release(StoragePoint.BEFORE_READ);
            run(check + " --probe").exits(0);

            assertHangingStorageIsAskedOnce(storage, check + " --probe");
        }
    }

    @Test
    void aProbeNeedsNoPermissionToReadAndAProtectedTopicHidesNoOther() throws IOException {
        try (TestCluster cluster = TestCluster.builder()
                .users(Map.of("ada", "her-password"))
                .brokerConfig("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer")
                .brokerConfig("super.users", "User:ANONYMOUS")
                .start()) {
            tier(cluster, TopicSpec.named("orders", 1));
            tier(cluster, TopicSpec.named("payments", 1));
            List<AclBinding> acls = List.of(
                    acl(ResourceType.CLUSTER, "kafka-cluster", AclOperation.DESCRIBE, AclPermissionType.ALLOW),
                    acl(ResourceType.TOPIC, "*", AclOperation.DESCRIBE, AclPermissionType.ALLOW),
                    acl(ResourceType.TOPIC, "*", AclOperation.DESCRIBE_CONFIGS, AclPermissionType.ALLOW),
                    acl(ResourceType.TOPIC, "__remote_log_metadata", AclOperation.READ, AclPermissionType.ALLOW),
                    acl(ResourceType.TOPIC, "payments", AclOperation.DESCRIBE_CONFIGS, AclPermissionType.DENY));
            Kafka.answer(cluster.admin().createAcls(acls).all(), "creating ACLs");
            Path login = Files.writeString(directory.resolve("login"), """
                    security.protocol=SASL_PLAINTEXT
                    sasl.mechanism=PLAIN
                    sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required \\
                      username="ada" password="her-password";
                    """);
            cluster.broker(1).storage().failAt(StoragePoint.BEFORE_READ);

            String check =
                    "check --command-config " + login + " --bootstrap-server " + cluster.securedBootstrapServers();
            Awaitility.await()
                    .atMost(Duration.ofMinutes(1))
                    .pollInSameThread()
                    .untilAsserted(() -> assertThat(run(check).output())
                            .contains("1 x UNREADABLE_TOPIC", "orders-0", "hide topics from this login (payments)"));
        }
    }

    private static AclBinding acl(
            ResourceType type, String name, AclOperation operation, AclPermissionType permission) {
        return new AclBinding(
                new ResourcePattern(type, name, PatternType.LITERAL),
                new AccessControlEntry("User:ada", "*", operation, permission));
    }

    private static void assertHangingStorageIsAskedOnce(StorageControl storage, String check) {
        storage.pauseAt(StoragePoint.BEFORE_READ);
        try {
            Awaitility.await("the leader to be ready for a probe")
                    .atMost(Duration.ofMinutes(3))
                    .pollInSameThread()
                    .until(() -> run(check).output(), output -> output.contains("1 x READ_TIMEOUT"));
            assertThat(storage.arrivals(StoragePoint.BEFORE_READ)).isEqualTo(1);
        } finally {
            storage.release(StoragePoint.BEFORE_READ);
        }
    }

    private static void tier(TestCluster cluster, TopicSpec spec) {
        TieredTopic topic = cluster.create(spec);
        try (Ledger ledger = new Ledger(topic, 0)) {
            ledger.write(1, System.currentTimeMillis() - AGE.toMillis()).write(200);
        }
        topic.awaitTiered(0);
    }

    private static ShelfmarkCommand.Result run(String line) {
        return ShelfmarkCommand.inProcess(Clock.systemUTC(), line.split(" "));
    }

    /** Waits until one scrape has a line for each of the patterns. */
    private static void await(URI metrics, String... patterns) {
        Awaitility.await()
                .atMost(Duration.ofMinutes(2))
                .pollInterval(Duration.ofSeconds(1))
                .untilAsserted(() -> {
                    String scrape = get(metrics);
                    for (String pattern : patterns) {
                        assertThat(scrape).containsPattern("(?m)^shelfmark_.*" + pattern + "$");
                    }
                });
    }

    private static String get(URI address) throws IOException {
        try (InputStream body = address.toURL().openStream()) {
            return new String(body.readAllBytes(), StandardCharsets.UTF_8);
        }
    }
}
