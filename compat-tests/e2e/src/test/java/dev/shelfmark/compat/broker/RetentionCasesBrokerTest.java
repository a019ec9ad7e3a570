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
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The histories in which Kafka's sum of sizes is wrong. In each, the log start offset must end up exactly where the limit puts it. */
@Tag("long-kafka")
@Order(1) // It takes longest, and would otherwise run on its own at the end.
@Timeout(1500)
final class RetentionCasesBrokerTest {

    private static final int RECORDS = 800;

    /** Retention races with the copy task once for each partition at each start. */
    private static final int RACING_TOPICS = 5;

    private static final int RESTARTS = 2;
    private static final Duration RETENTION = Duration.ofDays(90);

    @TempDir
    private Path directory;

    @BeforeAll
    static void skip() {
        SkippedBackEnds.abortIfNamed("postgres");
    }

    /** These releases differ in what they count, in how often they add up sizes, and in who asks for the highest offset. */
    static Stream<KafkaDistribution> kafkas() {
        return KafkaVersionsBrokerTest.namedOr("3.9.2,4.3.1,4.4.0");
    }

    @ParameterizedTest
    @MethodSource("kafkas")
    void retentionGivesUpExactlyWhatTheLimitRequires(KafkaDistribution kafka) {
        try (Cases cases = new Cases(kafka, builder -> builder.brokers(2))) {
            List<Log> racing = new ArrayList<>();
            for (int i = 0; i < RACING_TOPICS; i++) {
                racing.add(cases.inBothTiersAndWithinItsLimit("racing-" + i));
            }
            Log uncopied = cases.inBothTiersAndWithinItsLimit("uncopied");
            uncopied.topic.configure("remote.log.copy.disable", "true");
            Log readOnly = cases.readOnlyAndFarFromItsLimit("read-only");
            cases.broker.leaveStrayLog(new TopicPartition("stray-low", 0), 0);
            cases.broker.leaveStrayLog(new TopicPartition("stray-high", 0), RECORDS / 2);

            cases.oneUploadCannotBeDeleted();
            cases.theStorageRefusesDeletions();
            cases.theMetricBelongsToAStrayLog();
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
            readOnly.expireTheOldRecords();
            readOnly.expireEverything();

            cases.aFollowerIsElectedWhileCopyingIsDisabled();
            cases.uncleanElectionsAbandonSegments();
        }
    }

    @Test
    void withTheProtectionOffKafkaGivesUpEveryTieredRecordAndCheckSaysWhy() {
        UnaryOperator<TestCluster.Builder> unprotected =
                builder -> builder.brokerConfig("rlmm.config.retention.protection.enable", "false");
        try (Cases cases = new Cases(KafkaDistribution.locate(), unprotected)) {
            Log log = cases.onlyTiered("orders");
            assertThat(cases.check().exits(0).output().lines())
                    .anySatisfy(line -> assertThat(line).startsWith("note:").contains("retention.protection.enable"));
            cases.broker.storage().failAt(StoragePoint.BEFORE_DELETE);

            log.limitToSegmentsFrom(4);

            log.topic.await(0, "all but empty", now -> now.start() >= log.startOf(log.segments.size() - 1));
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

    /** A cluster on which the cases run one after the other. Most need only its first broker. */
    private final class Cases implements AutoCloseable {
        private final KafkaDistribution kafka;
        private final JdbcCatalogue catalogue = JdbcCatalogue.start();
        private final TestCluster cluster;
        private final Broker broker;

        Cases(KafkaDistribution kafka) {
            this(kafka, UnaryOperator.identity());
        }

        Cases(KafkaDistribution kafka, UnaryOperator<TestCluster.Builder> changes) {
            this.kafka = kafka;
            TestCluster.Builder builder = TestCluster.builder()
                    .kafka(kafka)
                    .catalogue(catalogue.brokerProperties())
                    .brokerConfig("rlmm.config.write.timeout.ms", "2000")
                    // So that a kill always sets the log start offset back.
                    .brokerConfig("log.flush.start.offset.checkpoint.interval.ms", "3600000");
            this.cluster = changes.apply(builder).startAsNew(catalogue);
            this.broker = cluster.broker(1);
        }

        Log onlyTiered(String name) {
            TieredTopic topic = filled(TopicSpec.named(name, 1));
            topic.awaitTiered(0);
            return new Log(catalogue, topic);
        }

        Log inBothTiers(String name) {
            return inBothTiers(TopicSpec.named(name, 1));
        }

        private Log inBothTiers(TopicSpec spec) {
            TieredTopic topic = filled(spec.with("local.retention.bytes", "-2"));
            awaitUploads(topic);
            return new Log(catalogue, topic);
        }

        private static void awaitUploads(TieredTopic topic) {
            long active = Collections.max(topic.leader(0).baseOffsets(topic.partition(0)));
            topic.await(0, "uploaded", now -> now.latestTiered() + 1 == active);
        }

        /** The first half of the records is older than {@link #RETENTION}. */
        private Log halfOld(String name) {
            TieredTopic topic = cluster.create(kafka.suiting(TopicSpec.named(name, 1)));
            try (Ledger ledger = new Ledger(topic, 0)) {
                long old = System.currentTimeMillis() - RETENTION.plusDays(10).toMillis();
                ledger.write(RECORDS / 2, old).write(RECORDS / 2);
            }
            topic.awaitTiered(0);
            return new Log(catalogue, topic);
        }

        Log readOnlyAndFarFromItsLimit(String name) {
            Log log = halfOld(name);
            log.topic.configure("local.retention.bytes", "-2");
            log.topic.configure("retention.bytes", Long.toString(1L << 40));
            log.topic.configure("remote.log.copy.disable", "true");
            return log;
        }

        /** Such a log exceeds its limit only if its segments count twice. */
        Log inBothTiersAndWithinItsLimit(String name) {
            Log log = inBothTiers(name);
            log.topic.configure("retention.bytes", Long.toString(log.bytesFrom(0) * 4 / 3));
            return log;
        }

        private TieredTopic filled(TopicSpec spec) {
            TieredTopic topic = cluster.create(kafka.suiting(spec));
            write(topic, RECORDS);
            return topic;
        }

        private static void write(TieredTopic topic, int records) {
            try (Ledger ledger = new Ledger(topic, 0)) {
                ledger.write(records);
            }
        }

        void oneUploadCannotBeDeleted() {
            Log log = halfOld("locked");
            broker.storage().of("locked").lockNextUpload();
            write(log.topic, RECORDS / 8);
            log.topic.awaitTiered(0);
            if (!kafka.isBefore("4.0")) {
                log.awaitFailedCycles();
            }

            log.expireTheOldRecords();

            assertThat(log.liveRows()).filteredOn(row -> !row.finished()).hasSize(1);
        }

        /** The broker has started with these stray logs, so it never shows the metrics of the new topics. */
        void theMetricBelongsToAStrayLog() {
            for (Log log : List.of(onlyTiered("stray-low"), onlyTiered("stray-high"))) {
                broker.storage().failAt(StoragePoint.BEFORE_DELETE);
                log.limitToSegmentsFrom(2);
                log.awaitFailedCycles();
                log.assertStartsAt(2);
                broker.storage().release(StoragePoint.BEFORE_DELETE);
                log.awaitNoRowsBefore(2);

                WriteFault.Injection lock = catalogue.inject(WriteFault.LOCKED);
                try (lock) {
                    log.limitToSegmentsFrom(4);
                    log.awaitFailedCycles();
                    log.assertStartsAt(4);
                }
                log.awaitNoRowsBefore(4);
            }
        }

        void aFollowerIsElectedWhileCopyingIsDisabled() {
            Log log = inBothTiers(TopicSpec.named("elected", 1, 2));
            log.topic.configure("remote.log.copy.disable", "true");
            log.topic.lead(0, 2, List.of(2, 1));

            // The follower's segments may end at other offsets, so the limit is a segment less exact.
            log.limitToSegmentsFrom(4);

            log.topic.await(0, "shortened", now -> now.start() >= log.startOf(3));
            SingleBroker.stays(
                    "the log start",
                    () -> assertThat(log.topic.offsets(0).start()).isLessThanOrEqualTo(log.startOf(5)));
        }

        void uncleanElectionsAbandonSegments() {
            Log original = inBothTiers(TopicSpec.named("diverged", 1, 2));
            TieredTopic topic = original.topic;
            Set<SegmentRecord> abandoned = new HashSet<>();
            for (Broker stale : List.of(cluster.broker(2), broker)) {
                Broker leader = topic.leader(0);
                topic.awaitInSync(0, Set.of(1, 2));
                long divergence = topic.offsets(0).end();
                stale.stop();
                write(topic, RECORDS / 8);
                awaitUploads(topic);
                original.liveRows().stream()
                        .filter(row -> row.endOffset() >= divergence)
                        .forEach(abandoned::add);
                electUncleanly(topic, stale, leader);
                write(topic, RECORDS / 4);
                awaitUploads(topic);
            }
            Log log = new Log(catalogue, topic, abandoned);
            assertThat(abandoned).hasSizeGreaterThan(3);

            broker.storage().failAt(StoragePoint.BEFORE_DELETE);
            for (int first : List.of(4, 6)) {
                log.limitToSegmentsFrom(first);
                log.topic.await(0, "shortened", now -> now.start() >= log.startOf(first));
                log.awaitFailedCycles();
                log.assertStartsAt(first);
            }
            broker.storage().release(StoragePoint.BEFORE_DELETE);
            log.awaitNoRowsBefore(6);
        }

        private void electUncleanly(TieredTopic topic, Broker stale, Broker leader) {
            leader.stop();
            cluster.awaitDown(leader);
            stale.start();
            cluster.awaitUp(stale);
            var election = cluster.admin().electLeaders(ElectionType.UNCLEAN, Set.of(topic.partition(0)));
            Kafka.answer(election.partitions(), "an unclean election");
            topic.awaitLeader(0, stale::equals);
            leader.start();
            cluster.awaitUp(leader);
        }

        void theStorageRefusesDeletions() {
            Log limited = onlyTiered("limited");
            Log cut = onlyTiered("cut");
            Log turnedOff = inBothTiers("turned-off");
            Log shrunk = inBothTiers("shrunk");
            Set<String> oldObjects = turnedOff.topic.remoteSegments(0);
            broker.storage().failAt(StoragePoint.BEFORE_DELETE);

            limited.limitToSegmentsFrom(4);
            cut.deleteRecordsBefore(8);
            cut.awaitFailedCycles();
            cut.limitToSegmentsFrom(4);
            turnOffAndOn(turnedOff);
            turnOffAndOn(shrunk);
            for (int restarts = 0; restarts <= RESTARTS; restarts++) {
                if (restarts > 0) {
                    cluster.restart(broker);
                }
                limited.awaitFailedCycles();
                limited.assertStartsAt(4);
                cut.assertStartsAt(8);
            }
            shrunk.limitToSegmentsFrom(4);
            shrunk.topic.await(0, "shortened", now -> now.start() > 0);
            shrunk.awaitFailedCycles();
            shrunk.assertStartsAt(4);

            broker.storage().release(StoragePoint.BEFORE_DELETE);
            limited.awaitNoRowsBefore(4);
            cut.awaitNoRowsBefore(8);
            shrunk.awaitNoRowsBefore(4);
            if (!kafka.isBefore("4.0")) {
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
                            .anyMatch(line -> line.contains(log.topic.name())));
            log.topic.configure("remote.storage.enable", "true");
            eventually(
                    "the new uploads",
                    () -> assertThat(log.liveRows())
                            .filteredOn(SegmentRecord::finished)
                            .hasSameSizeAs(log.segments));
        }

        void theDatabaseRefusesUpdates() {
            Log log = onlyTiered("unrecorded");
            Log cut = onlyTiered("cut-unrecorded");
            WriteFault.Injection lock = catalogue.inject(WriteFault.LOCKED);
            try (lock) {
                cut.deleteRecordsBefore(8);
                cut.awaitFailedCycles();
                cut.limitToSegmentsFrom(4);
                log.limitToSegmentsFrom(4);
                log.awaitFailedCycles();
                log.assertStartsAt(4);

                cluster.restart(broker);
                log.awaitFailedCycles();
                log.assertStartsAt(4);
                cut.assertStartsAt(8);
            }
            log.awaitNoRowsBefore(4);
            cut.awaitNoRowsBefore(8);
        }

        void aKillSetsTheLogStartBack() {
            Log cut = onlyTiered("killed-cut");
            TieredTopic topic = cluster.create(kafka.suiting(TopicSpec.named("killed-limited", 1)));
            try (Ledger ledger = new Ledger(topic, 0)) {
                ledger.write(RECORDS);
                topic.awaitTiered(0);
                Log limited = new Log(catalogue, topic);
                broker.storage().failAt(StoragePoint.BEFORE_DELETE);
                cut.deleteRecordsBefore(8);
                limited.limitToSegmentsFrom(4);
                cut.awaitFailedCycles();
                limited.awaitFailedCycles();

                broker.kill();
                broker.storage().release(StoragePoint.BEFORE_DELETE);
                broker.start();
                cluster.awaitUp(broker);

                // Consumers cannot read the revived records, so these must expire again without waiting for new ones.
                limited.awaitNoRowsBefore(4);
                ledger.verify(topic.offsets(0).start(), "read_uncommitted");
            }
            cut.topic.await(0, "set back", now -> now.start() < cut.startOf(8));
            cut.limitToSegmentsFrom(12);
            cut.awaitNoRowsBefore(12);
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

        /** Before 4.3.2, the restarted leader has never learned the highest tiered offset. */
        void copyingIsDisabled(Log log) {
            log.assertStartsAt(0);
            if (kafka.isBefore("4.3") || kafka.version().matches("4\\.3\\.[01]")) {
                eventually(
                        "the warning",
                        () -> assertThat(broker.logLines("copy task has not run"))
                                .isNotEmpty());
            }
            check("--topic", "uncopied").exits(0);
            log.limitToSegmentsFrom(2);
            log.awaitNoRowsBefore(2);
        }

        private ShelfmarkCommand.Result check(String... options) {
            ShelfmarkCommand.in(directory, catalogue.ownerSettings(), cluster.bootstrapServers());
            Stream<String> command = Stream.of(
                    "check",
                    "--bootstrap-server=" + cluster.bootstrapServers(),
                    "--config=" + directory.resolve(ShelfmarkCommand.CONFIG));
            return ShelfmarkCommand.inProcess(
                    Clock.systemUTC(),
                    Stream.concat(command, Stream.of(options)).toArray(String[]::new));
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
        private final List<SegmentRecord> segments;

        Log(JdbcCatalogue catalogue, TieredTopic topic) {
            this(catalogue, topic, Set.of());
        }

        Log(JdbcCatalogue catalogue, TieredTopic topic, Set<SegmentRecord> abandoned) {
            this.catalogue = catalogue;
            this.topic = topic;
            this.segments =
                    liveRows().stream().filter(row -> !abandoned.contains(row)).toList();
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
            Broker broker = topic.leader(0);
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

        void expireTheOldRecords() {
            topic.configure("retention.ms", Long.toString(RETENTION.toMillis()));
            awaitNoRowsBefore((int) segments.stream()
                    .filter(row -> row.endOffset() < RECORDS / 2)
                    .count());
        }

        void expireEverything() {
            topic.configure("retention.ms", "1000");
            topic.await(0, "empty", now -> now.start() == RECORDS);
            eventually("all segments to go", () -> assertThat(liveRows()).isEmpty());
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
            return topic.leader(0)
                    .logLines(":" + topic.partition(0) + " received error")
                    .size();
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
