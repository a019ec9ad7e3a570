package dev.shelfmark.tool.repair;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_FINISHED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.check.TieredCluster;
import dev.shelfmark.tool.support.kafka.FetchProbe;
import dev.shelfmark.tool.support.kafka.LogRange;
import dev.shelfmark.tool.support.kafka.MemoryGroups;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Giving up offsets 100 to 199 must cost the consumer groups only those records. */
final class GroupsFirstTest extends TieredCluster {

    private static final TopicPartition PARTITION = new TopicPartition(TOPIC, 7);
    private static final String RETIRE = " --retire orders --yes";
    private static final String NEEDS_HEARTBEATS = "shows a current heartbeat of every running broker";

    private final MemoryGroups groups = shell.brokers.groups;
    private final SegmentRecord lost = segment(100, 199);

    GroupsFirstTest(@TempDir Path directory) throws IOException {
        super(directory);
        shell.registered();
        whole(segment(0, 99));
        whole(segment(200, 299));
        localStart(300);
    }

    private void runs(int broker) {
        heartbeat(broker, 1);
        shell.brokers.settings.put(
                broker,
                Map.of("remote.log.metadata.manager.class.name", "dev.shelfmark.CatalogueRemoteLogMetadataManager"));
    }

    @Test
    void anInnerSegmentIsGivenUpWhileAllGroupsKeepRunning() {
        row(lost);
        runs(1);
        groups.commit("nightly", PARTITION, 0);
        groups.commit("billing", PARTITION, 100);
        groups.running.add("billing");
        groups.whyIncomplete = Optional.of("this login lacks Describe on the cluster");

        assertThat(repair(" --retire orders").exits(0).err())
                .contains("would give up offsets 100 to 199 of orders-7\n", "the marker of an aborted transaction");
        assertThat(state(lost)).isEqualTo(COPY_SEGMENT_FINISHED);

        assertThat(repair(RETIRE).exits(0).err()).contains("gave up offsets 100 to 199 of orders-7");
        assertThat(state(lost)).isEqualTo(DELETE_SEGMENT_FINISHED);
        assertThat(groups.offset("billing", PARTITION)).isEqualTo(100);

        repair(RETIRE).exits(0);
        repair(" --yes --retire others").exits(0);
        check("").exits(0);
    }

    @Test
    void anInnerGapThatNobodyHasGivenUpComesWithoutACommandForTheGroups() {
        Shell.Result check = check("").exits(1);
        assertThat(check.err()).contains("takes consumers past a gap between two segments");
        assertThat(check.out()).as("one row, without a command").matches("[^\n]*\nGAP,[^\n]*,100,199,[^\n]*,\\s*");
    }

    @Test
    void aRunningBrokerWithoutAHeartbeatKeepsTheGuard() {
        row(lost);
        runs(1);
        shell.brokers.registered = Map.of(1, true, 2, true, 3, false);
        groups.commit("nightly", PARTITION, 0);

        assertThat(repair(RETIRE).exits(1).err()).contains(NEEDS_HEARTBEATS);
        assertThat(state(lost)).isEqualTo(COPY_SEGMENT_FINISHED);

        runs(2);
        repair(RETIRE).exits(0);
    }

    @Test
    void withoutHeartbeatsTheSameCommandMovesAnAcceptedGroupOnceItHasReachedTheGap() {
        row(upload(lost, "indexes", "rsm-manifest"));
        groups.commit("nightly", PARTITION, 0);

        repair(RETIRE + " --accept-skipping nightly").exits(0);
        assertThat(state(lost)).isEqualTo(DELETE_SEGMENT_FINISHED);
        assertThat(groups.offset("nightly", PARTITION)).isZero();

        groups.commit("nightly", PARTITION, 100);
        repair(RETIRE).exits(0);
        assertThat(groups.offset("nightly", PARTITION)).isEqualTo(200);
    }

    @Test
    void aLastSegmentWaitsForTheNextUploadEvenIfThatIsStillOnDisk() {
        whole(lost);
        SegmentRecord last = row(upload(segment(300, 399), "indexes", "rsm-manifest"));
        localStart(400);
        runs(1);
        groups.commit("nightly", PARTITION, 0);

        assertThat(repair(RETIRE).exits(1).err()).contains("Wait for the partition's next upload, or force one");
        assertThat(state(last)).isEqualTo(COPY_SEGMENT_FINISHED);

        whole(segment(400, 499));
        repair(RETIRE).exits(0);
        assertThat(groups.offset("nightly", PARTITION)).isZero();
    }

    @Test
    void aGapThatContinuesOnTheLeadersDiskIsNotPassed() {
        row(lost);
        localStart(150);
        runs(1);
        groups.commit("nightly", PARTITION, 0);

        assertThat(repair(RETIRE).exits(1).err()).contains("Give nightly auto.offset.reset=none");
        assertThat(state(lost)).isEqualTo(COPY_SEGMENT_FINISHED);
    }

    @Test
    void theGroupsInAFirstSegmentAreStoppedAndMoved() {
        row(lost);
        shell.brokers.logRanges.put(PARTITION, new LogRange(100, 2, 300));
        runs(1);
        groups.commit("billing", PARTITION, 110);
        groups.running.add("billing");

        assertThat(repair(RETIRE).exits(1).err()).contains("Stop billing now");

        groups.running.clear();
        groups.onAwaitCommits = () -> assertThat(state(lost)).isEqualTo(COPY_SEGMENT_FINISHED);
        repair(RETIRE).exits(0);
        assertThat(groups.offset("billing", PARTITION)).isEqualTo(200);
    }

    private static SegmentRecord ofNewLeader(long start, long end) {
        return SegmentRecord.builder(UUID.randomUUID(), start, end, LeaderEpochs.of(3, start))
                .state(COPY_SEGMENT_FINISHED)
                .sizeInBytes(4711)
                .eventTimestampMs(MONTH_AGO.toEpochMilli())
                .build();
    }

    /** An unclean election at offset 250 has abandoned the second half of the segment from 200 to 299. */
    @ParameterizedTest
    @ValueSource(longs = {289, 299, 349})
    void aHalfAbandonedSegmentDoesNotHideALoss(long last) {
        whole(lost);
        SegmentRecord missing = row(ofNewLeader(250, last));
        whole(ofNewLeader(last + 1, 399));
        shell.brokers.epochEnds.put(2, 250L);
        localStart(400);
        groups.commit("nightly", PARTITION, 0);

        shell.brokers.fetchResults = offset -> FetchProbe.Result.SERVED;
        assertThat(repair(RETIRE).exits(1).err()).contains("still serves orders-7 (offsets 250 to " + last + ")");
        shell.brokers.fetchResults = offset -> FetchProbe.Result.OUT_OF_RANGE;
        assertThat(repair(RETIRE).exits(1).err()).contains(NEEDS_HEARTBEATS);
        assertThat(state(missing)).isEqualTo(COPY_SEGMENT_FINISHED);

        runs(1);
        assertThat(repair(RETIRE).exits(0).err()).contains("gave up offsets 250 to " + last + " of orders-7\n");
    }

    /** The new leader has not told its last tiered offset, so the partition summary's 299 stands in for that. */
    @Test
    void recordsThatANewLeaderHasYetToUploadAreNoGap() {
        whole(lost);
        shell.brokers.epochEnds.put(2, 250L);
        shell.brokers.logRanges.put(PARTITION, new LogRange(0, 2, 280));
        localStart(200);
        latestTiered(-1);

        check("").exits(0);
    }

    @Test
    void aPassedGapNextToTheSegmentIsNotTakenForServedRecords() {
        row(lost);
        whole(segment(400, 499));
        SegmentRecord beforeTheOldGap = row(segment(300, 349));
        localStart(500);
        shell.brokers.passesTo = 400;
        shell.brokers.fetchResults = offset -> offset >= 350 && offset < 400
                ? FetchProbe.Result.PASSED
                : offset / 100 % 2 == 1 ? FetchProbe.Result.FAILED : FetchProbe.Result.SERVED;

        assertThat(repair(RETIRE).exits(0).err()).contains("gave up offsets 300 to 399");

        assertThat(state(beforeTheOldGap)).isEqualTo(DELETE_SEGMENT_FINISHED);
    }

    @Test
    void aSegmentIsServedEvenIfCompactionHasRemovedItsFirstAndLastRecords() {
        row(lost);
        shell.brokers.passesTo = 150;
        shell.brokers.fetchResults = offset -> FetchProbe.Result.PASSED;

        assertThat(repair(RETIRE).exits(1).err()).contains("still serves");
    }

    @Test
    void anOutageOfTheLeadersBucketConfirmsNoLoss() {
        row(lost);
        localStart(200);
        shell.brokers.fetchResults = offset -> offset < 200 ? FetchProbe.Result.FAILED : FetchProbe.Result.SERVED;
        assertThat(repair(RETIRE).exits(1).err()).contains("its bucket may be down");

        AtomicInteger asked = new AtomicInteger();
        shell.brokers.fetchResults =
                offset -> asked.incrementAndGet() <= 2 ? FetchProbe.Result.FAILED : FetchProbe.Result.SERVED;
        assertThat(repair(RETIRE).exits(1).err()).contains("still serves");
        assertThat(state(lost)).isEqualTo(COPY_SEGMENT_FINISHED);

        shell.brokers.fetchResults = offset -> offset / 100 == 1 ? FetchProbe.Result.FAILED : FetchProbe.Result.SERVED;
        repair(RETIRE).exits(0);
    }

    @ParameterizedTest
    @EnumSource(names = {"THE_PARTITION", "THE_CLUSTER"})
    void aRecoveryLeavesTheGroupsBeforeAnInnerGapAlone(Paused paused) {
        makeTheRepairPause(paused);
        runs(1);
        groups.commit("nightly", PARTITION, 0);
        groups.commit("billing", PARTITION, 100);
        groups.running.add("billing");

        repair(" --yes" + LOSE).exits(0);

        assertThat(state()).isEqualTo(ClusterState.READY);
    }

    /** A broker that refuses the catalogue writes no heartbeat, and a backup's heartbeats are old. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aRecoveryDoesNotWaitForHeartbeats(boolean isFromBackup) {
        if (isFromBackup) {
            heartbeat(1, 1, MONTH_AGO);
        }
        brokerRefuses();
        groups.commit("nightly", PARTITION, 0);

        repair(LOSE).exits(0);
        assertThat(repair(" --yes" + LOSE).exits(0).err()).contains("is ready");

        assertThat(groups.offset("nightly", PARTITION)).isZero();
    }

    @Test
    void withoutAnOptionForThisTopicNoGroupIsMoved() {
        row(lost);
        groups.commit("billing", PARTITION, 100);

        repair(" --yes").exits(1);
        repair(" --yes --retire others").exits(1);
        repair(" --yes" + LOSE).exits(1);

        assertThat(groups.offset("billing", PARTITION)).isEqualTo(100);
    }

    @Test
    void aSegmentThatTheLeaderServesIsNeverGivenUp() {
        row(lost);
        groups.commit("billing", PARTITION, 100);
        shell.brokers.fetchResults = offset -> FetchProbe.Result.SERVED;

        assertThat(repair(RETIRE + " --trust-bucket").exits(1).err()).contains("still serves");

        assertThat(state(lost)).isEqualTo(COPY_SEGMENT_FINISHED);
        assertThat(groups.offset("billing", PARTITION)).isEqualTo(100);
    }

    @Test
    void aLossThatTheLeaderDoesNotConfirmNeedsTheOperatorsWord() {
        row(lost);
        shell.brokers.fetchResults = offset -> FetchProbe.Result.UNKNOWN;

        assertThat(repair(RETIRE).exits(1).err()).contains("--trust-bucket");
        assertThat(state(lost)).isEqualTo(COPY_SEGMENT_FINISHED);

        repair(RETIRE + " --trust-bucket").exits(0);
        assertThat(state(lost)).isEqualTo(DELETE_SEGMENT_FINISHED);
    }

    @Test
    void withoutBrokersNoSegmentOfAWorkingClusterIsGivenUp() {
        row(lost);

        assertThat(offline("repair" + RETIRE).exits(1).err()).contains("--bootstrap-server");

        assertThat(state(lost)).isEqualTo(COPY_SEGMENT_FINISHED);
    }

    @Test
    void withoutALeaderNoSegmentIsGivenUp() {
        whole(lost);
        SegmentRecord last = row(upload(segment(300, 399), "log"));
        localStart(400);
        shell.brokers.leaderless.add(TOPIC);

        assertThat(repair(RETIRE + " --trust-bucket").exits(1).err()).contains("leader", "Nothing was changed");

        assertThat(state(last)).isEqualTo(COPY_SEGMENT_FINISHED);
    }

    @Test
    void theLeadersConfirmationReplacesTheWaitForAge() {
        SegmentRecord young = row(at(Shell.NOW, segment(300, 399)));
        whole(lost);
        whole(at(Shell.NOW, segment(400, 499)));

        assertThat(repair(RETIRE).exits(1).err()).contains("--topic orders --retire orders --age 0s");
        assertThat(state(young)).isEqualTo(COPY_SEGMENT_FINISHED);

        localStart(500);
        assertThat(repair("").exits(1).err()).contains("add --retire orders");
        repair(RETIRE).exits(0);
        assertThat(state(young)).isEqualTo(DELETE_SEGMENT_FINISHED);
    }

    @Test
    void aGroupIsNotMovedPastRecordsThatTheLeaderHasOnDisk() {
        row(lost);
        localStart(100);
        groups.commit("billing", PARTITION, 100);

        assertThat(repair(RETIRE).exits(1).err()).contains("must read up to offset 200");

        assertThat(state(lost)).isEqualTo(COPY_SEGMENT_FINISHED);
        assertThat(groups.offset("billing", PARTITION)).isEqualTo(100);
    }

    @Test
    void withoutHeartbeatsAQuarantineEndsOnlyWithTheAcceptedGroups() {
        makeTheRepairPause(Paused.THE_PARTITION);
        groups.commit("nightly", PARTITION, 0);
        groups.commit("billing", PARTITION, 100);

        assertThat(withoutPausing(() -> repair(" --yes" + LOSE)).exits(1).err()).contains(NEEDS_HEARTBEATS);

        repair(" --yes" + LOSE + " --accept-skipping nightly").exits(0);
        assertThat(state()).isEqualTo(ClusterState.READY);
        assertThat(groups.offset("billing", PARTITION)).isEqualTo(200);
    }

    @Test
    void aPausedLeaderNeedNotConfirmAndNoGroupIsMovedUnlessTheRecoverySucceeds() {
        row(lost);
        makeTheRepairPause(Paused.THE_CLUSTER);
        shell.brokers.logRanges.put(PARTITION, new LogRange(100, 2, 300));
        runs(1);
        shell.brokers.fetchResults = offset -> FetchProbe.Result.UNKNOWN;
        groups.commit("billing", PARTITION, 100);

        assertThat(repair(RETIRE).exits(1).err()).contains(LOSE);
        assertThat(groups.offset("billing", PARTITION)).isEqualTo(100);

        repair(RETIRE + LOSE).exits(0);
        assertThat(groups.offset("billing", PARTITION)).isEqualTo(200);
    }
}
