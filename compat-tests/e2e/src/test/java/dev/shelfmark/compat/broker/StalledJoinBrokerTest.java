package dev.shelfmark.compat.broker;

import static dev.shelfmark.compat.broker.LateEpochsCluster.HEALTHY;
import static dev.shelfmark.compat.broker.LateEpochsCluster.LATE;
import static dev.shelfmark.compat.broker.LateEpochsCluster.RECORDS;
import static dev.shelfmark.compat.broker.TwoBrokers.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.LateEpochsCluster.Log;
import dev.shelfmark.compat.broker.WatchedCluster.Manager;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import dev.shelfmark.compat.remote.FileSystemRemoteStorageManager;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Clock;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/** A broker gets replicas while it cannot read the bucket, and is restarted to correct that. */
@Tag("long-commands")
@Timeout(900)
@ParameterizedClass(name = "{0}")
@MethodSource("dev.shelfmark.compat.broker.LateEpochsBrokerTest#clusters")
final class StalledJoinBrokerTest {

    private static final String BUCKET = "rsm.config." + FileSystemRemoteStorageManager.DIRECTORY;

    private final LateEpochsCluster cluster;

    @TempDir
    private Path directory;

    StalledJoinBrokerTest(LateEpochsCluster cluster) {
        this.cluster = cluster;
    }

    @Test
    void onlyTheGuidesStepsKeepTheRecords() throws IOException {
        SkippedBackEnds.abortIfNamed("postgres");
        Log neglected = cluster.withThreeEpochs("neglected");
        Log beforeRestart = cluster.withThreeEpochs("before-restart");
        Log idle = fullyTiered(cluster.withThreeEpochs("idle"));
        Log afterRestart = fullyTiered(cluster.withThreeEpochs("after-restart"));
        Log moved = cluster.withThreeEpochs("moved");
        TestCluster brokers = neglected.topic().cluster();
        Broker joining = brokers.broker(LATE);
        joining.configure(BUCKET, directory.resolve("wrong-bucket").toString());
        brokers.restart(joining);
        verifyAccess(neglected, joining).exits(1);
        List.of(neglected, idle, beforeRestart, afterRestart).forEach(log -> cluster.beginToJoin(log, HEALTHY, LATE));
        assertThat(joining.logLines("Error building remote log auxiliary state"))
                .isNotEmpty();

        cancelJoins(moved);
        joining.configure(BUCKET, brokers.remoteTier().toString());
        Files.writeString(
                joining.propertiesFile(), "\n" + BUCKET + "=" + brokers.remoteTier(), StandardOpenOption.APPEND);
        stopAndEmpty(beforeRestart, joining);
        joining.start();
        awaitRebuilt(beforeRestart);
        afterRestart.topic().awaitInSync(0, Set.of(HEALTHY, LATE));
        verifyAccess(neglected, joining).exits(0);
        rebuildWhileTheLeaderIsDown(afterRestart, joining);
        List.of(neglected, idle, beforeRestart).forEach(log -> log.topic().awaitInSync(0, Set.of(HEALTHY, LATE)));

        moved.guide().reassign(LATE);
        List.of(beforeRestart, afterRestart).forEach(log -> log.elect(LATE));
        loseAndRestoreRecords(neglected, joining);
        loseAllRecords(idle);
        for (Log log : List.of(beforeRestart, afterRestart, moved)) {
            // A leader gives records up before its first upload.
            log.ledger().write(RECORDS);
            assertThat(log.topic().awaitTiered(0).start()).isZero();
            assertThat(log.ledger().verify().records()).isEqualTo(4 * RECORDS);
        }
    }

    private static Log fullyTiered(Log log) {
        log.topic().configure("local.retention.ms", "1000");
        log.topic().await(0, "tiered although it is idle", now -> now.localStart() == now.end());
        log.topic().configure("local.retention.ms", "-2");
        return log;
    }

    /** If a reassignment only adds a replica, Kafka 3.9's tool cannot cancel it, and Kafka 4.4 cannot replace it. */
    private void cancelJoins(Log log) throws IOException {
        cluster.beginToJoin(log, HEALTHY, LATE);
        log.guide().cancelReassignment();
        log.guide().reassign(HEALTHY);
        eventually(
                "the added replica to go",
                () -> assertThat(log.lateEpochsFile()).doesNotExist());

        cluster.beginToJoin(log, LATE);
        eventually("the move to begin", () -> assertThat(log.lateEpochsFile()).exists());
        log.guide().cancelReassignment();
        eventually("the move to end", () -> assertThat(log.lateEpochsFile()).doesNotExist());
    }

    private ShelfmarkCommand.Result verifyAccess(Log log, Broker broker) throws IOException {
        return shelfmark(log.guide().command("production.md", "shelfmark check --topic"), broker);
    }

    /** A replica whose stop takes a partition below its minimum remains one of Kafka's eligible leader replicas. */
    private void rebuildWhileTheLeaderIsDown(Log log, Broker broker) throws IOException {
        TestCluster brokers = log.topic().cluster();
        log.topic().configure("min.insync.replicas", "2");
        stopAndEmpty(log, broker);

        brokers.broker(HEALTHY).stop();
        broker.start();
        brokers.awaitUp(broker);
        brokers.broker(HEALTHY).start();

        awaitRebuilt(log);
        assertThat(log.ledger().verify().records()).isEqualTo(3 * RECORDS);
    }

    private void stopAndEmpty(Log log, Broker broker) throws IOException {
        broker.stop();
        assertThat(verifyAccess(log, broker).output()).contains("only opened");
        assertThat(log.guide().isLate(LATE)).isTrue();
        assertThat(log.guide().isLate(HEALTHY)).isFalse();
        String folder = log.topic().partition(0).toString();
        Files.move(broker.data().resolve(folder), broker.data().resolveSibling(folder));
        Files.delete(broker.data().resolve(".kafka_cleanshutdown"));
    }

    private static void awaitRebuilt(Log log) throws IOException {
        TestCluster brokers = log.topic().cluster();
        List.of(HEALTHY, LATE).forEach(id -> brokers.awaitUp(brokers.broker(id)));
        log.topic().awaitInSync(0, Set.of(HEALTHY, LATE));
        assertThat(log.guide().isLate(LATE)).isFalse();
    }

    private void loseAndRestoreRecords(Log log, Broker broker) throws IOException {
        Path objects = Accidents.objectsOf(log.topic());
        Path versions = Files.createDirectory(directory.resolve("versions"));
        copyMissing(objects, versions);

        log.elect(LATE);

        long lost = log.topic().await(0, "shortened", now -> now.start() > 0).start();
        assertThat(lost).isGreaterThan(RECORDS);
        eventually(
                "the objects of the first epochs to go",
                () -> assertThat(FileTrees.names(objects))
                        .allMatch(name -> Long.parseLong(name.substring(0, name.indexOf('-'))) >= lost));
        log.guide().electAndRead(HEALTHY, LATE);
        shelfmark("shelfmark check --topic " + log.topic().name(), broker).exits(0);
        assertThat(log.guide().deletions()).contains("Incremented log start offset to " + lost, "cache truncation");
        assertThat(log.guide().allowsDeletionBefore(log.guide().epochsStart(LATE)))
                .as("whether the guide allows a deletion of the records that are left")
                .isFalse();

        if (cluster.manager() == Manager.SHELFMARK) {
            String history = log.guide().command("troubleshooting.md", "shelfmark history");
            assertThat(shelfmark(history, broker).exits(0).output()).contains("broker id: " + LATE);
            copyMissing(versions, objects);
            TieredTopic restored = log.topic()
                    .cluster()
                    .create(TopicSpec.named("restored", HEALTHY).with("internal.segment.bytes", "104857600"));
            shelfmark(
                            "shelfmark restore topic --broker-config server.properties --to restored --yes --topic "
                                    + log.topic().name(),
                            broker)
                    .exits(0);
            assertThat(restored.offsets(0).end()).isEqualTo(lost);
        }
    }

    /** The late leader moves the log start offset to just where its epochs begin, as an expiry would. */
    private static void loseAllRecords(Log log) throws IOException {
        long end = 3 * RECORDS;

        log.elect(LATE);

        log.topic().await(0, "emptied", now -> now.start() == end);
        eventually(
                "the objects to go",
                () -> assertThat(log.topic().remoteSegments(0)).isEmpty());
        assertThat(log.guide().epochsStart(LATE)).isEqualTo(end);
        assertThat(log.guide().deletions()).contains("offset to " + end + " due to segment deletion");
        assertThat(log.guide().allowsDeletionBefore(end))
                .as("whether the guide takes the live records for expired ones")
                .isFalse();
    }

    private static void copyMissing(Path from, Path to) throws IOException {
        for (String name : FileTrees.names(from)) {
            if (!Files.exists(to.resolve(name))) {
                Files.copy(from.resolve(name), to.resolve(name));
            }
        }
    }

    private ShelfmarkCommand.Result shelfmark(String command, Broker broker) {
        String file = broker.propertiesFile().toString();
        String line = command.substring("shelfmark ".length()).replace("server.properties", file) + cluster.options();
        ShelfmarkCommand.Result result = ShelfmarkCommand.inProcess(Clock.systemUTC(), line.split(" ", -1));
        System.out.println("$ " + command + "\n" + result.output());
        return result;
    }
}
