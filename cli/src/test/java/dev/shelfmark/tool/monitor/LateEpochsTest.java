package dev.shelfmark.tool.monitor;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_STARTED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.support.cluster.ReplicaSurvey;
import dev.shelfmark.tool.support.kafka.ReadProbe;
import java.io.IOException;
import java.nio.file.Path;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The leader epochs begin after the log start offset, either in the leader or in the first segment. */
@Execution(ExecutionMode.CONCURRENT) // Most tests spend their time in the pause of a single check.
final class LateEpochsTest extends WatchedTopic {

    private static final String KIND = "UNREADABLE_TOPIC";
    private static final String LATE = "LATE_REPLICA";
    private static final String FINDING = KIND + " orders";

    LateEpochsTest(@TempDir Path directory) throws IOException {
        super(directory);
    }

    private void tierAndLoseTheEpochs() {
        partition.startEpoch = -1;
        partition.tier(10);
    }

    private void tierWithEpochsFrom(long offset) {
        long start = partition.end;
        SegmentRecord first = SegmentRecord.builder(UUID.randomUUID(), start, start + 99, LeaderEpochs.of(2, offset))
                .maxTimestampMs(shell.now.toEpochMilli())
                .sizeInBytes(SEGMENT)
                .build();
        partition.report(first, COPY_SEGMENT_STARTED, COPY_SEGMENT_FINISHED);
        partition.tierWithoutRow();
        partition.tier(9);
    }

    private void electAReplicaWithAllEpochs() {
        partition.startEpoch = 2;
        partition.publish();
    }

    private void silenceTheLeader() {
        shell.brokers.hang(partition.id.topicPartition());
    }

    private void expireASegment() {
        partition.delete((int) partition.start / 100);
        partition.startAt(partition.start + 100);
    }

    private void beforeRequest(int request, Runnable change) {
        AtomicInteger requests = new AtomicInteger();
        shell.brokers.onLogs = () -> {
            if (requests.incrementAndGet() == request) {
                change.run();
            }
        };
    }

    @Test
    void aCheckNamesALateLeaderWithoutProbingIt() {
        tierAndLoseTheEpochs();
        new Partition("healthy", 0, 3).tier(1);

        Shell.Result check = once(Manager.KAFKA, "check --output json").exits(1);

        assertThat(check.values("kind")).containsExactly(LATE);
        assertThat(check.values("severity")).containsExactly("loss");
        assertThat(check.values("detail"))
                .containsExactly(
                        "broker 3 is a late leader, because it knows no leader epoch for the log start offset 0");
        assertThat(check.err()).containsIgnoringWhitespaces("shelfmark replicas --cure");
        assertThat(shell.brokers.probes).as("the healthy topic's probe").hasSize(1);
    }

    @ParameterizedTest
    @EnumSource
    void aCheckNamesEachLateFollowerOfTheSelectedTopics(Manager manager) {
        partition.tier(3);
        Partition other = new Partition("payments", 0, 3);
        shell.brokers.replicas().makeLate(partition.id.topicPartition(), FOLLOWER);
        shell.brokers.replicas().makeLate(partition.id.topicPartition(), 4);
        shell.brokers.replicas().makeLate(other.id.topicPartition(), 4);

        Shell.Result check = once(manager, "check --topic orders --only LATE_REPLICA --output json")
                .exits(1);

        assertThat(check.values("partition")).containsExactly("7", "7");
        assertThat(check.values("severity")).containsOnly("error");
        assertThat(check.values("detail"))
                .map(detail -> detail.split(",", -1)[0])
                .containsExactly("broker 4 is a late follower", "broker 9 is a late follower");
        assertThat(once(manager, "explain orders").out()).containsIgnoringWhitespaces("broker 4 is a late follower");
    }

    @Test
    void aSilentFollowerIsNotTakenForWhole() {
        partition.tier(3);
        shell.brokers.replicas().silent.add(FOLLOWER);

        assertThat(once(Manager.KAFKA, "check --output json").exits(1).values("detail"))
                .containsExactly(
                        "a replica may be late: did not examine orders-7 on broker 9, because broker 9 does not answer");
    }

    @ParameterizedTest
    @CsvSource({"GAP, 0", "'GAP,LATE_REPLICA', 1", "NOT_EXAMINED, 1"})
    void aSilentFollowerFailsACheckOnlyIfASelectedKindNeedsIt(String kinds, int exit) {
        partition.tier(3);
        shell.brokers.replicas().silent.add(FOLLOWER);

        once(Manager.KAFKA, "check --quick --only " + kinds).exits(exit);
    }

    @Test
    void aReportFailsWhileAFollowerIsSilent(@TempDir Path directory) {
        partition.tier(3);
        String report = "report --file " + directory.resolve("report.html");
        once(Manager.KAFKA, report).exits(0);

        shell.brokers.replicas().silent.add(FOLLOWER);

        assertThat(once(Manager.KAFKA, report).exits(1).err())
                .containsIgnoringWhitespaces("did not examine orders-7 on broker 9");
    }

    @ParameterizedTest
    @EnumSource
    void theMonitorReportsALateFollowerUntilItIsKnownToBeWhole(Manager manager) {
        partition.tier(3);
        shell.brokers.replicas().makeLate(partition.id.topicPartition(), FOLLOWER);
        watch(manager, "");
        assertThat(findings()).containsExactly(LATE + " orders");
        assertThat(gauge("topic_readable", TOPIC)).contains(1.0);

        shell.brokers.replicas().silent.add(FOLLOWER);
        rounds(2);
        assertThat(findings()).containsExactly(LATE + " orders");
        assertThat(log()).containsOnlyOnce("late replica: orders-7 on broker 9");
        assertThat(shell.brokers.replicas().waited()).isLessThan(ReplicaSurvey.JOIN_TIME.multipliedBy(2));

        shell.brokers.replicas().silent.clear();
        shell.brokers.replicas().makeWhole(partition.id.topicPartition(), FOLLOWER);
        rounds(1);
        assertThat(findings()).isEmpty();
    }

    @ParameterizedTest
    @EnumSource
    void theMonitorReportsALateLeaderUntilAnElectionAlthoughRetentionGoesOn(Manager manager) {
        tierAndLoseTheEpochs();
        watch(manager, "");

        for (int round = 0; round < 3; round++) {
            expireASegment();
            rounds(1);
            assertThat(findings()).containsExactly(LATE + " orders");
            assertThat(gauge("topic_readable", TOPIC)).contains(0.0);
        }

        electAReplicaWithAllEpochs();
        rounds(1);
        assertThat(findings()).isEmpty();
    }

    @ParameterizedTest
    @EnumSource
    void aLateSegmentOutlastsAnElectionUntilTheLogStartsAtItsEpochs(Manager manager) {
        partition.startEpoch = -1;
        tierWithEpochsFrom(71);
        watch(manager, "");
        rounds(1);
        assertThat(log()).contains("Its epochs begin at offset 71", "Start consumers where its epochs begin");

        electAReplicaWithAllEpochs();
        partition.startAt(70);
        rounds(1);
        assertThat(findings()).containsExactly(FINDING);

        partition.startAt(71);
        rounds(1);
        assertThat(findings()).isEmpty();
    }

    /** Rounds of 10 s end before the finding appears, but the probes have given up by then. */
    @ParameterizedTest
    @ValueSource(ints = {10, 300})
    void theMonitorProbesACuredTopicAgain(int intervalSeconds) {
        tierAndLoseTheEpochs();
        shell.brokers.probeResults = unused -> ReadProbe.Result.NOT_FOUND;
        watch(Manager.SHELFMARK, " --interval " + intervalSeconds + "s");
        seconds(4 * intervalSeconds);
        assertThat(shell.brokers.probes).hasSize(2);

        electAReplicaWithAllEpochs();
        shell.brokers.probeResults = unused -> ReadProbe.Result.READ;
        seconds(intervalSeconds);
        assertThat(gauge("topic_readable", TOPIC)).contains(1.0);

        shell.brokers.probeResults = unused -> ReadProbe.Result.FAILED;
        rounds(3);
        assertThat(findings()).containsExactly(FINDING);
    }

    @Test
    void aCureDuringADatabaseOutageIsNotMissed() {
        tierAndLoseTheEpochs();
        shell.brokers.probeResults = unused -> ReadProbe.Result.NOT_FOUND;
        watch(Manager.SHELFMARK, " --interval 10s");
        shell.fail(new StoreException.Unavailable("the database went away", null));
        seconds(40);

        electAReplicaWithAllEpochs();
        shell.brokers.probeResults = unused -> ReadProbe.Result.READ;
        shell.recover();
        seconds(20);

        assertThat(gauge("topic_readable", TOPIC)).contains(1.0);
    }

    @Test
    void aCuredTopicIsProbedAgainWhileAnotherStaysStuck() {
        tierAndLoseTheEpochs();
        Partition other = new Partition("payments", 0, 3);
        other.startEpoch = -1;
        other.tier(10);
        shell.brokers.probeResults = unused -> ReadProbe.Result.NOT_FOUND;
        watch(Manager.SHELFMARK, " --interval 10s");
        seconds(40);
        assertThat(shell.brokers.probes).as("two for each topic").hasSize(4);

        electAReplicaWithAllEpochs();
        shell.brokers.probeResults =
                probed -> probed.topic().equals(TOPIC) ? ReadProbe.Result.READ : ReadProbe.Result.NOT_FOUND;
        seconds(10);

        assertThat(gauge("topic_readable", TOPIC)).contains(1.0);
    }

    /** Each futile probe can make the leader download a whole segment. */
    @Test
    void aRoundThatTheLeaderMissesIsNoCure() {
        tierAndLoseTheEpochs();
        shell.brokers.probeResults = unused -> ReadProbe.Result.NOT_FOUND;
        watch(Manager.SHELFMARK, " --interval 10s");
        seconds(15);
        assertThat(shell.brokers.probes).hasSize(2);

        silenceTheLeader();
        seconds(10);
        shell.brokers.unanswered.clear();
        partition.publish();
        seconds(20);

        assertThat(shell.brokers.probes).hasSize(2);
    }

    @Test
    void aSegmentBelowTheLogStartOffsetLendsNoEpoch() {
        partition.tier(1);
        tierWithEpochsFrom(171);
        partition.startAt(100);

        assertThat(once(Manager.KAFKA, "check --output json").values("detail"))
                .singleElement()
                .asString()
                .contains("log start offset 100", "Its epochs begin at offset 171");
    }

    @Test
    void aSecondCopyWithTheEpochIsEnough() {
        tierWithEpochsFrom(71);
        partition.uploadElsewhere(0, 80, shell.now);

        assertThat(kindsOf(Manager.SHELFMARK, "check")).isEmpty();
    }

    @Test
    void recordsOnTheLeadersDiskNeedNoEpoch() {
        partition.keepsAllOnDisk = true;
        tierWithEpochsFrom(71);

        assertThat(kindsOf(Manager.SHELFMARK, "check")).isEmpty();
    }

    @Test
    void aLateLeaderWhoseStartHasNoSegmentIsAlsoReportedAsDeleted() {
        tierAndLoseTheEpochs();
        partition.delete(0);
        shell.brokers.firstOffsetInASegment = 100;

        assertThat(once(Manager.KAFKA, "check --output json").values("detail"))
                .anyMatch(detail -> detail.contains("expired offsets 0 to 99"));
    }

    /** The second request follows the rows at once, and the third follows a pause. */
    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    void aStartThatReachesTheEpochsDuringACheckIsNoFinding(int request) {
        tierWithEpochsFrom(71);
        beforeRequest(request, () -> partition.startAt(71));

        assertThat(kindsOf(Manager.SHELFMARK, "check")).isEmpty();
    }

    @Test
    void anExpiryDuringACheckHidesNothing() {
        partition.tier(1);
        tierWithEpochsFrom(171);
        partition.delete(0);
        beforeRequest(2, () -> partition.startAt(100));

        assertThat(kindsOf(Manager.SHELFMARK, "check")).containsExactly(KIND);
    }

    @Test
    void aLeaderThatStopsAnsweringIsStillReported() {
        tierWithEpochsFrom(71);
        beforeRequest(2, this::silenceTheLeader);

        assertThat(kindsOf(Manager.SHELFMARK, "check")).containsExactly(KIND, "NOT_EXAMINED");
    }
}
