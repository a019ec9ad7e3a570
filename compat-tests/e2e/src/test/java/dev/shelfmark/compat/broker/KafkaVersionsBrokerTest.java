package dev.shelfmark.compat.broker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.plugin.broker.BrokerThread;
import dev.shelfmark.plugin.broker.LogDirectories;
import dev.shelfmark.store.PartitionKey;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The plugin on real brokers of each supported release of Kafka. {@code -Dcompat.kafka.versions=4.0.2} names others. */
@Tag("long-kafka")
@Timeout(900)
final class KafkaVersionsBrokerTest {

    private static final String VERSIONS =
            System.getProperty("compat.kafka.versions", "3.9.2,4.0.2,4.1.2,4.2.1,4.3.1,4.4.0");

    @BeforeAll
    static void skip() {
        SkippedBackEnds.abortIfNamed("postgres");
    }

    static Stream<String> versions() {
        return Stream.of(VERSIONS.split(",", -1));
    }

    @ParameterizedTest
    @MethodSource("versions")
    void readsBackWhatItTieredAfterAKillAndARestart(String version) throws IOException {
        try (JdbcCatalogue catalogue = JdbcCatalogue.start();
                TestCluster cluster = TestCluster.builder()
                        .brokers(2)
                        .kafka(KafkaDistribution.release(version))
                        .catalogue(catalogue.brokerProperties())
                        .brokerConfig(RetentionBySizeBrokerTest.SHORT_WRITE_TIMEOUT)
                        .startAfter(catalogue::register)) {
            Broker broker = cluster.broker(1);
            TopicSpec spec = KafkaDistribution.release(version).suiting(TopicSpec.named("history", 1));
            // This comes first, because the trail's logger must exist before the plugin has had anything to log.
            TieredTopic replicated = new TrailWalk(cluster, KafkaDistribution.release(version)).run();
            TieredTopic topic = cluster.create(spec);
            try (Ledger ledger = new Ledger(topic, 0)) {
                tierMore(topic, ledger);

                broker.kill();
                broker.start();
                cluster.awaitUp(broker);
                ledger.verify();
                tierMore(topic, ledger);

                TieredTopic both = inBothTiers(cluster, spec, "both");
                TieredTopic expiring = inBothTiers(cluster, spec, "expiring");
                expiring.configure("retention.bytes", "-1");
                broker.stop();
                assertShutdownStopsNoPartition(broker, topic, replicated);
                assertFilesAreUnderstood(broker, topic);
                catalogue.stop();
                broker.start();
                cluster.awaitUp(broker);
                catalogue.resume();
                ledger.verify();
                assertExpiresWithoutCopying(expiring);
                assertNothingCountsTwice(both);
                tierMore(topic, ledger);

                ledger.commit(60).abort(70).write(200);
            }
            ReadingScenarios.assertReadsAsAConsumer(topic, topic.awaitTiered(0).latestTiered());
            RetentionBySizeBrokerTest.assertRetentionIsExact(catalogue, cluster, KafkaDistribution.release(version));
            assertThreadsAreRecognised(broker);
            topic.delete();
            TwoBrokers.eventually(
                    "the remote tier to be empty",
                    () -> assertThat(topic.remoteSegments(0)).isEmpty());
            assertOtherLogDirectoriesAreFound(cluster, spec);
        }
    }

    /** Returns a topic whose segments are in both tiers, and which exceeds its limit only if they count twice. */
    private static TieredTopic inBothTiers(TestCluster cluster, TopicSpec spec, String name) {
        TieredTopic topic = cluster.create(new TopicSpec(name, spec.replicas(), spec.config())
                .with("local.retention.bytes", "-2")
                .with("local.retention.ms", "-2"));
        try (Ledger ledger = new Ledger(topic, 0)) {
            ledger.write(600);
        }
        TwoBrokers.eventually(
                "all closed segments to be tiered",
                () -> assertThat(topic.remoteSegments(0))
                        .hasSize(cluster.broker(1)
                                        .baseOffsets(topic.partition(0))
                                        .size()
                                - 1));
        int bytes = topic.remoteSegments(0).size() * TopicSpec.SEGMENT_BYTES;
        topic.configure("retention.bytes", Integer.toString(bytes * 3 / 2));
        topic.configure("remote.log.copy.disable", "true");
        return topic;
    }

    /** Before 4.4, a restarted leader never asks for the highest tiered offset while copying is disabled. */
    private static void assertExpiresWithoutCopying(TieredTopic topic) {
        int segments = topic.remoteSegments(0).size();
        Kafka.answer(
                topic.cluster()
                        .admin()
                        .deleteRecords(Map.of(topic.partition(0), RecordsToDelete.beforeOffset(200)))
                        .all(),
                "deleting records");
        TwoBrokers.eventually(
                "the segments below the log start to be deleted",
                () -> assertThat(topic.remoteSegments(0)).hasSizeBetween(segments / 2, segments - 1));

        topic.configure("retention.ms", "1");
        TwoBrokers.eventually(
                "all segments to expire",
                () -> assertThat(topic.remoteSegments(0)).isEmpty());
    }

    /** Before 4.4, a new leader counts segments that are in both tiers twice until it begins to copy (KAFKA-20732). */
    private static void assertNothingCountsTwice(TieredTopic topic) {
        SingleBroker.stays(
                "the log start", () -> assertThat(topic.offsets(0).start()).isZero());
        int bytes = topic.remoteSegments(0).size() * TopicSpec.SEGMENT_BYTES;
        topic.configure("retention.bytes", Integer.toString(bytes * 4 / 5));
        topic.configure("remote.log.copy.disable", "false");
        topic.await(0, "shortened", now -> now.start() > 0);
        SingleBroker.stays(
                "the log start", () -> assertThat(topic.offsets(0).start()).isLessThan(200));
    }

    private static void tierMore(TieredTopic topic, Ledger ledger) {
        int before = topic.remoteSegments(0).size();
        ledger.write(400);
        topic.awaitTiered(0);
        assertThat(topic.remoteSegments(0)).hasSizeGreaterThan(before);
        ledger.verify();
    }

    /** The journal forgets the uploads of a stopped partition, so a restarted broker would not notice their loss. */
    private static void assertShutdownStopsNoPartition(Broker broker, TieredTopic... topics) throws IOException {
        List<String> journal = Files.readAllLines(broker.journal());
        for (TieredTopic topic : topics) {
            assertThat(journal)
                    .filteredOn(line -> line.contains(" " + topic.id() + " "))
                    .map(line -> line.split(" ", -1)[1])
                    .as(
                            "the journal's entries for %s. If one is STOPPED, Kafka calls onStopPartitions at shutdown",
                            topic)
                    .contains("UPLOADS")
                    .isSubsetOf("UPLOADS", "WATERMARK");
        }
    }

    private static void assertFilesAreUnderstood(Broker broker, TieredTopic topic) throws IOException {
        long firstLocalOffset = broker.baseOffsets(topic.partition(0)).get(0);
        LogDirectories logs = new LogDirectories(broker.data(), broker.id());
        PartitionKey key = new PartitionKey(topic.cluster().clusterId(), KafkaMapping.uuid(topic.id()), 0);
        assertThat(logs.lastRemoteOffset(topic.name(), key).offset()).isEqualTo(firstLocalOffset - 1);
        assertThat(logs.logStart(topic.name(), key).offset()).isZero();
        assertThat(logs.countTieredLogs())
                .as("this topic and that of the trail")
                .isEqualTo(2);
    }

    /** The broker gets a new first log directory, and so a new journal, which takes a watermark from the second. */
    private static void assertOtherLogDirectoriesAreFound(TestCluster cluster, TopicSpec spec) throws IOException {
        Broker broker = cluster.broker(1);
        TieredTopic topic = cluster.create(new TopicSpec("second", spec.replicas(), spec.config()));
        Path first = Files.createDirectory(broker.data().resolveSibling("new-disk"));
        assertThat(new LogDirectories(first, broker.id())
                        .containing(broker.data().resolve("state")))
                .isPresent();
        try (Ledger ledger = new Ledger(topic, 0)) {
            tierMore(topic, ledger);
            broker.stop();
            long lastRemoteOffset = broker.baseOffsets(topic.partition(0)).get(0) - 1;
            Files.write(
                    first.resolve("meta.properties"),
                    Files.readAllLines(broker.data().resolve("meta.properties")).stream()
                            .filter(line -> !line.startsWith("directory.id"))
                            .toList());
            broker.configure("log.dirs", first + "," + broker.data());
            broker.configure("metadata.log.dir", broker.data().toString());
            broker.start();
            cluster.awaitUp(broker);

            ledger.verify();
            TwoBrokers.eventually(
                    "the watermark from Kafka's files",
                    () -> assertThat(first.resolve("shelfmark-journal"))
                            .content()
                            .containsPattern("WATERMARK " + topic.id() + " 0 \\d+ 0 0:" + lastRemoteOffset + " "));
        }
    }

    private static void assertThreadsAreRecognised(Broker broker) {
        assertThat(broker.threadNames())
                .filteredOn(name -> !name.startsWith("shelfmark-"))
                .map(BrokerThread::named)
                .contains(BrokerThread.REMOTE_READER, BrokerThread.COPY, BrokerThread.RETENTION, BrokerThread.METADATA);
    }
}
