package dev.shelfmark.tool.repair;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_STARTED;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Lists;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.AuditFixture;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.check.TieredCluster;
import dev.shelfmark.tool.check.finding.Finding;
import dev.shelfmark.tool.check.finding.FindingCause;
import dev.shelfmark.tool.check.snapshot.CatalogueMode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/** The catalogue is the original's, but the brokers are a copy that has deleted records or turned tiering off. */
final class PlainRepairTest extends TieredCluster {

    enum Bucket {
        OF_THE_ORIGINAL,
        OF_THE_COPY,
        NONE
    }

    private static final List<Long> LOG_STARTS = List.of(0L, 150L, 300L);

    private final List<SegmentRecord> live = List.of(segment(0, 99), segment(100, 199), segment(200, 299));

    PlainRepairTest(@TempDir Path directory) throws IOException {
        super(directory);
        shell.registered();
        live.forEach(this::row);
        localStart(300);
    }

    static Stream<Arguments> situations() {
        return Lists.<Object>cartesianProduct(LOG_STARTS, List.of(Bucket.values()), List.of(Paused.values())).stream()
                .map(values -> Arguments.of(values.toArray()));
    }

    @ParameterizedTest
    @MethodSource("situations")
    void noRowOfATieredTopicIsEnded(long logStart, Bucket contents, Paused paused) {
        prepare(logStart, contents, paused);

        Shell.Result result = repairWith(contents, "").exits(0);

        assertResumedWithEveryRow();
        assertThat(result.values("command")).isSubsetOf("", "shelfmark repair", "shelfmark repair --trust-bucket");
    }

    @ParameterizedTest
    @MethodSource("situations")
    void noOptionEndsARowBelowTheLogStartOffset(long logStart, Bucket contents, Paused paused) {
        prepare(logStart, contents, paused);

        repairWith(contents, " --retire *" + LOSE + (contents == Bucket.NONE ? "" : " --rewrite"))
                .exits(0);

        assertResumedWithEveryRow();
    }

    @ParameterizedTest
    @MethodSource("situations")
    void theRowsOfAnUntieredTopicWaitForTheOperator(long logStart, Bucket contents, Paused paused) {
        configureTopic("remote.storage.enable=false");
        shell.brokers.localStarts.clear();
        shell.logStart(TOPIC, 7, logStart, 2);
        if (contents == Bucket.OF_THE_ORIGINAL) {
            live.forEach(this::upload);
        }
        makeTheRepairPause(paused);

        String advice = repairWith(contents, LOSE).exits(1).err();

        assertResumedWithEveryRow();
        assertThat(advice).contains("leave tiering off for orders");
        assertThat(advice.substring(0, advice.indexOf("--retire"))).containsIgnoringWhitespaces("belong together");
    }

    @ParameterizedTest
    @EnumSource
    void aCopysUploadIsNotAddedBesideARowThatItsBucketLacks(Paused paused) {
        live.subList(0, 2).forEach(this::upload);
        SegmentRecord ofCopy = upload(segment(200, 349));
        makeTheRepairPause(paused);

        repair(" --yes --trust-bucket" + LOSE).exits(1);

        assertThat(state(ofCopy)).isNull();
        assertThat(live).map(this::state).containsOnly(COPY_SEGMENT_FINISHED);

        repair(" --yes --trust-bucket --retire orders").exits(0);
        assertThat(state(ofCopy)).as("once the operator has decided").isEqualTo(COPY_SEGMENT_FINISHED);
    }

    @Test
    void aRecoveryThenAddsNoRowToOtherPartitionsEither() {
        AuditFixture idle = AuditFixture.of(shell.store(), "idle", 0);
        shell.topic(idle.key().topicId(), "idle", -1);
        upload(idle, segment(0, 99));
        makeTheRepairPause(Paused.THE_CLUSTER);

        assertThat(repair(" --yes --trust-bucket").exits(1).err()).contains("1 x OUTDATED_ROWS", "No row was changed");
        assertThat(idle.summary().version()).isZero();
    }

    @Test
    void aRecoveryWithoutBrokersAddsNoneEither() {
        live.subList(0, 2).forEach(this::upload);
        SegmentRecord ofCopy = upload(segment(200, 349));
        makeTheRepairPause(Paused.THE_CLUSTER);
        String repair = "repair --trust-bucket --unknown-topics --cluster " + Shell.CLUSTER;

        assertThat(offline(repair + " --yes").exits(1).err()).contains("No row was changed");
        assertThat(state(ofCopy)).isNull();
        assertThat(offline(repair).exits(1).err()).contains("Until then, no row would be changed");

        offline(repair + " --yes --retire orders").exits(0);
        assertThat(state(ofCopy)).as("once the operator has decided").isEqualTo(COPY_SEGMENT_FINISHED);
    }

    /** No rule proposes this today, so the commands cannot show that the policy would stop a new one. */
    @ParameterizedTest
    @EnumSource
    void thePolicyEndsNoFinishedRowWhateverTheCause(CatalogueMode mode) {
        SegmentRecord row = live.get(0);
        for (FindingCause cause : FindingCause.values()) {
            List<Finding> findings = Stream.of(DELETE_SEGMENT_STARTED, DELETE_SEGMENT_FINISHED)
                    .map(state -> Finding.of(cause, Finding.Place.of(orders.key(), TOPIC), row, "looks dead")
                            .withAction(new Finding.PutRow(row, in(state, row))))
                    .toList();

            assertThat(new RepairPolicy(List.of(), false, false, false, false).select(findings, mode))
                    .isEmpty();
        }
    }

    private void prepare(long logStart, Bucket contents, Paused paused) {
        shell.logStart(TOPIC, 7, logStart, 2);
        live.stream()
                .filter(segment -> contents == Bucket.OF_THE_ORIGINAL || segment.endOffset() >= logStart)
                .forEach(this::upload);
        makeTheRepairPause(paused);
    }

    private Shell.Result repairWith(Bucket contents, String more) {
        String options = " --yes --output json --rows-per-second 1e9" + more;
        return contents == Bucket.NONE
                ? shell.runConfigured("repair --wait 0s --no-bucket-check" + BROKERS + options)
                : repair(" --trust-bucket" + options);
    }

    private void assertResumedWithEveryRow() {
        assertThat(live).map(this::state).containsOnly(COPY_SEGMENT_FINISHED);
        assertThat(orders.summary().liveSegments()).isEqualTo(live.size());
        assertThat(orders.summary().highestOffsets()).containsEntry(2, 299L);
        assertThat(state()).isEqualTo(ClusterState.READY);
        assertThat(repairLock().partitions()).isEmpty();
    }
}
