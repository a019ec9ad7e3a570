package dev.shelfmark.compat.broker.repair;

import static dev.shelfmark.compat.broker.repair.RecoveryBrokerTest.runAsOwner;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.Broker;
import dev.shelfmark.compat.broker.FileTrees;
import dev.shelfmark.compat.broker.KafkaDistribution;
import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.TwoBrokers;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import dev.shelfmark.compat.remote.StoragePoint;
import dev.shelfmark.store.SegmentRecord;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A backup brings back the expired rows of topics that are at their limit by size, and a repair leaves them to the broker. */
@Tag("long-commands")
@Timeout(900)
final class ExpiredRowsBrokerTest {

    private static final int RECORDS = 400;

    @ParameterizedTest
    @CsvSource({"3.9.2, true", "4.4.0, true", "3.9.2, false", "4.4.0, false"})
    void theBrokerDeletesTheRowsAndNothingElse(String version, boolean isProtected) throws IOException {
        SkippedBackEnds.abortIfNamed("postgres");
        KafkaDistribution kafka = KafkaDistribution.release(version);
        try (JdbcCatalogue catalogue = JdbcCatalogue.start();
                TestCluster cluster = TestCluster.builder()
                        .kafka(kafka)
                        .catalogue(catalogue.brokerProperties())
                        .brokerConfig("rlmm.config.retention.protection.enable", String.valueOf(isProtected))
                        .startAsNew(catalogue);
                Limited withObjects =
                        new Limited(catalogue, cluster.create(kafka.suiting(TopicSpec.named("with", 1))));
                Limited without =
                        new Limited(catalogue, cluster.create(kafka.suiting(TopicSpec.named("without", 1))))) {
            List<Limited> topics = List.of(withObjects, without);
            Broker broker = cluster.broker(1);
            topics.forEach(Limited::tierMore);
            // Kafka has one path for the rows of the log's first epoch, which it counts, and one for earlier epochs.
            cluster.restart(broker);
            topics.forEach(Limited::tierMore);
            Map<Path, byte[]> objects = withObjects.readObjects();
            RecoveryBrokerTest.copy(catalogue.server(), JdbcCatalogue.DATABASE, "backup");
            topics.forEach(Limited::tierMore);
            withObjects.expireAllBut(RECORDS * 3 / 2);
            without.expireAllBut(RECORDS / 2);

            broker.stop();
            FileTrees.delete(broker.journal());
            RecoveryBrokerTest.copy(catalogue.server(), "backup", JdbcCatalogue.DATABASE);
            for (Map.Entry<Path, byte[]> object : objects.entrySet()) {
                Files.write(object.getKey(), object.getValue());
            }
            RecoveryBrokerTest.pause(catalogue, cluster);
            broker.storage().failAt(StoragePoint.BEFORE_DELETE);
            broker.start();
            cluster.awaitUp(broker);
            topics.forEach(each -> each.topic.leader(0));

            if (!isProtected) {
                assertThat(runAsOwner(catalogue, cluster, "repair --yes")
                                .exits(1)
                                .output())
                        .containsIgnoringWhitespaces("remains paused", "Set retention.bytes=-1 on with, without");
                topics.forEach(each -> each.topic.configure("retention.bytes", "-1"));
                TwoBrokers.eventually(
                        "the lifted limits",
                        () -> runAsOwner(catalogue, cluster, "repair").exits(0));
            }
            assertThat(runAsOwner(catalogue, cluster, "repair --yes").exits(0).output())
                    .contains("the segment has expired");
            topics.forEach(each -> TwoBrokers.eventually(
                    "a note of the rows", () -> assertThat(each.check()).contains("due for deletion")));

            broker.storage().release(StoragePoint.BEFORE_DELETE);
            topics.forEach(Limited::assertOnlyExpiredRowsGo);
        }
    }

    /** After a crash, Kafka corrects the log start offset from the first row, so it must not see the expired ones. */
    @ParameterizedTest
    @ValueSource(strings = {"3.9.2", "4.4.0"})
    void aLeaderFindsItsLogStartOffsetAfterACrashDespiteExpiredRows(String version) {
        SkippedBackEnds.abortIfNamed("postgres");
        KafkaDistribution kafka = KafkaDistribution.release(version);
        try (JdbcCatalogue catalogue = JdbcCatalogue.start();
                TestCluster cluster = TestCluster.builder()
                        .kafka(kafka)
                        .catalogue(catalogue.brokerProperties())
                        // So that a kill always sets the log start offset back.
                        .brokerConfig("log.flush.start.offset.checkpoint.interval.ms", "3600000")
                        .startAsNew(catalogue);
                Limited log = new Limited(catalogue, cluster.create(kafka.suiting(TopicSpec.named("orders", 1))))) {
            Broker broker = cluster.broker(1);
            log.tierMore();
            RecoveryBrokerTest.copy(catalogue.server(), JdbcCatalogue.DATABASE, "backup");
            log.tierMore();
            log.expireAllBut(RECORDS * 3 / 4);
            // A clean shutdown writes the checkpoint.
            cluster.restart(broker);
            log.awaitCopyTask();
            log.expireAllBut(RECORDS / 2);
            long start = log.kept.get(0).startOffset();

            broker.kill();
            FileTrees.delete(broker.journal());
            RecoveryBrokerTest.copy(catalogue.server(), "backup", JdbcCatalogue.DATABASE);
            RecoveryBrokerTest.pause(catalogue, cluster);
            // Kafka would find the right offset by luck if the rows went before its copy task first ran.
            broker.storage().failAt(StoragePoint.BEFORE_DELETE);
            broker.start();
            cluster.awaitUp(broker);
            log.topic.leader(0);
            assertThat(runAsOwner(catalogue, cluster, "repair --yes").exits(0).output())
                    .containsIgnoringWhitespaces(
                            "If a broker had crashed, move or restart the leaders once that note is gone");
            log.awaitCopyTask();

            TwoBrokers.eventually(
                    "a note of the rows", () -> assertThat(log.check()).contains("due for deletion"));
            broker.storage().release(StoragePoint.BEFORE_DELETE);
            log.awaitKeptRows();

            assertThat(log.topic.offsets(0).start()).isEqualTo(start);
            assertThat(log.seekToTimeZero()).isEqualTo(start);
            log.ledger.verify(start, "read_uncommitted");
            assertThat(log.checkWithProbe().lines()).singleElement().asString().startsWith("no findings");
        }
    }

    private static final class Limited implements AutoCloseable {

        private final JdbcCatalogue catalogue;
        private final TieredTopic topic;
        private final Ledger ledger;
        private List<SegmentRecord> kept = List.of();

        Limited(JdbcCatalogue catalogue, TieredTopic topic) {
            this.catalogue = catalogue;
            this.topic = topic;
            this.ledger = new Ledger(topic, 0);
        }

        void tierMore() {
            ledger.write(RECORDS);
            topic.awaitTiered(0);
        }

        /** A new leader's copy task sets the log start offset once, just before it looks up the highest tiered offset. */
        void awaitCopyTask() {
            topic.await(0, "known as tiered", now -> now.latestTiered() >= 0);
        }

        long seekToTimeZero() {
            return topic.offset(0, OffsetSpec.forTimestamp(0));
        }

        Map<Path, byte[]> readObjects() throws IOException {
            Map<Path, byte[]> objects = new HashMap<>();
            try (Stream<Path> files =
                    Files.list(topic.cluster().remoteTier().resolve(topic.name() + "-" + topic.id() + "/0"))) {
                for (Path file : files.toList()) {
                    objects.put(file, Files.readAllBytes(file));
                }
            }
            return objects;
        }

        void expireAllBut(int records) {
            kept = liveRows().stream()
                    .filter(row -> row.endOffset() >= ledger.size() - records)
                    .toList();
            setLimit();
            awaitKeptRows();
        }

        /** Sets the limit to exactly the size of the kept segments and the local log. */
        private void setLimit() {
            Broker leader = topic.leader(0);
            String active = String.format(
                    Locale.ROOT,
                    "%s/%020d.log",
                    topic.partition(0),
                    topic.offsets(0).localStart());
            long bytes = leader.data().resolve(active).toFile().length()
                    + kept.stream().mapToLong(SegmentRecord::sizeInBytes).sum();
            topic.configure("retention.bytes", String.valueOf(bytes));
        }

        void assertOnlyExpiredRowsGo() {
            awaitKeptRows();
            assertThat(check().lines()).singleElement().asString().startsWith("no findings");
            long start = kept.get(0).startOffset();
            ledger.verify(start, "read_uncommitted");
            assertThat(topic.offsets(0).start()).isEqualTo(start);
            assertThat(topic.remoteSegments(0)).hasSameSizeAs(kept);

            // A limit works exactly again.
            expireAllBut(RECORDS / 4);
        }

        private void awaitKeptRows() {
            TwoBrokers.eventually(
                    "the deletion of the expired rows",
                    () -> assertThat(liveRows())
                            .map(SegmentRecord::segmentId)
                            .isEqualTo(
                                    kept.stream().map(SegmentRecord::segmentId).toList()));
        }

        String check() {
            return run("check --no-probe");
        }

        String checkWithProbe() {
            return run("check --probe");
        }

        /** Runs a command on this topic, and leaves out its notes about the broker's settings. */
        private String run(String command) {
            return runAsOwner(catalogue, topic.cluster(), command + " --topic " + topic.name())
                    .output()
                    .replaceAll("note: .*: broker 1: .*\n", "");
        }

        private List<SegmentRecord> liveRows() {
            return catalogue.records(topic.cluster().clusterId(), topic.id(), 0).stream()
                    .filter(row -> row.state().live())
                    .sorted(Comparator.comparingLong(SegmentRecord::startOffset))
                    .toList();
        }

        @Override
        public void close() {
            ledger.close();
        }
    }
}
