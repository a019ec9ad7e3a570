package dev.shelfmark.compat.broker;

import static dev.shelfmark.compat.broker.TwoBrokers.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.catalogue.rules.MetadataEvent;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import dev.shelfmark.compat.harness.WriteFault;
import dev.shelfmark.compat.remote.StoragePoint;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.common.TopicIdPartition;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The histories in which Kafka's sum of sizes is wrong. In each, the log start offset must end up exactly where the limit puts it. */
@Tag("long")
@Timeout(900)
final class RetentionCasesBrokerTest {

    private static final int RECORDS = 800;

    /** Retention races with the copy task once for each partition at each start. */
    private static final int RACING_TOPICS = 5;

    private static final int RESTARTS = 2;

    @TempDir
    private Path directory;

    @BeforeAll
    static void skip() {
        SkippedBackEnds.abortIfNamed("postgres");
    }

    /** These releases differ in what they count, in how often they add up sizes, and in who asks for the highest offset. */
    static Stream<String> versions() {
        return KafkaVersionsBrokerTest.versions().filter(version -> !version.matches("4\\.[0-2]\\..*"));
    }

    @ParameterizedTest
    @MethodSource("versions")
    void retentionGivesUpExactlyWhatTheLimitRequires(String version) {
        try (Cases cases = new Cases(KafkaDistribution.release(version))) {
            List<Log> racing = new ArrayList<>();
            for (int i = 0; i < RACING_TOPICS; i++) {
                racing.add(cases.inBothTiersAndWithinItsLimit("racing-" + i));
            }
            Log uncopied = cases.inBothTiersAndWithinItsLimit("uncopied");
            uncopied.topic.configure("remote.log.copy.disable", "true");

            cases.theStorageRefusesDeletions();
            cases.theDatabaseRefusesUpdates();
            cases.aKillSetsTheLogStartBack();
            cases.restartWithoutAFollowersPoll();
            cases.aSegmentLiesWithinAnother();

            for (Log log : racing) {
                log.assertStartsAt(0);
                log.limitToSegmentsFrom(2);
                log.awaitNoRowsBefore(2);
            }
            cases.copyingIsDisabled(uncopied);
        }
    }

    /** A change that was once proposed for Kafka. Retention then deletes every unfinished upload that it is not copying. */
    @Test
    void aKafkaThatRemovesUnfinishedUploadsEarlyKeepsAllRecords() throws IOException {
        // In a class file, each name follows its length.
        KafkaDistribution changed = new ChangedKafka(directory)
                .replace("\0\026DELETE_SEGMENT_STARTED", "\0\024COPY_SEGMENT_STARTED", "$RLMExpirationTask.class");
        try (Cases cases = new Cases(changed)) {
            TieredTopic topic = cases.cluster.create(TopicSpec.named("orders", 1));
            try (Ledger ledger = new Ledger(topic, 0)) {
                ledger.write(RECORDS);
                topic.awaitTiered(0);
                Log log = new Log(cases.catalogue, topic);

                cases.cluster.restart(cases.broker);

                // This shows that the change works, and that retention has run since the start.
                TieredTopic empty = cases.cluster.create(TopicSpec.named("empty", 1));
                Log unfinished = new Log(cases.catalogue, empty);
                unfinished.write(new MetadataEvent.AddSegment(copyOf(log.segments.get(0), 0)));
                eventually(
                        "the unfinished upload to go",
                        () -> assertThat(unfinished.liveRows()).isEmpty());
                assertThat(log.liveRows()).isEqualTo(log.segments);
                assertThat(ledger.verify().records()).isEqualTo(RECORDS);
            }
        }
    }

    private static SegmentRecord copyOf(SegmentRecord segment, int fewerRecords) {
        return SegmentRecord.builder(
                        UUID.randomUUID(),
                        segment.startOffset(),
                        segment.endOffset() - fewerRecords,
                        segment.leaderEpochs())
                .state(SegmentState.COPY_SEGMENT_STARTED)
                .maxTimestampMs(segment.maxTimestampMs())
                .sizeInBytes(segment.sizeInBytes())
                .build();
    }

    /** One broker, on which the cases run one after the other. */
    private final class Cases implements AutoCloseable {
        private final KafkaDistribution kafka;
        private final JdbcCatalogue catalogue = JdbcCatalogue.start();
        private final TestCluster cluster;
        private final Broker broker;

        Cases(KafkaDistribution kafka) {
            this.kafka = kafka;
            this.cluster = TestCluster.builder()
                    .kafka(kafka)
                    .catalogue(catalogue.brokerProperties())
                    .brokerConfig("rlmm.config.write.timeout.ms", "2000")
                    // So that a kill always sets the log start offset back.
                    .brokerConfig("log.flush.start.offset.checkpoint.interval.ms", "3600000")
                    .startAfter(catalogue::register);
            this.broker = cluster.broker(1);
        }

        Log onlyTiered(String name) {
            TieredTopic topic = filled(TopicSpec.named(name, 1));
            topic.awaitTiered(0);
            return new Log(catalogue, topic);
        }

        Log inBothTiers(String name) {
            TieredTopic topic = filled(TopicSpec.named(name, 1).with("local.retention.bytes", "-2"));
            long active = Collections.max(broker.baseOffsets(topic.partition(0)));
            topic.await(0, "uploaded", now -> now.latestTiered() + 1 == active);
            return new Log(catalogue, topic);
        }

        /** Such a log exceeds its limit only if its segments count twice. */
        Log inBothTiersAndWithinItsLimit(String name) {
            Log log = inBothTiers(name);
            log.topic.configure("retention.bytes", Long.toString(log.bytesFrom(0) * 4 / 3));
            return log;
        }

        private TieredTopic filled(TopicSpec spec) {
            TieredTopic topic = cluster.create(kafka.suiting(spec));
            try (Ledger ledger = new Ledger(topic, 0)) {
                ledger.write(RECORDS);
            }
            return topic;
        }

        void theStorageRefusesDeletions() {
            Log limited = onlyTiered("limited");
            Log cut = onlyTiered("cut");
            Log turnedOff = inBothTiers("turned-off");
            Set<String> oldObjects = turnedOff.topic.remoteSegments(0);
            broker.storage().failAt(StoragePoint.BEFORE_DELETE);

            limited.limitToSegmentsFrom(4);
            cut.deleteRecordsBefore(8);
            cut.awaitFailedCycles();
            cut.limitToSegmentsFrom(4);
            turnOffAndOn(turnedOff);
            for (int restarts = 0; restarts <= RESTARTS; restarts++) {
                if (restarts > 0) {
                    cluster.restart(broker);
                }
                limited.awaitFailedCycles();
                limited.assertStartsAt(4);
                cut.assertStartsAt(8);
            }

            broker.storage().release(StoragePoint.BEFORE_DELETE);
            limited.awaitNoRowsBefore(4);
            cut.awaitNoRowsBefore(8);
            if (!kafka.version().startsWith("3.9")) {
                eventually(
                        "the old objects to go",
                        () -> assertThat(turnedOff.topic.remoteSegments(0))
                                .hasSameSizeAs(oldObjects)
                                .doesNotContainAnyElementsOf(oldObjects));
            }
            turnedOff.assertStartsAt(0);
        }

        private void turnOffAndOn(Log log) {
            log.topic.configure("remote.log.delete.on.disable", "true");
            log.topic.configure("remote.storage.enable", "false");
            eventually(
                    "the deletion to fail",
                    () -> assertThat(broker.logLines("Error while stopping the partition"))
                            .isNotEmpty());
            log.topic.configure("remote.storage.enable", "true");
            eventually(
                    "the new uploads",
                    () -> assertThat(log.liveRows())
                            .filteredOn(SegmentRecord::finished)
                            .hasSameSizeAs(log.segments));
        }

        void theDatabaseRefusesUpdates() {
            Log log = onlyTiered("unrecorded");
            WriteFault.Injection lock = catalogue.inject(WriteFault.LOCKED);
            try (lock) {
                log.limitToSegmentsFrom(4);
                log.awaitFailedCycles();
                log.assertStartsAt(4);

                cluster.restart(broker);
                log.awaitFailedCycles();
                log.assertStartsAt(4);
            }
            log.awaitNoRowsBefore(4);
        }

        void aKillSetsTheLogStartBack() {
            Log log = onlyTiered("killed");
            broker.storage().failAt(StoragePoint.BEFORE_DELETE);
            log.deleteRecordsBefore(8);
            log.awaitFailedCycles();
            broker.kill();
            broker.storage().release(StoragePoint.BEFORE_DELETE);
            broker.start();
            cluster.awaitUp(broker);
            log.topic.await(0, "set back", now -> now.start() < log.startOf(8));

            log.limitToSegmentsFrom(12);

            log.awaitNoRowsBefore(12);
        }

        /** A starting broker may follow its partitions for a moment, and would then learn the highest offsets from its polls. */
        void restartWithoutAFollowersPoll() {
            broker.stop();
            catalogue.stop();
            broker.start();
            cluster.awaitUp(broker);
            catalogue.resume();
        }

        /** Both segments count, as with Kafka's own manager, so the limit costs one segment more. */
        void aSegmentLiesWithinAnother() {
            Log log = onlyTiered("nested");
            SegmentRecord inner = copyOf(log.segments.get(10), 1).toBuilder()
                    .sizeInBytes(log.segments.get(4).sizeInBytes())
                    .build();
            log.write(new MetadataEvent.AddSegment(inner));
            log.write(
                    new MetadataEvent.UpdateSegment(inner.segmentId(), SegmentState.COPY_SEGMENT_FINISHED, null, 1, 0));

            log.limitToSegmentsFrom(4);

            log.awaitNoRowsBefore(5);

            // Retention must keep up when more records arrive, and pass both segments.
            try (Ledger ledger = new Ledger(log.topic, 0)) {
                ledger.write(RECORDS);
            }
            eventually(
                    "the log to shrink to its limit again",
                    () -> assertThat(log.liveRows())
                            .noneMatch(row -> row.startOffset() < RECORDS)
                            .hasSizeBetween(log.segments.size() - 6, log.segments.size() - 2));
        }

        /** Before 4.4, the restarted leader has never learned the highest tiered offset. */
        void copyingIsDisabled(Log log) {
            log.assertStartsAt(0);
            if (!kafka.version().startsWith("4.4")) {
                eventually(
                        "check to report the wait",
                        () -> assertThat(check()).contains("SAFEGUARD_OFF", "uncopied-0", "remote.log.copy.disable"));
                log.topic.configure("remote.log.copy.disable", "false");
                eventually("the report to end", () -> assertThat(check()).doesNotContain("remote.log.copy.disable"));
                log.topic.configure("remote.log.copy.disable", "true");
            }
            log.limitToSegmentsFrom(2);
            log.awaitNoRowsBefore(2);
        }

        private String check() {
            ShelfmarkCommand.in(directory, catalogue.ownerSettings(), cluster.bootstrapServers());
            String line = "check --topic uncopied --output json --config " + directory.resolve(ShelfmarkCommand.CONFIG);
            return ShelfmarkCommand.inProcess(Clock.systemUTC(), line.split(" ", -1))
                    .output();
        }

        @Override
        public void close() {
            cluster.close();
            catalogue.close();
        }
    }

    /** A partition that nobody writes to any more. Its methods name a segment by its position among the original ones. */
    private static final class Log {
        private final JdbcCatalogue catalogue;
        private final TieredTopic topic;
        private final Broker broker;
        private final List<SegmentRecord> segments;

        Log(JdbcCatalogue catalogue, TieredTopic topic) {
            this.catalogue = catalogue;
            this.topic = topic;
            this.broker = topic.leader(0);
            this.segments = liveRows();
        }

        List<SegmentRecord> liveRows() {
            return catalogue.records(topic.cluster().clusterId(), topic.id(), 0).stream()
                    .filter(row -> row.state().live())
                    .sorted(Comparator.comparingLong(SegmentRecord::startOffset))
                    .toList();
        }

        void write(MetadataEvent event) {
            catalogue.write(
                    topic.cluster().clusterId(), new TopicIdPartition(topic.id(), topic.partition(0)), List.of(event));
        }

        long startOf(int segment) {
            return segments.get(segment).startOffset();
        }

        long bytesFrom(int segment) {
            long active = Collections.max(broker.baseOffsets(topic.partition(0)));
            Path file = broker.data().resolve(String.format(Locale.ROOT, "%s/%020d.log", topic.partition(0), active));
            return file.toFile().length()
                    + segments.stream()
                            .skip(segment)
                            .mapToLong(SegmentRecord::sizeInBytes)
                            .sum();
        }

        void limitToSegmentsFrom(int segment) {
            topic.configure("retention.bytes", Long.toString(bytesFrom(segment)));
        }

        void deleteRecordsBefore(int segment) {
            var before = Map.of(topic.partition(0), RecordsToDelete.beforeOffset(startOf(segment)));
            Kafka.answer(topic.cluster().admin().deleteRecords(before).all(), "deleting records");
        }

        /** With Kafka's own manager, each of these cycles would move the log start offset further. */
        void awaitFailedCycles() {
            int before = failedCycles();
            eventually(
                    "four more cycles to fail", () -> assertThat(failedCycles()).isGreaterThanOrEqualTo(before + 4));
        }

        private int failedCycles() {
            return broker.logLines(":" + topic.partition(0) + " received error").size();
        }

        void assertStartsAt(int segment) {
            assertThat(topic.offsets(0).start())
                    .as("the log start of %s", topic.name())
                    .isEqualTo(startOf(segment));
        }

        void awaitNoRowsBefore(int segment) {
            eventually(
                    "the expired segments of " + topic.name() + " to go",
                    () -> assertThat(liveRows()).noneMatch(row -> row.endOffset() < startOf(segment)));
            assertStartsAt(segment);
        }
    }
}
