package dev.shelfmark.compat.broker.retention;

import static dev.shelfmark.compat.broker.TwoBrokers.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.catalogue.rules.MetadataEvent;
import dev.shelfmark.compat.broker.Broker;
import dev.shelfmark.compat.broker.ChangedKafka;
import dev.shelfmark.compat.broker.IdleLog;
import dev.shelfmark.compat.broker.Kafka;
import dev.shelfmark.compat.broker.KafkaDistribution;
import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.ShelfmarkCommand;
import dev.shelfmark.compat.broker.SingleBroker;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.assumptions.KafkaVersionsBrokerTest;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import dev.shelfmark.compat.harness.WriteFault;
import dev.shelfmark.compat.remote.StorageControl;
import dev.shelfmark.compat.remote.StoragePoint;
import dev.shelfmark.store.SegmentRecord;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The histories in which Kafka's sum of sizes is wrong. In each, the log start offset must end up exactly where the limit puts it. */
@Tag("long-kafka")
@Order(1) // It takes longest, and would otherwise run on its own at the end.
@Timeout(1500)
@Execution(ExecutionMode.CONCURRENT)
final class RetentionCasesBrokerTest {

    private static final int RECORDS = 800;

    /** Retention races with the copy task once for each partition at each start. */
    private static final int RACING_TOPICS = 5;

    /** With copying disabled, retention loses a race in about one topic of fifty, so those cases need several. */
    private static final int UNCOPIED_TOPICS = 8;

    private static final int LOST_RACES = 2;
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
            List<IdleLog> racing = new ArrayList<>();
            for (int i = 0; i < RACING_TOPICS; i++) {
                racing.add(cases.inBothTiersAndWithinItsLimit("racing-" + i));
            }
            List<IdleLog> uncopied = withCopyingDisabled("uncopied", cases::inBothTiersAndWithinItsLimit);
            IdleLog readOnly = cases.readOnlyAndFarFromItsLimit("read-only");
            cases.broker.leaveStrayLog(new TopicPartition("stray-low", 0), 0);
            cases.broker.leaveStrayLog(new TopicPartition("stray-high", 0), RECORDS / 2);

            cases.oneUploadCannotBeDeleted();
            cases.theStorageRefusesDeletions();
            cases.theMetricBelongsToAStrayLog();
            cases.theDatabaseRefusesUpdates();
            cases.theLeaderNeverLearnsOfAnUpload();
            cases.theAnswerToAnUploadIsLost();
            cases.aKillSetsTheLogStartBack();
            cases.aKillPrecedesTheDeletionOfACopy();
            cases.restartWithoutAFollowersPoll();
            cases.aSegmentLiesWithinAnother();

            for (IdleLog log : racing) {
                log.assertStartsAt(0);
                log.limitToSegmentsFrom(2);
                log.awaitNoRowsBefore(2);
            }
            cases.copyingIsDisabled(uncopied);
            expireTheOldRecords(readOnly);
            expireEverything(readOnly);

            cases.aFollowerIsElectedWhileCopyingIsDisabled();
            cases.uncleanElectionsAbandonSegments();
        }
    }

    @Test
    void withTheProtectionOffKafkaGivesUpEveryTieredRecordAndCheckSaysWhy() {
        UnaryOperator<TestCluster.Builder> unprotected =
                builder -> builder.brokerConfig("rlmm.config.retention.protection.enable", "false");
        try (Cases cases = new Cases(KafkaDistribution.locate(), unprotected)) {
            IdleLog log = cases.onlyTiered("orders");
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
                IdleLog log = new IdleLog(cases.catalogue, topic);

                cases.cluster.restart(cases.broker);

                // This shows that the change works, and that retention has run since the start.
                TieredTopic empty = cases.cluster.create(TopicSpec.named("empty", 1));
                IdleLog unfinished = new IdleLog(cases.catalogue, empty);
                unfinished.write(new MetadataEvent.AddSegment(log.copyOf(0, 0)));
                eventually(
                        "the unfinished upload to go",
                        () -> assertThat(unfinished.liveRows()).isEmpty());
                assertThat(log.liveRows()).isEqualTo(log.segments);
                assertThat(ledger.verify().records()).isEqualTo(RECORDS);
            }
        }
    }

    private static List<IdleLog> withCopyingDisabled(String prefix, Function<String, IdleLog> create) {
        List<IdleLog> logs = new ArrayList<>();
        for (int i = 0; i < UNCOPIED_TOPICS; i++) {
            IdleLog log = create.apply(prefix + "-" + i);
            log.topic.configure("remote.log.copy.disable", "true");
            logs.add(log);
        }
        return logs;
    }

    /**
     * If local retention moves the log start offset just as a cycle begins, that cycle gives up as many segments again.
     * The same happens without the protection, so only the number of such topics tells the two apart. They are
     * shortened one at a time, so that a single pause of the broker cannot make all of them lose the race.
     *
     * @param tolerance by how many segments the result may differ without that race
     */
    private static void shortenByFourSegments(List<IdleLog> uncopied, int tolerance) {
        for (IdleLog log : uncopied) {
            log.limitToSegmentsFrom(4);
            eventually(
                    "the expired segments of " + log.topic.name() + " to go",
                    () -> assertThat(log.liveRows()).noneMatch(row -> row.endOffset() < log.startOf(4 - tolerance)));
        }
        SingleBroker.stays(
                "the log starts",
                () -> assertThat(uncopied)
                        .map(IdleLog::segmentsGivenUp)
                        .as("the segments that each topic has given up")
                        .allMatch(count -> count >= 4 - tolerance && count <= 2L * (4 + tolerance))
                        .filteredOn(count -> count > 4 + tolerance)
                        .hasSizeLessThanOrEqualTo(LOST_RACES));
    }

    private static void expireTheOldRecords(IdleLog log) {
        log.topic.configure("retention.ms", Long.toString(RETENTION.toMillis()));
        log.awaitNoRowsBefore((int) log.segments.stream()
                .filter(row -> row.endOffset() < RECORDS / 2)
                .count());
    }

    private static void expireEverything(IdleLog log) {
        log.topic.configure("retention.ms", "1000");
        log.topic.await(0, "empty", now -> now.start() == RECORDS);
        eventually("all segments to go", () -> assertThat(log.liveRows()).isEmpty());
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
                    // With copying disabled, Kafka counts wrongly only if local retention sees a new limit first.
                    .brokerConfig("log.retention.check.interval.ms", "100")
                    // So that a kill always sets the log start offset back.
                    .brokerConfig("log.flush.start.offset.checkpoint.interval.ms", "3600000");
            this.cluster = changes.apply(builder).startAsNew(catalogue);
            this.broker = cluster.broker(1);
        }

        IdleLog onlyTiered(String name) {
            TieredTopic topic = filled(TopicSpec.named(name, 1));
            topic.awaitTiered(0);
            return new IdleLog(catalogue, topic);
        }

        IdleLog inBothTiers(String name) {
            return inBothTiers(TopicSpec.named(name, 1));
        }

        private IdleLog inBothTiers(TopicSpec spec) {
            TieredTopic topic = filled(spec.with("local.retention.bytes", "-2"));
            awaitUploads(topic);
            return new IdleLog(catalogue, topic);
        }

        private static void awaitUploads(TieredTopic topic) {
            long active = Collections.max(topic.leader(0).baseOffsets(topic.partition(0)));
            topic.await(0, "uploaded", now -> now.latestTiered() + 1 == active);
        }

        /** The first half of the records is older than {@link #RETENTION}. */
        private IdleLog halfOld(String name) {
            TieredTopic topic = cluster.create(kafka.suiting(TopicSpec.named(name, 1)));
            try (Ledger ledger = new Ledger(topic, 0)) {
                long old = System.currentTimeMillis() - RETENTION.plusDays(10).toMillis();
                ledger.write(RECORDS / 2, old).write(RECORDS / 2);
            }
            topic.awaitTiered(0);
            return new IdleLog(catalogue, topic);
        }

        IdleLog readOnlyAndFarFromItsLimit(String name) {
            IdleLog log = halfOld(name);
            log.topic.configure("local.retention.bytes", "-2");
            log.topic.configure("retention.bytes", Long.toString(1L << 40));
            log.topic.configure("remote.log.copy.disable", "true");
            return log;
        }

        /** Such a log exceeds its limit only if its segments count twice. */
        IdleLog inBothTiersAndWithinItsLimit(String name) {
            IdleLog log = inBothTiers(name);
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
            IdleLog log = halfOld("locked");
            broker.storage().of("locked").lockNextUpload();
            write(log.topic, RECORDS / 8);
            log.topic.awaitTiered(0);
            if (!kafka.isBefore("4.0")) {
                log.awaitFailedCycles();
            }

            expireTheOldRecords(log);

            assertThat(log.liveRows()).filteredOn(row -> !row.finished()).hasSize(1);
        }

        /** The broker has started with these stray logs, so it never shows the metrics of the new topics. */
        void theMetricBelongsToAStrayLog() {
            for (IdleLog log : List.of(onlyTiered("stray-low"), onlyTiered("stray-high"))) {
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
            List<IdleLog> logs = withCopyingDisabled("elected", name -> inBothTiers(TopicSpec.named(name, 1, 2)));
            logs.forEach(log -> log.topic.lead(0, 2, List.of(2, 1)));

            // The follower's segments may end at other offsets, so the limit is a segment less exact.
            shortenByFourSegments(logs, 1);
        }

        void uncleanElectionsAbandonSegments() {
            IdleLog original = inBothTiers(TopicSpec.named("diverged", 1, 2));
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
            IdleLog log = new IdleLog(catalogue, topic, abandoned);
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
            IdleLog limited = onlyTiered("limited");
            IdleLog cut = onlyTiered("cut");
            IdleLog turnedOff = inBothTiers("turned-off");
            IdleLog shrunk = inBothTiers("shrunk");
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

        private void turnOffAndOn(IdleLog log) {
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
            IdleLog log = onlyTiered("unrecorded");
            IdleLog cut = onlyTiered("cut-unrecorded");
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
            IdleLog cut = onlyTiered("killed-cut");
            TieredTopic topic = cluster.create(kafka.suiting(TopicSpec.named("killed-limited", 1)));
            try (Ledger ledger = new Ledger(topic, 0)) {
                ledger.write(RECORDS);
                topic.awaitTiered(0);
                IdleLog limited = new IdleLog(catalogue, topic);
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

        /**
         * A copy with a hole behind it must not become the log's start. One that straddles the first leader epoch does,
         * because it might hold live records. It then counts, and its expiry takes the five records that it shares.
         */
        void aKillPrecedesTheDeletionOfACopy() {
            IdleLog straddled = onlyTiered("straddled");
            TieredTopic topic = cluster.create(kafka.suiting(TopicSpec.named("stranded", 1)));
            try (Ledger ledger = new Ledger(topic, 0)) {
                ledger.write(RECORDS);
                topic.awaitTiered(0);
                IdleLog stranded = new IdleLog(catalogue, topic);
                List<IdleLog> logs = List.of(stranded, straddled);
                logs.forEach(log -> log.limitToSegmentsFrom(4));
                logs.forEach(log -> log.awaitNoRowsBefore(4));
                straddled.topic.configure("retention.bytes", "-1");

                // The rows are added afterwards, so that the kill need not hit the moment between two cycles.
                broker.kill();
                stranded.addFinished(stranded.copyOf(1, 0));
                straddled.addFinished(straddled.copyOf(3, 5));
                // Kafka would find the right offset by luck if the rows went before its copy task first ran.
                broker.storage().failAt(StoragePoint.BEFORE_DELETE);
                broker.start();
                cluster.awaitUp(broker);
                topic.await(0, "back at its start", now -> now.start() >= stranded.startOf(4));
                straddled.topic.await(0, "at the copy", now -> now.start() == straddled.startOf(3) + 5);
                stranded.awaitFailedCycles();
                broker.storage().release(StoragePoint.BEFORE_DELETE);

                stranded.awaitNoRowsBefore(4);
                straddled.limitToSegmentsFrom(4);
                straddled.topic.await(0, "past the copy", now -> now.start() == straddled.startOf(4) + 5);
                ledger.verify(topic.offsets(0).start(), "read_uncommitted");
            }
        }

        /** A starting broker may follow its partitions for a moment, and would then learn the highest offsets from its polls. */
        void restartWithoutAFollowersPoll() {
            broker.stop();
            catalogue.stop();
            broker.start();
            cluster.awaitUp(broker);
            catalogue.resume();
        }

        /** A replaced leader has closed and uploaded the segment that is still active here. */
        void theLeaderNeverLearnsOfAnUpload() {
            IdleLog log = onlyTiered("unnoticed");
            int bytes = Math.toIntExact(RetentionBySizeBrokerTest.localBytes(log.topic));
            log.addFinished(log.upload(log.topic.offsets(0).localStart(), RECORDS - 1, bytes));
            log.refreshTheLeadersCache();

            log.shortenExactlyTo(2);

            expireEverything(log);
        }

        /** The test commits the end of an upload in the broker's place, and the broker only sees its own attempt fail. */
        void theAnswerToAnUploadIsLost() {
            StorageControl storage = broker.storage().of("unanswered");
            TieredTopic topic = inBothTiers("unanswered").topic;
            storage.pauseAt(StoragePoint.AFTER_COPY);
            write(topic, RECORDS / 8);
            eventually(
                    "an upload",
                    () -> assertThat(storage.reached(StoragePoint.AFTER_COPY)).isTrue());
            IdleLog log = new IdleLog(catalogue, topic);
            long lowestLimit = RetentionBySizeBrokerTest.localBytes(topic)
                    - log.segments.get(0).sizeInBytes()
                    + 1;
            topic.configure("retention.bytes", Long.toString(lowestLimit));
            SegmentRecord unanswered = log.segments.get(log.segments.size() - 1);

            log.finish(unanswered);
            catalogue.stop();
            storage.release(StoragePoint.AFTER_COPY);
            eventually(
                    "the upload to fail",
                    () -> assertThat(broker.logLines("Error occurred while copying log segments"))
                            .anyMatch(line -> line.contains(topic.name())));
            catalogue.resume();
            awaitUploads(topic);

            assertThat(log.liveRows())
                    .filteredOn(row -> row.finished() && row.startOffset() == unanswered.startOffset())
                    .hasSize(2);
            log.assertStartsAt(0);
            Set<SegmentRecord> surplus = log.liveRows().stream()
                    .filter(row -> !row.finished() || row.segmentId().equals(unanswered.segmentId()))
                    .collect(Collectors.toSet());
            new IdleLog(catalogue, topic, surplus).shortenExactlyTo(2);
        }

        void aSegmentLiesWithinAnother() {
            IdleLog log = onlyTiered("nested");
            SegmentRecord outer = log.segments.get(10);
            log.addFinished(log.upload(outer.startOffset(), outer.endOffset() - 1, outer.sizeInBytes() - 1));
            log.refreshTheLeadersCache();

            log.shortenExactlyTo(4);

            // Retention must keep up when more records arrive, and pass both segments.
            try (Ledger ledger = new Ledger(log.topic, 0)) {
                ledger.write(RECORDS);
            }
            eventually(
                    "the log to shrink to its limit again",
                    () -> assertThat(log.liveRows())
                            .noneMatch(row -> row.startOffset() < RECORDS)
                            .hasSizeBetween(log.segments.size() - 7, log.segments.size() - 2));
        }

        /** Before 4.3.2, the restarted leader has never learned the highest tiered offset. */
        void copyingIsDisabled(List<IdleLog> logs) {
            logs.forEach(log -> log.assertStartsAt(0));
            if (kafka.isBefore("4.3") || kafka.version().matches("4\\.3\\.[01]")) {
                eventually(
                        "the warning",
                        () -> assertThat(broker.logLines("copy task has not run"))
                                .isNotEmpty());
            }
            check("--topic", logs.get(0).topic.name()).exits(0);
            shortenByFourSegments(logs, 0);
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
}
