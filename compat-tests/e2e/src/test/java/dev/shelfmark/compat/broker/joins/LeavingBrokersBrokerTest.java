package dev.shelfmark.compat.broker.joins;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.Broker;
import dev.shelfmark.compat.broker.GuideShell;
import dev.shelfmark.compat.broker.Kafka;
import dev.shelfmark.compat.broker.KafkaDistribution;
import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.ShelfmarkCommand;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.assumptions.ClusterUnderTest;
import dev.shelfmark.compat.broker.assumptions.KafkaVersionsBrokerTest;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import dev.shelfmark.compat.remote.StoragePoint;
import dev.shelfmark.tool.support.kafka.KafkaBrokers;
import dev.shelfmark.tool.support.kafka.KafkaConnection;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Of three brokers, some are cordoned, and then broker 2 dies and is unregistered. We run the commands that the cure prints. */
@Tag("long-commands")
@Timeout(1200)
final class LeavingBrokersBrokerTest {

    private static final int RECORDS = 300;

    private final Map<String, Ledger> ledgers = new LinkedHashMap<>();
    private final Map<String, TieredTopic> topics = new LinkedHashMap<>();
    private ClusterUnderTest shared;
    private GuideShell shell;

    @TempDir
    private Path directory;

    static Stream<KafkaDistribution> kafkas() {
        return KafkaVersionsBrokerTest.namedOr("4.4.0,3.9.2");
    }

    @ParameterizedTest
    @MethodSource("kafkas")
    void theAdviceLeadsToACure(KafkaDistribution kafka) throws IOException {
        SkippedBackEnds.abortIfNamed("postgres");
        try (ClusterUnderTest cluster =
                new ClusterUnderTest(kafka, "leaving-brokers", LeavingBrokersBrokerTest::start)) {
            shared = cluster;
            shell = new GuideShell(cluster.cluster(), kafka, directory);
            try {
                createLateReplicas();
                if (!kafka.isBefore("4.4")) {
                    cureBesideCordonedBrokers();
                }
                cureAfterABrokerHasGone();
            } finally {
                ledgers.values().forEach(Ledger::close);
            }
        }
    }

    private static TestCluster start(ClusterUnderTest parts) {
        return TestCluster.builder()
                .kafka(parts.kafka())
                .brokers(3)
                .nodeConfig("broker.session.timeout.ms", "18000")
                .catalogue(parts.catalogue().brokerProperties())
                .startAsNew(parts.catalogue());
    }

    private void createLateReplicas() throws IOException {
        create("cordon-three", "2", 1, 2, 3);
        create("cordon-two", "1", 1, 2);
        create("gone-whole", "2", 1, 2, 3);
        create("gone-late", "2", 1, 2);
        shared.create(TopicSpec.named("healthy", 1, 2).partitions(2).with("min.insync.replicas", "2"));
        topics.values().forEach(topic -> topic.awaitTiered(0));
        loseEpochs(2, "cordon-three", "cordon-two", "gone-late");
        loseEpochs(3, "gone-whole");
        assertThat(new ReplicasCommandLine(shell, "*").list()).hasSize(4);
        // The cure saves its assignments in __consumer_offsets, which Kafka could not create beside a cordoned broker.
        Kafka.answer(
                shared.cluster().admin().listConsumerGroupOffsets("any").partitionsToOffsetAndMetadata(),
                "creating the topic of the groups' offsets");
    }

    private void create(String name, String minInSync, Integer... replicas) {
        TieredTopic topic = shared.create(TopicSpec.named(name, replicas).with("min.insync.replicas", minInSync));
        Ledger ledger = new Ledger(topic, 0);
        topics.put(name, topic);
        ledgers.put(name, ledger);
        ledger.write(RECORDS);
    }

    private void loseEpochs(int id, String... names) throws IOException {
        Broker broker = shared.cluster().broker(id);
        broker.stop();
        for (String name : names) {
            Files.delete(broker.data().resolve(name + "-0/leader-epoch-checkpoint"));
        }
        shared.withAllBrokers();
        topics.forEach((name, topic) -> topic.awaitInSync(0, Set.copyOf(replicasOf(name))));
    }

    private void cureBesideCordonedBrokers() throws IOException {
        cordon(2);
        String advice = cure("cordon-*").exits(1).output();
        assertThat(advice).contains("cannot cure cordon-two-0: broker 2 is cordoned");
        assertThat(replicasOf("cordon-two")).containsExactly(1, 2);
        shell.run(ReplicasCommandLine.advised(advice, "kafka-configs.sh"));

        cordon(3);
        advice = cure("cordon-*").exits(1).output();
        assertThat(advice).contains("cannot cure cordon-three-0: broker 3 is cordoned", "cured 1 of 2 partitions");
        assertThat(replicasOf("cordon-three")).containsExactly(1, 2, 3);
        assertThatItIsWholeOn("cordon-two", 1, 2);
        shell.run(ReplicasCommandLine.advised(advice, "kafka-configs.sh"));

        cure("cordon-*").exits(0);
        assertThatItIsWholeOn("cordon-three", 1, 2, 3);
    }

    private void cordon(int id) {
        ConfigResource broker = new ConfigResource(ConfigResource.Type.BROKER, Integer.toString(id));
        AlterConfigOp all = new AlterConfigOp(new ConfigEntry("cordoned.log.dirs", "*"), AlterConfigOp.OpType.SET);
        Kafka.answer(
                shared.cluster()
                        .admin()
                        .incrementalAlterConfigs(Map.of(broker, List.of(all)))
                        .all(),
                "cordoning");
    }

    private void cureAfterABrokerHasGone() throws IOException {
        Broker leaving = shared.cluster().broker(2);
        leaving.storage().of("gone-late").failAt(StoragePoint.BEFORE_INDEX_READ);
        assertThat(cure("gone-late").exits(1).output())
                .contains("cannot cure gone-late-0: the new replica on broker 2");

        leaving.kill();
        shared.cluster().awaitDown(leaving);
        topic("gone-whole").awaitInSync(0, Set.of(1, 3));
        assertThatTheEligibleLeaderIsKnown();
        ShelfmarkCommand auditor = ShelfmarkCommand.in(
                directory,
                shared.catalogue().auditorSettings(),
                shared.cluster().bootstrapServers());
        auditor.run("check", "--quick", "--only", "GAP", "--topic", "gone-*").exits(0);
        assertThat(cure("gone-*").exits(1).output())
                .contains("cannot cure gone-whole-0: broker 2 is down", "Start broker 2.");

        Kafka.answer(shared.cluster().admin().unregisterBroker(2).all(), "unregistering a broker");
        shell.run(ReplicasCommandLine.advised(cure("gone-*").exits(1).output(), "kafka-"));
        topic("gone-whole").configure("min.insync.replicas", "1");
        cure("gone-*").exits(0);

        assertThatItIsWholeOn("gone-whole", 1, 3);
        assertThatItIsWholeOn("gone-late", 1, 3);
    }

    /** The cure relies on seeing which replicas Kafka would elect although they are out of sync. */
    private void assertThatTheEligibleLeaderIsKnown() {
        KafkaConnection connection = new KafkaConnection(shared.cluster().bootstrapServers(), new Properties());
        try (KafkaBrokers brokers = new KafkaBrokers(connection, notice -> {})) {
            assertThat(brokers.replicas().assignments(List.of("healthy")).values())
                    .hasSize(2)
                    .allSatisfy(partition -> assertThat(partition.eligible())
                            .isEqualTo(shared.kafka().isBefore("4.1") ? Set.of() : Set.of(2)));
        }
    }

    private void assertThatItIsWholeOn(String name, Integer... replicas) throws IOException {
        assertThat(replicasOf(name)).containsExactly(replicas);
        assertThat(new ReplicasCommandLine(shell, name).list()).isEmpty();
        assertThat(Objects.requireNonNull(ledgers.get(name))
                        .verify(0, "read_uncommitted")
                        .records())
                .isEqualTo(RECORDS);
    }

    private ShelfmarkCommand.Result cure(String pattern) throws IOException {
        return new ReplicasCommandLine(shell, pattern).cure();
    }

    private List<Integer> replicasOf(String name) {
        return ReplicasCommandLine.replicasOf(topic(name));
    }

    private TieredTopic topic(String name) {
        return Objects.requireNonNull(topics.get(name));
    }
}
