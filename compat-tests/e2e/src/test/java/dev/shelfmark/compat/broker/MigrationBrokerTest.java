package dev.shelfmark.compat.broker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.catalogue.CatalogueServer;
import dev.shelfmark.compat.broker.catalogue.DynamoDbCatalogue;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Real brokers move from Kafka's own manager to the catalogue and back while records are produced, tiered and read.
 * In between, one is started with its old settings. Commands that are killed and brokers that do not answer need no real
 * brokers: see the tests of the command, and {@code BridgeTest}.
 */
@Tag("long")
@Timeout(900)
class MigrationBrokerTest {
    @Test
    void threeBrokersOfTheNewestKafkaOnPostgres() {
        SkippedBackEnds.abortIfNamed("postgres");
        try (CatalogueServer catalogue = JdbcCatalogue.start()) {
            thereAndBack(KafkaDistribution.locate(), catalogue, TopicSpec.named("history", 1, 2, 3));
        }
    }

    @Test
    void oneBrokerOfTheOldestKafkaOnDynamoDb() {
        SkippedBackEnds.abortIfNamed("dynamodb");
        try (CatalogueServer catalogue = DynamoDbCatalogue.start()) {
            thereAndBack(
                    KafkaVersionsBrokerTest.release("3.9.2"),
                    catalogue,
                    TopicSpec.named("history", 1).before41());
        }
    }

    private static void thereAndBack(KafkaDistribution kafka, CatalogueServer catalogue, TopicSpec spec) {
        List<Integer> replicas = spec.replicas().get(0);
        Map<String, String> old = new HashMap<>(TestCluster.KAFKAS_CATALOGUE);
        old.put("rlmm.config.remote.log.metadata.topic.replication.factor", Integer.toString(replicas.size()));
        try (TestCluster cluster = TestCluster.builder()
                .kafka(kafka)
                .brokers(replicas.size())
                .brokerConfig(old)
                .start()) {
            ShelfmarkCommand shelfmark = ShelfmarkCommand.in(
                    cluster.directory().resolve("tool"), catalogue.ownerSettings(), cluster.bootstrapServers());
            try {
                new Journey(cluster.create(spec), replicas, shelfmark, old, bridge(catalogue, old)).run();
            } catch (RuntimeException | AssertionError e) {
                cluster.printLogs(System.err);
                throw e;
            }
        }
    }

    /** A broker's settings in bridge mode. */
    static Map<String, String> bridge(CatalogueServer catalogue, Map<String, String> old) {
        Map<String, String> settings = new HashMap<>(old);
        settings.putAll(catalogue.brokerProperties());
        settings.put("rlmm.config.migration.mode", "bridge");
        return settings;
    }

    private record Journey(
            TieredTopic topic,
            List<Integer> replicas,
            ShelfmarkCommand shelfmark,
            Map<String, String> old,
            Map<String, String> bridge) {
        void run() {
            try (Ledger ledger = new Ledger(topic, 0)) {
                tierMore(ledger);
                migrate(ledger);
                tierMore(ledger);

                readTheCutoverMarker(ledger);

                rollBackWithoutTheManagersSettings(ledger);

                restart(1, bridge);
                finishUnderLoad(shelfmark.start("rollback", "--yes", "--deadline", "5m"), ledger);
                tierMore(ledger);

                restart(1, old);
                topic.lead(0, 1, replicas);
                tierMore(ledger);
            }
        }

        private void migrate(Ledger ledger) {
            ShelfmarkCommand.Run migration = shelfmark.start("migrate", "--yes", "--deadline", "5m");
            try {
                migration.awaitOutput("untouched: 1");
                replicas.forEach(broker -> restart(broker, bridge));
                finishUnderLoad(migration, ledger);
            } finally {
                migration.kill();
            }
        }

        /** Without the cutover marker, the broker would answer from a topic that lacks what was tiered since the cutover. */
        private void readTheCutoverMarker(Ledger ledger) {
            Broker broker = topic.cluster().broker(1);
            String refusal = "unknown frame version 83";
            int before = broker.logLines(refusal).size();
            restart(1, old);
            topic.lead(0, 1, replicas);

            TwoBrokers.eventually(
                    "the broker to read the cutover marker",
                    () -> assertThat(broker.logLines(refusal)).hasSizeGreaterThan(before));
            assertThat(shelfmark.run("migrate", "--yes").exits(1).output())
                    .contains("not every broker uses the catalogue: broker 1");
            assertThat(ledger.attempt(0, Duration.ofSeconds(2))).isZero();
            assertThat(topic.offsets(0).start()).isZero();
        }

        /** Kafka's manager would expect 50 partitions, find 3, and end the broker's process. */
        private void rollBackWithoutTheManagersSettings(Ledger ledger) {
            Map<String, String> forgotten = new HashMap<>(bridge);
            forgotten.keySet().removeAll(old.keySet());
            restart(1, forgotten);

            assertThat(shelfmark.run("rollback", "--yes").exits(1).output())
                    .contains(
                            "broker 1 cannot start Kafka's own manager", "topic.num.partitions", "Nothing was changed");
            tierMore(ledger);
        }

        private void finishUnderLoad(ShelfmarkCommand.Run command, Ledger ledger) {
            try {
                Awaitility.await("the command to end")
                        .atMost(Duration.ofMinutes(5))
                        .pollInterval(Duration.ofMillis(500))
                        .until(() -> {
                            ledger.write(20).verify();
                            return !command.running();
                        });
                System.err.println(command.await().exits(0).output());
            } finally {
                command.kill();
            }
        }

        private void restart(int id, Map<String, String> settings) {
            Broker broker = topic.cluster().broker(id);
            broker.useCatalogue(settings);
            topic.cluster().restart(broker);
            topic.awaitInSync(0, Set.copyOf(replicas));
        }

        private void tierMore(Ledger ledger) {
            ledger.write(150);
            assertThat(topic.awaitTiered(0).start()).isZero();
            assertThat(ledger.verify().records()).isEqualTo(ledger.size());
        }
    }
}
