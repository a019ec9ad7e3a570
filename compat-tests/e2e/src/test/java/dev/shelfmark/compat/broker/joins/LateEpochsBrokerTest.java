package dev.shelfmark.compat.broker.joins;

import static dev.shelfmark.compat.broker.TwoBrokers.eventually;
import static dev.shelfmark.compat.broker.joins.LateEpochsCluster.FIRST_KEPT;
import static dev.shelfmark.compat.broker.joins.LateEpochsCluster.HEALTHY;
import static dev.shelfmark.compat.broker.joins.LateEpochsCluster.LATE;
import static dev.shelfmark.compat.broker.joins.LateEpochsCluster.RECORDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.shelfmark.compat.broker.ShelfmarkCommand;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.assumptions.KafkaVersionsBrokerTest;
import dev.shelfmark.compat.broker.joins.LateEpochsCluster.Log;
import dev.shelfmark.compat.broker.monitor.Accidents;
import dev.shelfmark.compat.broker.monitor.RunningMonitor;
import dev.shelfmark.compat.broker.monitor.WatchedCluster.Manager;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import dev.shelfmark.servers.Ports;
import java.io.IOException;
import java.io.StringWriter;
import java.time.Clock;
import java.time.Duration;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * A leader's epochs begin after its log start offset. Consumers from the beginning are stuck, {@code check} says so
 * without a probe, and the cure loses no record.
 */
@Tag("long-commands")
@Timeout(600)
@ParameterizedClass(name = "{0}")
@MethodSource("clusters")
final class LateEpochsBrokerTest {

    private static final ObjectMapper JSON = new ObjectMapper();

    private final LateEpochsCluster cluster;

    LateEpochsBrokerTest(LateEpochsCluster cluster) {
        this.cluster = cluster;
    }

    static Stream<LateEpochsCluster> clusters() {
        return KafkaVersionsBrokerTest.namedOr("4.4.0,3.9.2")
                .map(kafka -> new LateEpochsCluster(kafka, kafka.isBefore("4.0") ? Manager.KAFKA : Manager.SHELFMARK));
    }

    @BeforeParameterizedClassInvocation
    static void prepare(LateEpochsCluster cluster) throws IOException {
        SkippedBackEnds.abortIfNamed("postgres");
        cluster.prepareTopics();
    }

    @Test
    void aReplicaThatJoinedAfterACompactionIsReplaced() throws IOException {
        electAndReplaceTheLateReplica(cluster.log("compacted"));
    }

    @Test
    void aReplicaThatJoinedWithoutTheBucketIsReplaced() throws IOException {
        electAndReplaceTheLateReplica(cluster.log("half-joined"));
    }

    private void electAndReplaceTheLateReplica(Log log) throws IOException {
        log.elect(LATE);
        assertStuck(log);

        assertThat(log.replicas().list()).containsExactly(log.topic().name() + ",0," + LATE + ",late");

        log.replicas().cure().exits(0);

        assertThat(log.topic().leader(0).id()).isEqualTo(HEALTHY);
        assertReadable(log, 0, RECORDS);
        log.elect(LATE);
        assertReadable(log, 0, RECORDS);
    }

    /** The late replica's epochs and its first upload begin at 728, which must not look like the end of a hole. */
    @Test
    void aLostCheckpointCostsNoRecordsAlthoughTheReplicasSegmentsDiffer() throws IOException {
        Log log = cluster.log("lost-file");
        log.elect(LATE);
        assertThat(log.topic().awaitTiered(0).latestTiered()).isEqualTo(831);
        log.elect(HEALTHY);
        log.elect(LATE);
        // A new leader chooses its log start offset before its first upload.
        log.writeDatedUpTo(1000);
        assertThat(log.topic().awaitTiered(0).start())
                .as("the log start offset")
                .isZero();
        assertStuck(log);

        // A new replica takes its epochs from the segment before the leader's disk, which the late replica has
        // uploaded.
        assertThat(log.replicas().cure().exits(1).output()).contains("has caught up, but is late again");
        assertHasRecords(log, 0, 1000);
        assertThat(check(log, 1).findValuesAsText("kind")).containsExactly("UNFINISHED_CURE");

        log.topic().configure("local.retention.ms", "1000");
        log.topic().await(0, "tiered although it is idle", now -> now.localStart() == 1000);
        log.replicas().cure().exits(0);
        log.elect(LATE);
        assertReadable(log, 0, 1000);
    }

    @Test
    void liveRecordsAreNotDeletedButServedByANewReplica() throws IOException {
        Log log = cluster.log("lost-everywhere");
        assertStuck(log);

        log.replicas().cure().exits(0);

        log.topic().awaitLeader(0, broker -> broker.id() == LATE);
        assertReadable(log, 0, RECORDS);
    }

    @Test
    void expiredRecordsThatAKillHasRevivedAreDeleted() throws IOException {
        Log log = cluster.log("expired");
        assertStuck(log, 728);

        Accidents.deleteRecordsBefore(log.topic(), 780);

        assertReadable(log, 780, 120);
    }

    @Test
    void noElectionHelpsIfTheLateReplicaHasUploadedTheFirstSegment() throws IOException {
        Log log = cluster.log("late-upload");
        log.elect(LATE);

        // The plugin passes the offsets without an epoch, so only Kafka's own manager stops the cure here.
        if (cluster.hasPlugin()) {
            log.elect(HEALTHY);
        } else {
            assertThat(log.replicas().cure().exits(1).output()).contains("does not serve offset 0");
        }

        JsonNode findings = check(log, 1);
        assertThat(findings.findValuesAsText("kind")).containsExactly("LATE_REPLICA", "UNREADABLE_TOPIC");
        long firstWithEpoch = findings.path(1).path("endOffset").asLong() + 1;

        assertThat(firstWithEpoch).isEqualTo(FIRST_KEPT);
        assertThat(log.ledger().verify(firstWithEpoch, "read_uncommitted").records())
                .isEqualTo(RECORDS);

        log.topic().configure("retention.bytes", Integer.toString(2 * TopicSpec.SEGMENT_BYTES));
        log.topic().await(0, "past its first segment", now -> now.start() > firstWithEpoch);
        if (!cluster.hasPlugin()) {
            assertThat(log.replicas().cure().exits(1).output()).contains("has moved from 0");
        }
        log.replicas().cure().exits(0);
        assertThat(check(log, 0)).isEmpty();
    }

    @Test
    void theMonitorReportsADeletionThatAKillHasUndoneUntilItIsRepeated() throws IOException {
        Log log = cluster.log("trimmed");
        try (RunningMonitor monitor = new RunningMonitor(Ports.free(), optionsFor(log))) {
            assertStuck(log);
            Awaitility.await("the monitor's finding")
                    .atMost(Duration.ofMinutes(3))
                    .untilAsserted(() -> assertThat(monitor.log()).containsPattern("LATE_REPLICA.*no leader epoch"));

            Accidents.deleteRecordsBefore(log.topic(), FIRST_KEPT);

            assertReadable(log, FIRST_KEPT, RECORDS - FIRST_KEPT);
            eventually("its end", () -> assertThat(monitor.log()).contains("ended: LATE_REPLICA"));
        }
    }

    private void assertStuck(Log log) throws IOException {
        assertStuck(log, 0);
    }

    private void assertStuck(Log log, long start) throws IOException {
        assertThat(awaitTieredStart(log)).as("the log start offset").isEqualTo(start);
        assertThatThrownBy(() -> log.ledger().verify(start, "read_uncommitted"), "a consumer from the beginning")
                .isInstanceOf(OffsetOutOfRangeException.class);

        JsonNode findings = check(log, 1);
        assertThat(findings).hasSize(1);
        JsonNode finding = findings.path(0);
        assertThat(finding.path("kind").asText()).isEqualTo("LATE_REPLICA");
        assertThat(finding.path("partition").asText()).isEqualTo("0");
        assertThat(finding.path("detail").asText()).contains("no leader epoch");
    }

    private void assertReadable(Log log, long start, int records) throws IOException {
        assertHasRecords(log, start, records);
        assertThat(check(log, 0)).isEmpty();
    }

    private static void assertHasRecords(Log log, long start, int records) {
        assertThat(awaitTieredStart(log)).as("the log start offset").isEqualTo(start);
        assertThat(log.ledger().verify(start, "read_uncommitted").records()).isEqualTo(records);
    }

    private static long awaitTieredStart(Log log) {
        return log.topic()
                .await(0, "known as tiered", now -> now.latestTiered() >= 0 && now.hasRemoteOnly())
                .start();
    }

    private JsonNode check(Log log, int exitCode) throws IOException {
        String line = "check --output json" + optionsFor(log);
        StringWriter notes = new StringWriter();
        ShelfmarkCommand.Result result = ShelfmarkCommand.inProcess(Clock.systemUTC(), notes, line.split(" ", -1));
        System.out.println("$ shelfmark " + line + "\n" + result.output() + notes);
        return JSON.readTree(result.exits(exitCode).output());
    }

    private String optionsFor(Log log) {
        return " --no-probe --topic " + log.topic().name() + cluster.options();
    }
}
