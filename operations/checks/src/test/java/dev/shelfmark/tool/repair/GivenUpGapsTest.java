package dev.shelfmark.tool.repair;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_FINISHED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.audit.Catalogue;
import dev.shelfmark.audit.Change;
import dev.shelfmark.audit.Filter;
import dev.shelfmark.audit.Segment;
import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.Shell.Result;
import dev.shelfmark.tool.check.TieredCluster;
import dev.shelfmark.tool.support.kafka.FetchProbe;
import dev.shelfmark.tool.support.log.Actor;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Offsets that the operator has given up are on record, and are no longer a loss. Any other gap still is. */
final class GivenUpGapsTest extends TieredCluster {

    private static final String RETIRE = " --retire orders --yes";
    private static final String NOTE = "consumers pass the gap in orders-7 (offsets 100 to 199), which was given up at"
            + " 2026-05-03 10:15:30 UTC";

    private final SegmentRecord first = segment(0, 99);
    private final SegmentRecord lost = segment(100, 199);
    private final SegmentRecord next = segment(200, 299);

    GivenUpGapsTest(@TempDir Path directory) throws IOException {
        super(directory);
        shell.registered();
        whole(first);
        whole(next);
        whole(segment(300, 399));
        localStart(400);
        heartbeat(1, 1);
        shell.brokers.settings.put(
                1, Map.of("remote.log.metadata.manager.class.name", "dev.shelfmark.CatalogueRemoteLogMetadataManager"));
    }

    private void giveUpTheLostSegment() {
        row(lost);
        assertThat(repair(RETIRE + " --output json").exits(0).values("result")).containsExactly("repaired", "given up");
    }

    private List<String> recorded() {
        return rows().stream()
                .filter(SegmentRecord::isGivenUpGap)
                .map(row -> row.startOffset() + "-" + row.endOffset() + " in "
                        + row.leaderEpochs().toMap().keySet() + " after "
                        + Duration.ofMillis(row.eventTimestampMs() - Shell.NOW.toEpochMilli())
                                .toDays() + " days")
                .sorted()
                .toList();
    }

    private void pass(Duration time) {
        shell.now = shell.now.plus(time);
        heartbeat(1, 1, shell.now);
    }

    private void purge() throws InterruptedException {
        // The store's clock is the real one, and a row must be older than the retention.
        Thread.sleep(5);
        shell.store(Duration.ZERO).purgeDeleted(Shell.CLUSTER, 100);
    }

    private void loseObjects(SegmentRecord segment) throws IOException {
        for (String file : ModelBucket.FILES) {
            Files.delete(object(orders, segment, file));
        }
    }

    @Test
    void theGapFailsNoCommandEvenAfterThePurge() throws InterruptedException {
        giveUpTheLostSegment();
        purge();
        pass(Duration.ofDays(60));

        assertThat(state(lost)).isNull();
        assertThat(recorded()).containsExactly("100-199 in [2] after 0 days");
        for (Result check : List.of(check(""), shell.runConfigured("check --quick" + BROKERS), offline("check"))) {
            assertThat(check.exits(0).notes()).anyMatch(note -> note.endsWith(NOTE));
        }
        List<SegmentRecord> before = rows();
        for (String options : List.of("", " --yes", " --yes --retire others", RETIRE)) {
            assertThat(repair(options + " --output json").exits(0).values("kind"))
                    .isEmpty();
        }
        assertThat(rows()).isEqualTo(before);
    }

    @Test
    void aGapOfAnEarlierReleaseIsALossUntilTheAdvisedCommandRecordsIt() {
        assertThat(check("").exits(1).err()).containsIgnoringWhitespaces("'shelfmark repair --retire TOPIC'");
        repair(" --yes").exits(1);
        repair(" --retire orders").exits(0);
        assertThat(recorded()).isEmpty();

        repair(RETIRE).exits(0);

        check("").exits(0);
    }

    /** The leader is asked to confirm a loss after the examination, and before any row is changed. */
    private void returnDuringTheRepair(SegmentRecord segment) {
        var answers = shell.brokers.fetchResults;
        shell.brokers.fetchResults = offset -> {
            upload(segment);
            return answers.apply(offset);
        };
    }

    @Test
    void noGapIsRecordedWhoseObjectsReturnDuringTheRepair() {
        returnDuringTheRepair(row(lost));

        Result repair = repair(RETIRE);

        assertThat(state(lost)).isEqualTo(COPY_SEGMENT_FINISHED);
        assertThat(recorded()).isEmpty();
        assertThat(repair.err().lines().filter(line -> line.contains("100 to 199")))
                .isEmpty();
    }

    @Test
    void onlyTheRestOfAGapIsRecordedIfSomeOfItsObjectsReturn() throws IOException {
        loseObjects(next);
        returnDuringTheRepair(row(lost));

        Result repair = repair(RETIRE + " --output json");

        assertThat(recorded()).containsExactly("200-299 in [2] after 0 days");
        assertThat(repair.values("result")).containsExactly("repaired", "given up");
        assertThat(repair.err()).contains("gave up offsets 200 to 299 of orders-7\n");
        check("").exits(0);
    }

    @Test
    void aCutSegmentThatReturnsFillsOnlyWhatTheLogHasOfIt() {
        whole(lost);
        SegmentRecord cut = row(segment(400, 499));
        row(inEpoch3(450, 499));
        whole(inEpoch3(500, 599));
        shell.brokers.epochEnds.put(2, 450L);
        localStart(600);
        returnDuringTheRepair(cut);

        Result repair = repair(RETIRE);

        assertThat(recorded()).containsExactly("450-499 in [3] after 0 days");
        assertThat(repair.err()).contains("gave up offsets 450 to 499 of orders-7\n");
    }

    private static SegmentRecord inEpoch3(long start, long end) {
        return SegmentRecord.builder(UUID.randomUUID(), start, end, LeaderEpochs.of(3, start))
                .state(COPY_SEGMENT_FINISHED)
                .sizeInBytes(100)
                .eventTimestampMs(MONTH_AGO.plusSeconds(start).toEpochMilli())
                .build();
    }

    @Test
    void aRetiredSecondCopyExcusesNoLoss() {
        row(in(DELETE_SEGMENT_FINISHED, lost).toBuilder()
                .brokerId(Actor.REPAIR)
                .eventTimestampMs(Shell.NOW.toEpochMilli())
                .build());

        assertThat(kinds()).containsExactly("GAP");
    }

    @Test
    void aWiderGapIsALossAndItsNewPartGetsARecordOfItsOwn() throws IOException {
        giveUpTheLostSegment();
        pass(Duration.ofDays(2));
        loseObjects(next);
        row(in(DELETE_SEGMENT_FINISHED, at(shell.now, next)));

        assertThat(check("").exits(1).out()).contains("no readable segment holds offsets 100 to 299");

        repair(RETIRE).exits(0);
        check("").exits(0);
        assertThat(recorded()).containsExactly("100-199 in [2] after 0 days", "200-299 in [2] after 2 days");
    }

    @Test
    void theSameOffsetsOfALaterLogAreALoss() {
        giveUpTheLostSegment();
        shell.logStart(TOPIC, 7, 0, 5);
        for (long start : List.of(0L, 200L, 300L)) {
            whole(SegmentRecord.builder(UUID.randomUUID(), start, start + 99, LeaderEpochs.of(5, start))
                    .state(COPY_SEGMENT_FINISHED)
                    .sizeInBytes(100)
                    .eventTimestampMs(MONTH_AGO.plusSeconds(1_000).toEpochMilli())
                    .build());
        }

        assertThat(kinds()).contains("GAP");

        repair(RETIRE + " --include EARLIER_LOG").exits(0);
        assertThat(recorded()).containsExactly("100-199 in [5] after 0 days");
    }

    @Test
    void aLastGapStaysALossUntilASegmentFollowsIt() {
        whole(lost);
        localStart(500);
        repair(RETIRE).exits(0);
        repair(RETIRE).exits(0);

        assertThat(recorded()).containsExactly("400-499 in [2] after 0 days");
        assertThat(check("").exits(1).err()).containsIgnoringWhitespaces("ends with the partition's next upload");

        whole(segment(500, 599));
        check("").exits(0);
    }

    @Test
    void retentionBringsTheGapToTheStartAndThenEndsItsRecord() throws IOException, InterruptedException {
        giveUpTheLostSegment();
        loseObjects(first);
        row(in(DELETE_SEGMENT_FINISHED, at(shell.now, first)));

        for (long start : List.of(100L, 150L)) {
            shell.logStart(TOPIC, 7, start, 2);
            check("").exits(0);
            repair(" --yes").exits(0);
            assertThat(recorded()).containsExactly("100-199 in [2] after 0 days");
        }

        shell.logStart(TOPIC, 7, 200, 2);
        check("").exits(0);
        assertThat(repair(" --yes").exits(0).err()).contains("offsets 100 to 199 of orders-7, because they have left");
        purge();
        assertThat(rows()).allMatch(SegmentRecord::finished);
    }

    @Test
    void aGapWhoseEpochsTheLeaderLacksIsRecordedOnceAWholeReplicaLeads() {
        shell.logStart(TOPIC, 7, 0, -1);
        shell.brokers.epochEnds.put(2, 400L);
        row(lost);

        assertThat(repair(RETIRE).exits(0).err())
                .containsIgnoringWhitespaces("offsets 100 to 199 of orders-7 are not on record");
        assertThat(recorded()).isEmpty();

        shell.logStart(TOPIC, 7, 0, 2);
        shell.brokers.epochEnds.clear();
        repair(RETIRE).exits(0);
        assertThat(recorded()).containsExactly("100-199 in [2] after 0 days");
    }

    @Test
    void theRecordEndsAfterKafkaHasDeletedTheTopicsLastSegment() throws IOException {
        giveUpTheLostSegment();
        for (SegmentRecord row : rows().stream().filter(SegmentRecord::finished).toList()) {
            loseObjects(row);
            row(in(DELETE_SEGMENT_FINISHED, row));
        }
        shell.brokers.topics.clear();
        shell.brokers.localStarts.clear();
        shell.topic(new UUID(1, 1), "others", -1);

        repair(" --yes").exits(0);

        assertThat(recorded()).isEmpty();
    }

    @Test
    void theRecordOfADeletedTopicEndsSoThatItsSummaryCanGo() {
        giveUpTheLostSegment();
        shell.brokers.topics.clear();
        shell.brokers.localStarts.clear();
        shell.topic(new UUID(1, 1), "others", -1);

        repair(" --yes").exits(1);

        assertThat(recorded()).isEmpty();
    }

    @ParameterizedTest
    @EnumSource(
            value = Paused.class,
            names = {"NOTHING", "THE_CLUSTER"})
    void returnedObjectsAreRestoredAndTheirNextLossIsALossAgain(Paused paused) throws IOException {
        giveUpTheLostSegment();
        makeTheRepairPause(paused);
        upload(lost);

        assertThat(kinds()).contains("OUTDATED_ROWS");
        repair(" --yes").exits(0);
        assertThat(state(lost)).isEqualTo(COPY_SEGMENT_FINISHED);
        assertThat(recorded()).isEmpty();

        loseObjects(lost);
        assertThat(kinds()).contains("MISSING_OBJECT");
        row(in(DELETE_SEGMENT_FINISHED, at(shell.now, lost)));
        assertThat(kinds()).contains("GAP");
    }

    @Test
    void aRecoveryWithoutBrokersEndsTheRecordOfWhatItRestores() {
        giveUpTheLostSegment();
        makeTheRepairPause(Paused.THE_CLUSTER);
        upload(lost);

        offline("repair --yes --unknown-topics --cluster " + Shell.CLUSTER).exits(0);

        assertThat(state()).isEqualTo(ClusterState.RECOVERING);
        assertThat(recorded()).isEmpty();
    }

    /** As if the repair that restored the segment had been killed before its last step. */
    @Test
    void aRecordDoesNotSpareTheLeadersConfirmationOfARestoredSegment() {
        giveUpTheLostSegment();
        row(lost);
        shell.brokers.fetchResults = offset -> FetchProbe.Result.SERVED;

        assertThat(repair(RETIRE).exits(1).err()).contains("the leader still serves orders-7 (offsets 100 to 199)");
    }

    @Test
    void whatDoesNotReturnStaysGivenUpSinceTheSameTime() {
        giveUpTheLostSegment();
        makeTheRepairPause(Paused.NOTHING);
        pass(Duration.ofDays(2));
        upload(segment(130, 159));

        repair(" --yes").exits(0);

        assertThat(recorded()).containsExactly("100-129 in [2] after 0 days", "160-199 in [2] after 0 days");
        check("").exits(0);
    }

    @Test
    void aRecoveryNeedsNoSecondAcceptance() {
        makeTheRepairPause(Paused.THE_CLUSTER);
        repair(" --yes").exits(1);
        repair(" --yes" + LOSE).exits(0);
        assertThat(recorded()).containsExactly("100-199 in [2] after 0 days");

        long revision = shell.store().cluster(Shell.CLUSTER).orElseThrow().revision();
        shell.cluster(new ClusterRecord(Shell.CLUSTER, ClusterState.RECOVERING, revision + 1, shell.now, "bob", ""));
        repair(" --yes").exits(0);

        assertThat(state()).isEqualTo(ClusterState.READY);
    }

    @Test
    void auditorsSeeWhichOffsetsWereGivenUpAndWhen() {
        row(lost);
        try (Catalogue catalogue = shell.auditApi()) {
            String position = catalogue.newestPosition(Filter.all());
            repair(RETIRE).exits(0);

            Segment gap = catalogue.changesAfter(position).changes().stream()
                    .map(Change::segment)
                    .flatMap(Optional::stream)
                    .filter(Segment::isGivenUpGap)
                    .findAny()
                    .orElseThrow();
            assertThat(gap.leaderEpochs()).containsExactly(new Segment.LeaderEpoch(2, 100, 199));
            assertThat(gap.changedAt()).isEqualTo(Shell.NOW);
        }
        assertThat(shell.runConfigured("history --output json").exits(0).values("why"))
                .containsOnlyOnce("gap given up");
    }
}
