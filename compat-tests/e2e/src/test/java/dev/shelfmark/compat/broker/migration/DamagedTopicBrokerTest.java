package dev.shelfmark.compat.broker.migration;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.FileTrees;
import dev.shelfmark.compat.broker.Kafka;
import dev.shelfmark.compat.broker.KafkaDistribution;
import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.ShelfmarkCommand;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.TwoBrokers;
import dev.shelfmark.compat.broker.catalogue.CatalogueServer;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.security.plain.PlainLoginModule;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * A cluster of the oldest Kafka loses a broker, and with it a partition of its metadata topic. It follows "Metadata is
 * missing" and "Replace the topic" of docs/guides/blocked-migration.md.
 */
@Tag("long-commands")
@Timeout(900)
class DamagedTopicBrokerTest {
    private static final String METADATA = "__remote_log_metadata";

    @Test
    void aDamagedMetadataTopicIsRecoveredFromTheBucket() {
        SkippedBackEnds.abortIfNamed("postgres");
        try (CatalogueServer catalogue = JdbcCatalogue.start();
                TestCluster cluster = TestCluster.builder()
                        .kafka(KafkaDistribution.release("3.9.2"))
                        .brokers(2)
                        .users(Map.of("ada", "secret"))
                        .brokerConfig(TestCluster.KAFKAS_CATALOGUE)
                        .start()) {
            TieredTopic topic = cluster.create(TopicSpec.named("history", 1).before41());
            try (Ledger ledger = new Ledger(topic, 0)) {
                Site site = new Site(catalogue, topic, ledger);
                site.tierMore();
                site.assessThroughALogin();
                site.loseTheSecondBroker();
                site.recoverFromTheBucket();
                site.replaceTheTopic();
                site.checkARollbackWithoutTheLogin();
            } catch (RuntimeException | AssertionError e) {
                cluster.printLogs(System.err);
                throw e;
            }
        }
    }

    private record Site(CatalogueServer catalogue, TieredTopic topic, Ledger ledger) {

        void assessThroughALogin() {
            Path login = cluster().directory().resolve("client.properties");
            FileTrees.writeProperties(
                    login,
                    Map.of(
                            "security.protocol", "SASL_PLAINTEXT",
                            "sasl.mechanism", "PLAIN",
                            "sasl.jaas.config",
                                    PlainLoginModule.class.getName()
                                            + " required username=\"ada\" password=\"secret\";"));

            String screen = ShelfmarkCommand.inProcess(
                            Clock.systemUTC(),
                            "assess",
                            "--bootstrap-server",
                            cluster().securedBootstrapServers(),
                            "--command-config",
                            login.toString(),
                            "--bucket",
                            bucket())
                    .exits(0)
                    .output();

            System.err.println(screen);
            assertThat(screen)
                    .contains(topic.remoteSegments(0).size() + " live segments")
                    .containsPattern("Findings +none");
        }

        /** Kafka 3.9 does not list the broker any more, and it has never run the plugin. */
        void loseTheSecondBroker() {
            // If the first broker was quicker to start, it has all partitions of the topic.
            Admin admin = cluster().admin();
            var move = Map.of(new TopicPartition(METADATA, 0), Optional.of(new NewPartitionReassignment(List.of(2))));
            Kafka.answer(admin.alterPartitionReassignments(move).all(), "moving a partition of " + METADATA);
            TwoBrokers.eventually(
                    "the move to end",
                    () -> assertThat(Kafka.answer(
                                    admin.listPartitionReassignments().reassignments(), "listing the moves"))
                            .isEmpty());
            cluster().broker(2).kill();
            cluster().awaitDown(cluster().broker(2));

            assertThat(withBrokers("migrate", "--dry-run").exits(1).output())
                    .contains("there is no leader for " + METADATA, "#metadata-is-missing", "broker 2 is down");
        }

        void recoverFromTheBucket() {
            shelfmark("upgrade-schema").exits(0);
            cluster().broker(1).useCatalogue(catalogue.brokerProperties());
            cluster().restart(cluster().broker(1));

            assertThat(withBrokers(
                                    "repair",
                                    "--yes",
                                    "--bucket",
                                    bucket(),
                                    "--aiven-custom-metadata",
                                    "REMOTE_SIZE,OBJECT_KEY")
                            .exits(1)
                            .output())
                    .contains("is ready", "the cutover marker could not be examined", "#replace-the-topic");
            tierMore();
        }

        void replaceTheTopic() {
            assertThat(withBrokers("migrate", "--yes").exits(1).output()).contains("#replace-the-topic");
            Kafka.answer(cluster().admin().deleteTopics(List.of(METADATA)).all(), "deleting " + METADATA);
            TwoBrokers.eventually(
                    "the topic to be gone",
                    () -> assertThat(Kafka.answer(cluster().admin().listTopics().names(), "listing the topics"))
                            .doesNotContain(METADATA));
            // The listener is for the rollback that follows.
            cluster().broker(1).useCatalogue(MigrationBrokerTest.withPlugin(catalogue, TestCluster.KAFKAS_CATALOGUE));
            cluster().broker(1).configure("remote.log.metadata.manager.listener.name", "LOGIN");
            cluster().restart(cluster().broker(1));

            assertThat(withBrokers("migrate", "--yes", "--metadata-topic-partitions", "3")
                            .exits(0)
                            .output())
                    .contains("marked as out of date");
        }

        /** The listener of Kafka's own manager wants SASL, and the broker has no such settings. */
        void checkARollbackWithoutTheLogin() {
            assertThat(withBrokers("rollback", "--yes").exits(1).output())
                    .contains("broker 1 cannot start Kafka's own manager", "common.client", "the cluster stays ready");
            tierMore();
        }

        void tierMore() {
            ledger.write(150);
            assertThat(topic.awaitTiered(0).start()).isZero();
            assertThat(ledger.verify().records()).isEqualTo(ledger.size());
        }

        private TestCluster cluster() {
            return topic.cluster();
        }

        private String bucket() {
            return cluster().remoteTier().toAbsolutePath().toString();
        }

        private ShelfmarkCommand.Result withBrokers(String... arguments) {
            List<String> all = new ArrayList<>(List.of(arguments));
            all.addAll(List.of("--bootstrap-server", cluster().bootstrapServers()));
            return shelfmark(all.toArray(String[]::new));
        }

        private ShelfmarkCommand.Result shelfmark(String... arguments) {
            ShelfmarkCommand tool =
                    ShelfmarkCommand.in(cluster().directory().resolve("tool"), catalogue.ownerSettings(), "");
            List<String> all = new ArrayList<>(List.of(arguments));
            all.addAll(List.of(
                    "--config",
                    tool.directory().resolve(ShelfmarkCommand.CONFIG).toString()));
            ShelfmarkCommand.Result result = ShelfmarkCommand.inProcess(Clock.systemUTC(), all.toArray(String[]::new));
            System.err.println("$ shelfmark " + String.join(" ", arguments) + "\n" + result.output());
            return result;
        }
    }
}
