package dev.shelfmark.compat.broker.joins;

import static dev.shelfmark.compat.broker.TwoBrokers.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.Broker;
import dev.shelfmark.compat.broker.FileTrees;
import dev.shelfmark.compat.broker.GuideShell;
import dev.shelfmark.compat.broker.Kafka;
import dev.shelfmark.compat.broker.KafkaDistribution;
import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.StalledJoins;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.assumptions.ClusterUnderTest;
import dev.shelfmark.compat.broker.monitor.Accidents;
import dev.shelfmark.compat.broker.monitor.WatchedCluster.Manager;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.common.config.ConfigResource;

/**
 * Two brokers, with a topic for each way in which the leader epochs of broker 2 can come to begin after the log start
 * offset. The topics are prepared together, so that they share one kill of that broker.
 */
final class LateEpochsCluster implements AutoCloseable {

    static final int HEALTHY = 1;
    static final int LATE = 2;
    static final int RECORDS = 200;

    /** Compaction or a deletion removes the records before this offset, which lies within the first segment. */
    static final int FIRST_KEPT = 15;

    private static final int RECORDS_PER_DAY = 52;

    private final Manager manager;
    private final ClusterUnderTest brokers;
    private final Map<String, Log> logs = new HashMap<>();

    /** A topic, and the records that it must have. */
    record Log(TieredTopic topic, Ledger ledger, ReplicasCommandLine replicas) {

        /** Dates the records so that the healthy broker puts 260 of them into a large segment, and the late broker 104. */
        void writeDatedUpTo(int end) {
            while (ledger.size() < end) {
                int count = Math.min(end - ledger.size(), RECORDS_PER_DAY - ledger.size() % RECORDS_PER_DAY);
                ledger.write(
                        count,
                        Duration.ofDays(1L + ledger.size() / RECORDS_PER_DAY).toMillis());
            }
        }

        void elect(int leader) {
            topic.lead(0, leader, List.of(leader, leader == LATE ? HEALTHY : LATE));
        }

        Path lateEpochsFile() {
            return topic.cluster().broker(LATE).data().resolve(topic.partition(0) + "/leader-epoch-checkpoint");
        }

        void awaitLateDiskFrom(long offset) {
            eventually(
                    "the late broker's disk to begin at " + offset,
                    () -> assertThat(topic.cluster().broker(LATE).baseOffsets(topic.partition(0)))
                            .startsWith(offset));
        }
    }

    LateEpochsCluster(KafkaDistribution kafka, Manager manager) {
        this.manager = manager;
        this.brokers = new ClusterUnderTest(kafka, "late-epochs", parts -> start(parts, manager));
    }

    boolean hasPlugin() {
        return manager == Manager.SHELFMARK;
    }

    private static TestCluster start(ClusterUnderTest parts, Manager manager) {
        TestCluster.Builder builder = TestCluster.builder()
                .kafka(parts.kafka())
                .brokers(2)
                .brokerConfig("log.cleaner.backoff.ms", "500")
                // So that the kill always comes before the next checkpoint.
                .brokerConfig("log.flush.start.offset.checkpoint.interval.ms", "3600000");
        Map<String, String> replicated = new HashMap<>(TestCluster.KAFKAS_CATALOGUE);
        replicated.put("rlmm.config.remote.log.metadata.topic.replication.factor", "2");
        return manager == Manager.KAFKA
                ? builder.catalogue(replicated).start()
                : builder.catalogue(parts.catalogue().brokerProperties()).startAsNew(parts.catalogue());
    }

    void prepareTopics() throws IOException {
        tierAfterCompaction("compacted", HEALTHY);
        tierAfterCompaction("late-upload", LATE);
        Log lostFile = withDifferentSegments("lost-file");
        Log trimmed = tiered("trimmed", LATE);
        Log halfJoined = tiered("half-joined", HEALTHY);
        Log lostEverywhere = tiered("lost-everywhere", LATE);
        Log expired = withDifferentSegments("expired");
        expired.topic().moveTo(0, List.of(LATE));
        expired.topic().await(0, "uploaded with an overlap", now -> now.latestTiered() == 831);

        Path objects = Accidents.objectsOf(halfJoined.topic());
        Path outOfReach = Files.move(objects, brokers.cluster().directory().resolve("out-of-reach"));
        beginToJoin(halfJoined, HEALTHY, LATE);
        Accidents.deleteRecordsBefore(trimmed.topic(), FIRST_KEPT);
        eventually(
                "the epochs to follow the deletion",
                () -> assertThat(trimmed.lateEpochsFile()).content().contains("0 " + FIRST_KEPT));
        expireBefore780(expired);

        Broker late = brokers.cluster().broker(LATE);
        killBetweenAttemptsToJoin(late, halfJoined);
        Files.move(outOfReach, objects);
        // Without its note, the half-joined replica is like one that was late before the plugin noted joins.
        Files.deleteIfExists(new StalledJoins(late).notes());
        Files.delete(lostFile.lateEpochsFile());
        Files.delete(lostEverywhere.lateEpochsFile());
        // The broker now recovers epochs from all its segments, whenever its last checkpoint was.
        Files.delete(late.data().resolve("recovery-point-offset-checkpoint"));
        brokers.cluster().awaitDown(late);
        brokers.withAllBrokers();
    }

    /** A replica that joins after a compaction begins its epochs with the first record that is left. */
    private void tierAfterCompaction(String name, int firstUploader) {
        Log log = create(TopicSpec.named(name, HEALTHY)
                .with("remote.storage.enable", "false")
                .with("cleanup.policy", "compact")
                .with("min.cleanable.dirty.ratio", "0"));
        // Compaction would keep the last batch of an idempotent producer.
        Map<String, String> plain = new HashMap<>(brokers.cluster().clientSettings());
        plain.put("enable.idempotence", "false");
        try (Ledger withTheSameKeys = new Ledger(log.topic(), 0, plain)) {
            withTheSameKeys.write(FIRST_KEPT);
        }
        log.ledger().write(RECORDS);
        eventually("the compaction of " + name, log.ledger()::verify);

        log.topic().configure("cleanup.policy", "delete");
        log.elect(firstUploader);
        log.topic().configure("remote.storage.enable", "true");
        log.awaitLateDiskFrom(log.topic().awaitTiered(0).localStart());
    }

    /** The healthy broker uploads 0-259, 260-519 and 520-779, and the other broker's disk then begins at 728. */
    private Log withDifferentSegments(String name) {
        rollAfter(Duration.ofDays(4), HEALTHY);
        rollAfter(Duration.ofDays(1), LATE);
        Log log = create(TopicSpec.named(name, HEALTHY, LATE).with("internal.segment.bytes", "1048576"));
        log.writeDatedUpTo(900);
        assertThat(log.topic().awaitTiered(0).latestTiered()).isEqualTo(779);
        log.awaitLateDiskFrom(728);
        return log;
    }

    /** Offset 779 is the last of day 15, so the expiry ends within the segment 728-831. */
    private static void expireBefore780(Log log) {
        long retentionMs =
                System.currentTimeMillis() - Duration.ofDays(15).plusHours(1).toMillis();
        log.topic().configure("retention.ms", Long.toString(retentionMs));
        eventually("the expiry", () -> assertThat(log.topic().remoteSegments(0)).hasSize(1));
        eventually(
                "the epochs to follow the expiry",
                () -> assertThat(log.lateEpochsFile()).content().contains("0 780"));
    }

    private void rollAfter(Duration age, int broker) {
        ConfigResource resource = new ConfigResource(ConfigResource.Type.BROKER, Integer.toString(broker));
        AlterConfigOp change = new AlterConfigOp(
                new ConfigEntry("log.roll.ms", Long.toString(age.toMillis())), AlterConfigOp.OpType.SET);
        Kafka.answer(
                brokers.cluster()
                        .admin()
                        .incrementalAlterConfigs(Map.of(resource, List.of(change)))
                        .all(),
                "setting log.roll.ms");
    }

    /** A new replica skips the tiered offsets first, and only then tries to read their epochs from the bucket. */
    private void beginToJoin(Log log, Integer... replicas) {
        var move = Map.of(log.topic().partition(0), Optional.of(new NewPartitionReassignment(List.of(replicas))));
        Kafka.answer(brokers.cluster().admin().alterPartitionReassignments(move).all(), "adding a replica");
        // Without this checkpoint, the replica would begin anew after the kill.
        Path highWatermarks = brokers.cluster().broker(LATE).data().resolve("replication-offset-checkpoint");
        String entry = log.topic().name() + " 0 " + log.topic().offsets(0).localStart();
        eventually(
                "the new replica's high watermark",
                () -> assertThat(highWatermarks).content().contains(entry));
    }

    /** Each attempt replaces the replica's only segment, and a replica that restarts without one begins anew. */
    private static void killBetweenAttemptsToJoin(Broker late, Log log) {
        long joinsAt = log.topic().offsets(0).localStart();
        eventually("the joining replica to have its segment", () -> {
            late.resume();
            late.pause();
            assertThat(late.baseOffsets(log.topic().partition(0))).containsExactly(joinsAt);
        });
        late.kill();
    }

    private Log tiered(String name, int broker) {
        Log log = create(TopicSpec.named(name, broker));
        log.ledger().write(RECORDS);
        log.topic().awaitTiered(0);
        return log;
    }

    private Log create(TopicSpec spec) {
        TieredTopic topic = brokers.create(spec);
        GuideShell shell = new GuideShell(
                topic.cluster(), brokers.kafka(), topic.cluster().directory().resolve("guide"));
        Log log = new Log(topic, new Ledger(topic, 0), new ReplicasCommandLine(shell, topic.name()));
        logs.put(spec.name(), log);
        return log;
    }

    Log log(String topic) {
        return Objects.requireNonNull(logs.get(topic), topic);
    }

    /** Returns the options with which a command reaches the brokers and their metadata. */
    String options() {
        String options = " --bootstrap-server " + brokers.cluster().bootstrapServers();
        if (manager == Manager.KAFKA) {
            return options;
        }
        Path config = brokers.cluster().directory().resolve("auditor.properties");
        if (!Files.exists(config)) {
            FileTrees.writeProperties(config, brokers.catalogue().auditorSettings());
        }
        return options + " --config " + config;
    }

    @Override
    public void close() {
        logs.values().forEach(log -> log.ledger().close());
        brokers.close();
    }

    @Override
    public String toString() {
        return brokers + " with the manager of " + manager;
    }
}
