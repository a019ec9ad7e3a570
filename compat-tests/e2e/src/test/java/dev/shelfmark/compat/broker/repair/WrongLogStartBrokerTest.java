package dev.shelfmark.compat.broker.repair;

import static dev.shelfmark.compat.broker.TwoBrokers.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.compat.broker.KafkaDistribution;
import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.ShelfmarkCommand;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.TierOffsets;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.compat.broker.migration.MigrationBrokerTest;
import dev.shelfmark.compat.broker.monitor.Accidents;
import dev.shelfmark.compat.broker.monitor.RunningMonitor;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import dev.shelfmark.servers.ChildProcess;
import dev.shelfmark.servers.Ports;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.common.TopicIdPartition;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A leader's log starts too early or too late, {@code check} says so, and its advice helps. */
@Tag("long-commands")
@Timeout(900)
final class WrongLogStartBrokerTest {

    private static final int RECORDS = 600;
    private static final String PASSED = "move or restart those leaders before a rollback";
    private static final String UNREADABLE = "1 x UNREADABLE_TOPIC";

    @ParameterizedTest
    @ValueSource(strings = {"3.9.2", "4.4.0"})
    void aDeletedStartIsCuredOnEitherManagerAndChangesNoOtherDecision(String version) throws IOException {
        SkippedBackEnds.abortIfNamed("postgres");
        KafkaDistribution kafka = KafkaDistribution.release(version);
        try (JdbcCatalogue catalogue = JdbcCatalogue.start();
                TestCluster cluster = TestCluster.builder().kafka(kafka).start()) {
            TieredTopic topic = cluster.create(kafka.suiting(TopicSpec.named("orders", 1)));
            try (Ledger ledger = new Ledger(topic, 0)) {
                ledger.write(RECORDS);
                topic.awaitTiered(0);
                Supplier<ShelfmarkCommand.Result> withoutDatabase = () -> check(cluster);
                Function<String, ShelfmarkCommand.Result> owner =
                        command -> RecoveryBrokerTest.runAsOwner(catalogue, cluster, command);

                strandConsumers(topic, ledger);
                // A migration and a rollback have their own rule for offsets without a segment.
                assertThat(owner.apply("migrate --import-only").exits(1).output())
                        .contains("--accept-missing-offsets");
                try (RunningMonitor monitor = monitor(cluster)) {
                    Awaitility.await("the finding")
                            .atMost(Duration.ofMinutes(3))
                            .untilAsserted(() -> assertThat(monitor.log()).contains("UNREADABLE_TOPIC"));
                    followAdvice(withoutDatabase, topic, ledger);
                    eventually("its end", () -> assertThat(monitor.log()).contains("ended: UNREADABLE_TOPIC"));
                }

                owner.apply("migrate --import-only").exits(0);
                cluster.broker(1).useCatalogue(MigrationBrokerTest.withPlugin(catalogue, TestCluster.KAFKAS_CATALOGUE));
                cluster.restart(cluster.broker(1));
                topic.await(0, "known as tiered", now -> now.latestTiered() >= 0);
                owner.apply("migrate --yes --deadline 2m").exits(0);

                checkAStagingCopy(catalogue, topic, version.startsWith("4."));
                Accidents.deleteBehindTheLeader(catalogue, topic, 0);
                owner.apply("repair --yes").exits(0);
                owner.apply("clean --plan " + cluster.directory().resolve("plan"))
                        .exits(0);
                assertThat(owner.apply("rollback --yes").exits(1).output()).contains("--accept-missing-offsets");
                assertThat(owner.apply("check --probe").exits(0).output()).containsIgnoringWhitespaces(PASSED);
                long expiredStart = topic.offsets(0).start();
                cluster.restart(cluster.broker(1));
                topic.await(0, "started later", now -> now.start() > expiredStart && now.latestTiered() >= 0);
                owner.apply("rollback --yes --deadline 2m").exits(0);
            }
        }
    }

    /** A copy of the catalogue has expired a segment that the brokers still serve. */
    private static void checkAStagingCopy(JdbcCatalogue catalogue, TieredTopic topic, boolean probesByDefault)
            throws IOException {
        TestCluster cluster = topic.cluster();
        RecoveryBrokerTest.copy(catalogue.server(), JdbcCatalogue.DATABASE, "staging");
        Map<String, String> staging = catalogue.ownerSettings("staging");
        TopicIdPartition partition = new TopicIdPartition(topic.id(), topic.partition(0));
        catalogue.write(staging, cluster.clusterId(), partition, Accidents.deletionOf(Accidents.segment(topic, 0)));
        Path config = ShelfmarkCommand.in(cluster.directory().resolve("staging"), staging, "")
                .directory()
                .resolve(ShelfmarkCommand.CONFIG);
        String check = "check --output json --config " + config + " --bootstrap-server " + cluster.bootstrapServers();

        for (String options : List.of("", " --bucket " + cluster.remoteTier().toAbsolutePath(), " --probe")) {
            boolean probes = probesByDefault || options.equals(" --probe");
            String output = ShelfmarkCommand.inProcess(Clock.systemUTC(), (check + options).split(" "))
                    .exits(probes ? 1 : 0)
                    .output();
            System.err.println("$ " + check + options + "\n" + output);
            assertThat(output)
                    .containsIgnoringWhitespaces(
                            probes ? "has just read offset " + topic.offsets(0).start() : PASSED);
        }
    }

    /** Only Kafka's own manager strands them, because the plugin passes the gap. */
    private static void strandConsumers(TieredTopic topic, Ledger ledger) throws IOException {
        Accidents.deleteBehindTheLeader(null, topic, 0);
        eventually(
                "the leader to refuse its own log start offset",
                () -> assertThatThrownBy(() -> ledger.attempt(topic.offsets(0).start(), Duration.ofSeconds(2)))
                        .isInstanceOf(OffsetOutOfRangeException.class));
    }

    /** Runs the printed command with Kafka's own tool, after which a consumer must get all that the bucket had. */
    private static void followAdvice(Supplier<ShelfmarkCommand.Result> check, TieredTopic topic, Ledger ledger)
            throws IOException {
        String output = check.get().exits(1).output();
        assertThat(output).contains(UNREADABLE);
        long firstStored = Long.parseLong(Accidents.segment(topic, 0).split("-", -1)[0]);
        String script = output.lines()
                .filter(line -> line.contains("--offset-json-file"))
                .collect(Collectors.joining("\n"))
                .replace("BROKER", topic.cluster().bootstrapServers())
                .replace("kafka-delete-records.sh", "java org.apache.kafka.tools.DeleteRecordsCommand");
        ProcessBuilder shell = new ProcessBuilder("bash", "-ec", script);
        shell.environment().put("CLASSPATH", KafkaDistribution.locate().classPath());
        ChildProcess tool = new ChildProcess(
                "kafka-delete-records.sh", shell, topic.cluster().directory().resolve("delete.out"));
        assertThat(tool.awaitExit(Duration.ofMinutes(3))).as(tool::output).isZero();

        assertThat(topic.offsets(0).start()).isEqualTo(firstStored);
        assertThat(ledger.verify(firstStored, "read_uncommitted").records()).isEqualTo(RECORDS - firstStored);
        check.get().exits(0);
    }

    @Test
    void liftingTheLimitEndsTheLossWhileTheMetadataTopicLacksReplicas() {
        Map<String, String> manager = new HashMap<>(TestCluster.KAFKAS_CATALOGUE);
        manager.put("rlmm.config.remote.log.metadata.topic.replication.factor", "2");
        manager.put("rlmm.config.remote.log.metadata.topic.min.isr", "2");
        // By default, each failing cycle would take two minutes.
        manager.put("rlmm.config.remote.log.metadata.producer.request.timeout.ms", "10000");
        manager.put("rlmm.config.remote.log.metadata.producer.delivery.timeout.ms", "15000");
        try (TestCluster cluster =
                TestCluster.builder().brokers(2).catalogue(manager).start()) {
            TieredTopic topic = cluster.create(TopicSpec.named("orders", 1).with("retention.bytes", "120000"));
            try (Ledger ledger = new Ledger(topic, 0)) {
                ledger.write(3 * RECORDS);
                topic.awaitTiered(0);
                topic.await(0, "at its limit", now -> now.start() > 0);
                check(cluster).exits(0);

                cluster.broker(2).stop();
                ledger.write(80);

                Awaitility.await("the finding")
                        .atMost(Duration.ofMinutes(4))
                        .pollInterval(Duration.ofSeconds(5))
                        .untilAsserted(() -> assertThat(check(cluster).output())
                                .contains("1 x EXPIRED_TOO_EARLY", "retention.bytes=-1", "min.insync.replicas"));
                topic.configure("retention.bytes", "-1");
                eventually("the end of the finding", () -> check(cluster).exits(0));
                TierOffsets saved = topic.offsets(0);
                assertThat(saved.start()).isLessThan(saved.localStart());
                cluster.broker(2).start();
                cluster.awaitUp(cluster.broker(2));

                assertThat(topic.awaitTiered(0).start()).isEqualTo(saved.start());
                ledger.verify(saved.start(), "read_uncommitted");
            }
        }
    }

    private static RunningMonitor monitor(TestCluster cluster) {
        return new RunningMonitor(Ports.free(), " --bootstrap-server " + cluster.bootstrapServers());
    }

    private static ShelfmarkCommand.Result check(TestCluster cluster) {
        return ShelfmarkCommand.inProcess(
                Clock.systemUTC(), "check", "--probe", "--bootstrap-server", cluster.bootstrapServers());
    }
}
