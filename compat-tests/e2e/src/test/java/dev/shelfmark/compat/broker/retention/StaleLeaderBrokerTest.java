package dev.shelfmark.compat.broker.retention;

import static dev.shelfmark.compat.broker.TwoBrokers.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertAll;

import dev.shelfmark.compat.broker.Broker;
import dev.shelfmark.compat.broker.FileTrees;
import dev.shelfmark.compat.broker.KafkaDistribution;
import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.ShelfmarkCommand;
import dev.shelfmark.compat.broker.SingleBroker;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.assumptions.KafkaScenarios;
import dev.shelfmark.compat.broker.catalogue.CatalogueServer;
import dev.shelfmark.compat.broker.catalogue.DynamoDbCatalogue;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import dev.shelfmark.compat.remote.StorageControl;
import dev.shelfmark.compat.remote.StoragePoint;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Broker 1 is cut off from Kafka and replaced by broker 2, but still reaches the database and the remote storage. */
@Tag("long-plugin")
public final class StaleLeaderBrokerTest {

    public static final String IN_TOUCH = "is in touch with its controller";

    @ParameterizedTest(name = "Kafka {0} on {1}")
    @CsvSource({"3.9.2, dynamodb", "4.4.0, postgres"})
    void aReplacedLeaderDoesNoHarmAndResumesByItself(String version, String store) {
        SkippedBackEnds.abortIfNamed(store);
        KafkaDistribution kafka = KafkaDistribution.release(version);
        try (CatalogueServer catalogue = store.equals("postgres") ? JdbcCatalogue.start() : DynamoDbCatalogue.start();
                TestCluster cluster = TestCluster.builder()
                        .kafka(kafka)
                        .brokers(2)
                        .cuttable()
                        .catalogue(catalogue.brokerProperties())
                        .startAfter(catalogue::register);
                Topics topics = new Topics(cluster, kafka)) {
            awaitReport(cluster.broker(1), IN_TOUCH);
            topics.startCountdown();

            cluster.network().cutOff(cluster.broker(1));
            topics.changeUnderTheNewLeader();
            topics.assertNothingIsLost();

            cluster.network().heal();
            topics.returnToTheOldLeader();
            topics.assertNothingIsLost();
            topics.assertTieringWorks();
        }
    }

    @Test
    void aCombinedNodeWithoutIdleRecordsKeepsTieringAndGetsANote(@TempDir Path directory) {
        SkippedBackEnds.abortIfNamed("postgres");
        try (SingleBroker node = new SingleBroker(JdbcCatalogue::start, Map.of("metadata.max.idle.interval.ms", "0"))) {
            node.catalogue().register(node.cluster().clusterId());
            TieredTopic topic = node.cluster().create(TopicSpec.named("quiet", 1));
            topic.configure("retention.bytes", Integer.toString(3 * TopicSpec.SEGMENT_BYTES));

            awaitReport(node.broker(), "cannot tell whether it is cut off");
            KafkaScenarios.write(topic, KafkaScenarios.RECORDS);

            topic.awaitTiered(0);
            topic.await(0, "shortened", now -> now.start() > 0);

            Path config = directory.resolve(ShelfmarkCommand.CONFIG);
            FileTrees.writeProperties(config, node.catalogue().ownerSettings());
            eventually(
                    "the note",
                    () -> assertThat(ShelfmarkCommand.inProcess(
                                            Clock.systemUTC(), "state", "--config", config.toString())
                                    .output())
                            .containsPattern("note: .*metadata.max.idle.interval.ms"));
        }
    }

    public static void awaitReport(Broker broker, String text) {
        eventually(
                broker + " to report that it " + text,
                () -> assertThat(broker.logLines("ControllerContact - "))
                        .last()
                        .asString()
                        .contains(text));
    }

    /** One topic for each thing that can happen during a cut. All begin with broker 1 as their leader. */
    static final class Topics implements AutoCloseable {
        /** Nearly fills the tenth segment, so that a few more records close it. */
        private static final int RECORDS = 430;

        /** Leaves time for the election, and for raising a limit afterwards. */
        private static final Duration UNTIL_EXPIRY = Duration.ofSeconds(40);

        private record Written(TieredTopic topic, Ledger ledger) {}

        private final TestCluster cluster;
        private final KafkaDistribution kafka;
        private final long timestamp = System.currentTimeMillis();
        private final List<Written> all = new ArrayList<>();
        private final StorageControl storageOfBacklog;
        private final Written expiring;
        private final Written extended;
        private final Written full;
        private final Written backlog;
        private final Written deleted;
        private final Written offAndOn;
        private final Written moved;
        private long retentionMs;

        Topics(TestCluster cluster, KafkaDistribution kafka) {
            this.cluster = cluster;
            this.kafka = kafka;
            storageOfBacklog = cluster.broker(1).storage().of("backlog");
            storageOfBacklog.pauseAt(StoragePoint.BEFORE_COPY);
            backlog = write(TopicSpec.named("backlog", 1, 2));
            expiring = write(TopicSpec.named("expiring", 1, 2));
            extended = write(TopicSpec.named("extended", 1, 2));
            full = write(KafkaScenarios.keptOnDisk("full", 1, 2));
            deleted = write(TopicSpec.named("recreated", 1, 2));
            offAndOn = write(KafkaScenarios.keptOnDisk("off-and-on", 1, 2));
            moved = write(TopicSpec.named("moved", 1, 2));

            expiring.ledger.write(RECORDS, timestamp + Duration.ofMinutes(30).toMillis());
            // One upload has begun before the cut, so one segment will be stored twice.
            limitSize(backlog, 2 * TopicSpec.SEGMENT_BYTES);
            // Kafka deletes a segment only if the excess is at least as large.
            limitSize(full, -TopicSpec.SEGMENT_BYTES / 4);
            full.topic.configure("local.retention.bytes", "1");
            List.of(expiring, extended, full, deleted, moved).forEach(written -> written.topic.awaitTiered(0));
            all.forEach(written -> written.topic.awaitInSync(0, Set.of(1, 2)));
        }

        private Written write(TopicSpec spec) {
            TieredTopic topic = cluster.create(kafka.suiting(spec));
            Written written = new Written(topic, new Ledger(topic, 0));
            all.add(written);
            written.ledger.write(RECORDS, timestamp);
            return written;
        }

        private static void limitSize(Written onDisk, int room) {
            long bytes = RetentionBySizeBrokerTest.localBytes(onDisk.topic);
            onDisk.topic.configure("retention.bytes", Long.toString(bytes + room));
        }

        /** Lets the first records of four topics expire during the cut. */
        void startCountdown() {
            retentionMs = System.currentTimeMillis() - timestamp + UNTIL_EXPIRY.toMillis();
            List.of(extended, moved, offAndOn, expiring)
                    .forEach(written -> written.topic.configure("retention.ms", Long.toString(retentionMs)));
            SingleBroker.stays(
                    "the records, while the brokers learn the limit",
                    () -> assertThat(expiring.topic.offsets(0).start()).isZero());
        }

        void changeUnderTheNewLeader() {
            all.forEach(written -> written.topic.awaitLeader(0, leader -> leader.id() == 2));
            List.of(extended, moved, offAndOn).forEach(written -> written.topic.configure("retention.ms", "-1"));
            // The harm is done only if the segments have left the new leader's cache before they expire there.
            expiring.topic.configure("retention.ms", Long.toString(retentionMs + 8_000));
            moved.topic.moveTo(0, List.of(2));
            storageOfBacklog.release(StoragePoint.BEFORE_COPY);
            full.ledger.write(20);
            recreate();
            turnTieringOffAndOn();
            backlog.topic.awaitTiered(0);

            Awaitility.await("the first records to expire, and several more cycles to run")
                    .during(Duration.ofSeconds(10))
                    .atMost(UNTIL_EXPIRY.multipliedBy(2))
                    .until(() -> !hasFirstSegment(expiring.topic));
        }

        private boolean hasFirstSegment(TieredTopic topic) {
            return FileTrees.names(cluster.remoteTier().resolve(topic.name() + "-" + topic.id() + "/0")).stream()
                    .anyMatch(name -> name.startsWith("0".repeat(20)));
        }

        private void recreate() {
            all.remove(deleted);
            deleted.ledger.close();
            deleted.topic.delete();
            awaitNoObjects(deleted.topic);
            write(TopicSpec.named(deleted.topic.name(), 2, 1)).topic.awaitTiered(0);
        }

        private void turnTieringOffAndOn() {
            KafkaScenarios.Ending.TIERING_TURNED_OFF.bringAbout(offAndOn.topic);
            awaitNoObjects(offAndOn.topic);
            offAndOn.topic.configure("remote.storage.enable", "true");
            offAndOn.ledger.write(RECORDS);
            offAndOn.topic.await(0, "uploaded again", now -> now.latestTiered() > RECORDS);
        }

        private static void awaitNoObjects(TieredTopic topic) {
            eventually(
                    "the objects of " + topic + " to go",
                    () -> assertThat(topic.remoteSegments(0)).isEmpty());
        }

        void returnToTheOldLeader() {
            cluster.awaitUp(cluster.broker(1));
            all.forEach(written -> written.topic.lead(0, 1, List.of(1, 2)));
            offAndOn.topic.configure("local.retention.bytes", "1");
            offAndOn.topic.awaitTiered(0);
        }

        void assertNothingIsLost() {
            assertAll(all.stream().map(written -> () -> {
                long start = written.topic.offsets(0).start();
                assertThat(start)
                        .as("the log start offset of %s", written.topic)
                        .isLessThanOrEqualTo(written.equals(expiring) ? RECORDS : 0);
                written.ledger.verify(start, "read_uncommitted");
            }));
        }

        void assertTieringWorks() {
            full.ledger.write(RECORDS);
            full.topic.awaitTiered(0);
            full.topic.await(0, "shortened", now -> now.start() > 0);
        }

        @Override
        public void close() {
            all.forEach(written -> written.ledger.close());
        }
    }
}
