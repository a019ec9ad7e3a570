package dev.shelfmark.tool.repair;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_FINISHED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.check.TieredCluster;
import dev.shelfmark.tool.support.kafka.FetchProbe;
import dev.shelfmark.tool.support.kafka.MemoryGroups;
import java.io.IOException;
import java.nio.file.Path;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Giving up offsets 100 to 199 must cost the consumer groups only those records. */
final class GroupsFirstTest extends TieredCluster {

    private static final TopicPartition PARTITION = new TopicPartition(TOPIC, 7);
    private static final String RETIRE = " --retire orders --yes";

    private final MemoryGroups groups = shell.brokers.groups;
    private final SegmentRecord lost = segment(100, 199);

    GroupsFirstTest(@TempDir Path directory) throws IOException {
        super(directory);
        shell.registered();
        whole(segment(0, 99));
        whole(segment(200, 299));
        localStart(300);
    }

    @Test
    void aGroupFurtherBackKeepsTheRowButNotAStoppedGroupWaiting() {
        row(lost);
        groups.commit("nightly", PARTITION, 0);
        groups.commit("billing", PARTITION, 100);

        assertThat(repair(" --retire orders").exits(1).err()).contains("nightly is at offset 0 of orders-7");
        assertThat(groups.offset("billing", PARTITION)).isEqualTo(100);

        assertThat(repair(RETIRE).exits(1).err()).contains("Let nightly read up to", "--accept-skipping nightly");
        assertThat(state(lost)).isEqualTo(COPY_SEGMENT_FINISHED);
        assertThat(groups.offset("billing", PARTITION)).isEqualTo(200);

        groups.commit("nightly", PARTITION, 100);
        groups.onAwaitCommits = () -> assertThat(state(lost)).isEqualTo(COPY_SEGMENT_FINISHED);
        assertThat(repair(RETIRE).exits(1).err()).contains("gave up offsets 100 to 199 of orders-7");
        assertThat(state(lost)).isEqualTo(DELETE_SEGMENT_FINISHED);
        assertThat(groups.offset("nightly", PARTITION)).isEqualTo(200);
    }

    @Test
    void theSameCommandMovesAnAcceptedGroupOnceItHasReachedTheGap() {
        row(upload(lost, "indexes", "rsm-manifest"));
        groups.commit("nightly", PARTITION, 0);

        repair(RETIRE + " --accept-skipping nightly").exits(1);
        assertThat(state(lost)).isEqualTo(DELETE_SEGMENT_FINISHED);
        assertThat(groups.offset("nightly", PARTITION)).isZero();

        groups.commit("nightly", PARTITION, 100);
        repair(RETIRE).exits(1);
        assertThat(groups.offset("nightly", PARTITION)).isEqualTo(200);
    }

    @Test
    void aGroupThatOnlyLacksTransactionMarkersHasReachedTheSegment() {
        row(lost);
        shell.brokers.fetchResults = offset -> offset >= 100
                ? FetchProbe.Result.UNREADABLE
                : offset >= 98 ? FetchProbe.Result.MARKER : FetchProbe.Result.SERVED;
        groups.commit("streams", PARTITION, 98);
        groups.commit("nightly", PARTITION, 97);

        repair(RETIRE).exits(1);

        assertThat(groups.offset("streams", PARTITION)).isEqualTo(200);
        assertThat(groups.offset("nightly", PARTITION)).isEqualTo(97);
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

        repair(RETIRE + " --trust-bucket").exits(1);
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
        repair(RETIRE).exits(1);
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

    @ParameterizedTest
    @EnumSource(names = {"THE_PARTITION", "THE_CLUSTER"})
    void aRecoveryResumesOnlyWithTheAcceptedGroups(Paused paused) {
        makeTheRepairPause(paused);
        groups.commit("nightly", PARTITION, 0);
        groups.commit("billing", PARTITION, 100);

        assertThat(withoutPausing(() -> repair(" --yes" + LOSE)).exits(1).err()).contains("--accept-skipping nightly");

        repair(" --yes" + LOSE + " --accept-skipping nightly").exits(0);
        assertThat(state()).isEqualTo(ClusterState.READY);
        assertThat(groups.offset("billing", PARTITION)).isEqualTo(200);
    }

    @Test
    void aPausedLeaderNeedNotConfirmAndNoGroupIsMovedUnlessTheRecoverySucceeds() {
        row(lost);
        makeTheRepairPause(Paused.THE_CLUSTER);
        shell.brokers.fetchResults = offset -> FetchProbe.Result.UNKNOWN;
        groups.commit("billing", PARTITION, 100);

        assertThat(repair(RETIRE).exits(1).err()).contains(LOSE);
        assertThat(groups.offset("billing", PARTITION)).isEqualTo(100);

        repair(RETIRE + LOSE).exits(0);
        assertThat(groups.offset("billing", PARTITION)).isEqualTo(200);
    }
}
