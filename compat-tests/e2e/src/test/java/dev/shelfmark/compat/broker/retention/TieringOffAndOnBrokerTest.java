package dev.shelfmark.compat.broker.retention;

import static dev.shelfmark.compat.broker.TwoBrokers.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.Broker;
import dev.shelfmark.compat.broker.Kafka;
import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.ShelfmarkCommand;
import dev.shelfmark.compat.broker.ShelfmarkCommand.Result;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.compat.broker.repair.RecoveryBrokerTest;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import dev.shelfmark.compat.remote.StoragePoint;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Turning a topic's tiering off and on never stops a healthy partition. */
@Tag("long-kafka")
@Timeout(600)
final class TieringOffAndOnBrokerTest {

    private static final int RECORDS = 800;

    @TempDir
    private Path directory;

    @Test
    void uploadsGoOn() throws IOException {
        SkippedBackEnds.abortIfNamed("postgres");
        try (JdbcCatalogue catalogue = JdbcCatalogue.start();
                TestCluster cluster = TestCluster.builder()
                        .catalogue(catalogue.brokerProperties())
                        .startAsNew(catalogue)) {
            ShelfmarkCommand.in(directory, catalogue.ownerSettings(), cluster.bootstrapServers());
            aBackupBringsTheDeletedRowsBack(catalogue, cluster.create(keptOnDisk("restored")));
            localRetentionOvertakesTheNewUploads(cluster.create(keptOnDisk("overtaken")));
            theOldestFilesWereRemovedByHand(
                    cluster.create(keptOnDisk("pruned").with("remote.storage.enable", "false")));
        }
    }

    private static TopicSpec keptOnDisk(String name) {
        return TopicSpec.named(name, 1)
                .with("local.retention.bytes", "-2")
                .with("remote.log.delete.on.disable", "true");
    }

    private void aBackupBringsTheDeletedRowsBack(JdbcCatalogue catalogue, TieredTopic topic) {
        TestCluster cluster = topic.cluster();
        Broker broker = topic.leader(0);
        try (Ledger ledger = new Ledger(topic, 0)) {
            ledger.write(RECORDS);
            awaitUploads(topic);
            RecoveryBrokerTest.copy(catalogue.server(), JdbcCatalogue.DATABASE, "backup");
            turnTieringOff(topic);

            // The broker would replay the deletion from its journal, unless the backup is paused when the broker sees
            // it.
            broker.pause();
            RecoveryBrokerTest.copy(catalogue.server(), "backup", JdbcCatalogue.DATABASE);
            run("state set " + cluster.clusterId() + " recovering --yes --note backup")
                    .exits(0);
            broker.resume();
            String options = " --trust-bucket" + brokersAndBucket(cluster);
            String retire = "repair --yes --topic restored --retire restored --age 0s";
            assertThat(run("repair --yes" + options).exits(1).output())
                    .containsIgnoringWhitespaces("is ready", "leave tiering off for restored", retire);
            run(retire + options).exits(0);
            topic.configure("remote.storage.enable", "true");

            ledger.write(100);
            awaitUploads(topic);
            topic.configure("local.retention.bytes", "1");
            assertThat(topic.awaitTiered(0).start()).isZero();
            assertThat(topic.remoteSegments(0)).hasSizeGreaterThan(10);
            assertThat(ledger.verify().records()).isEqualTo(RECORDS + 100);
        }
    }

    /** Kafka's log still counts the deleted offsets as tiered, so it drops them. Its own manager loses these records too. */
    private void localRetentionOvertakesTheNewUploads(TieredTopic topic) {
        Broker broker = topic.leader(0);
        try (Ledger ledger = new Ledger(topic, 0)) {
            ledger.write(RECORDS);
            long afterTheGap = awaitUploads(topic);
            turnTieringOff(topic);
            broker.storage().slowAt(StoragePoint.BEFORE_COPY, Duration.ofSeconds(2));
            topic.configure("remote.storage.enable", "true");
            eventually(
                    "two new uploads", () -> assertThat(topic.remoteSegments(0)).hasSizeGreaterThan(1));
            broker.storage().failAt(StoragePoint.BEFORE_COPY);
            topic.configure("local.retention.bytes", "1");
            topic.awaitTiered(0);
            broker.stop();
            broker.storage().release(StoragePoint.BEFORE_COPY);
            broker.start();
            topic.cluster().awaitUp(broker);

            ledger.write(200);
            awaitUploads(topic);

            assertThat(run("check --topic overtaken --age 0s" + brokersAndBucket(topic.cluster()))
                            .exits(1)
                            .output())
                    .contains("1 x GAP", " to " + (afterTheGap - 1));
            var before = Map.of(topic.partition(0), RecordsToDelete.beforeOffset(afterTheGap));
            Kafka.answer(topic.cluster().admin().deleteRecords(before).all(), "deleting records");
            ledger.verify(topic.offsets(0).start(), "read_uncommitted");
        }
    }

    private static void theOldestFilesWereRemovedByHand(TieredTopic topic) throws IOException {
        Broker broker = topic.leader(0);
        try (Ledger ledger = new Ledger(topic, 0)) {
            ledger.write(RECORDS);
            List<Long> segments = broker.baseOffsets(topic.partition(0));
            broker.stop();
            Path folder = broker.data().resolve(topic.partition(0).toString());
            for (long baseOffset : segments.subList(0, 3)) {
                try (DirectoryStream<Path> files =
                        Files.newDirectoryStream(folder, String.format(Locale.ROOT, "%020d.*", baseOffset))) {
                    for (Path file : files) {
                        Files.delete(file);
                    }
                }
            }
            broker.start();
            topic.cluster().awaitUp(broker);

            topic.configure("remote.storage.enable", "true");
            topic.configure("local.retention.bytes", "1");

            assertThat(topic.awaitTiered(0).start()).isEqualTo(segments.get(3));
            ledger.verify(segments.get(3), "read_uncommitted");
        }
    }

    private static void turnTieringOff(TieredTopic topic) {
        topic.configure("remote.storage.enable", "false");
        eventually("the deletion", () -> assertThat(topic.remoteSegments(0)).isEmpty());
    }

    /** Returns the first offset of the active segment. */
    private static long awaitUploads(TieredTopic topic) {
        long active = Collections.max(topic.leader(0).baseOffsets(topic.partition(0)));
        topic.await(0, "uploaded", now -> now.latestTiered() + 1 == active);
        return active;
    }

    private static String brokersAndBucket(TestCluster cluster) {
        return " --bootstrap-server " + cluster.bootstrapServers() + " --bucket "
                + cluster.remoteTier().toAbsolutePath();
    }

    private Result run(String command) {
        String line = command + " --config " + directory.resolve(ShelfmarkCommand.CONFIG);
        return ShelfmarkCommand.inProcess(Clock.systemUTC(), line.split(" ", -1));
    }
}
