package dev.shelfmark.tool.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.Safeguard;
import dev.shelfmark.tool.AuditFixture;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.OffsetKind;
import dev.shelfmark.tool.support.kafka.ReadProbe;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** While a leader does not tell some offsets, the commands that read go on, and those that change something refuse. */
final class SilentLeadersTest extends WatchedTopic {

    private static final String LEFT_OUT = "payments-0, because broker 4 does not";

    private final Partition silent = new Partition("payments", 0, 4);

    SilentLeadersTest(@TempDir Path directory) throws IOException {
        super(directory);
        // Retention has deleted the first segment, so that the segments alone do not show where the log starts.
        silent.tier(3);
        silent.delete(0);
        silent.startAt(100);
    }

    private void withhold(OffsetKind kind) {
        shell.brokers.unanswered.put(silent.id.topicPartition(), kind);
    }

    private static void makeGap(Partition in) {
        in.tier(1);
        in.tierWithoutRow();
        in.tier(1);
    }

    private String withBucket(String command) {
        return command + " --prefix prod --bucket " + bucket;
    }

    @ParameterizedTest
    @EnumSource
    void aCheckReportsTheOtherPartitionsAndSaysWhatItHasLeftOut(OffsetKind missing) {
        makeGap(partition);
        withhold(missing);

        for (Manager manager : Manager.values()) {
            assertThat(kindsOf(manager, "check")).containsExactlyInAnyOrder("GAP", "NOT_EXAMINED");
            assertThat(once(manager, "check --output json").exits(1).out()).contains("did not examine " + LEFT_OUT);
        }
    }

    @ParameterizedTest
    @CsvSource({"START, It may be hanging", "END, min.insync.replicas"})
    void theLikelyCauseDependsOnTheMissingOffset(OffsetKind missing, String cause) {
        withhold(missing);

        assertThat(once(Manager.KAFKA, "check --quick --output json").exits(1).values("detail"))
                .singleElement()
                .asString()
                .contains(LEFT_OUT, cause);
    }

    @Test
    void aCheckOfAnotherTopicIsComplete() {
        partition.tier(1);
        shell.brokers.hang(silent.id.topicPartition());

        assertThat(once(Manager.KAFKA, "check --topic orders").exits(0).err()).contains("no findings");
        assertThat(shell.brokers.timeouts).isZero();
    }

    /** The log starts at 100, so nobody needs the segment before it, whose objects a lifecycle rule has taken. */
    private Partition withAnExpiredRowThatLacksItsObjects() {
        Partition expired = new Partition("refunds", 0, 5);
        shell.now = shell.now.minusSeconds(60);
        partition.tier(1);
        upload(partition.segments.get(0));
        for (SegmentRecord segment : silent.segments.subList(1, 3)) {
            upload(AuditFixture.of(shell.store(), "payments", 0), segment);
        }
        shell.now = shell.now.plusSeconds(120);
        expired.tier(1);
        expired.startAt(100);
        assertThat(kindsOf(Manager.SHELFMARK, withBucket("check"))).isEmpty();
        return expired;
    }

    @ParameterizedTest
    @EnumSource
    void anUnknownOffsetProducesNoFinding(OffsetKind missing) {
        shell.brokers.unanswered.put(withAnExpiredRowThatLacksItsObjects().id.topicPartition(), missing);

        assertThat(kindsOf(Manager.SHELFMARK, withBucket("check"))).containsExactly("NOT_EXAMINED");
    }

    @Test
    void norDoesAMissingLeader() {
        shell.brokers.leaderless.add(withAnExpiredRowThatLacksItsObjects().id.topic());

        assertThat(kindsOf(Manager.SHELFMARK, withBucket("check"))).containsExactly("NOT_EXAMINED");
    }

    /** When a leader begins to hang. The last two steps of a check ask about one partition at a time. */
    enum Moment {
        BEFORE_THE_CHECK,
        WHILE_GAPS_ARE_CONFIRMED,
        DURING_THE_PROBES
    }

    @ParameterizedTest
    @EnumSource
    void theWaitsDoNotGrowWithTheSilentPartitions(Moment moment) {
        List<Partition> many = IntStream.range(0, 20)
                .mapToObj(number -> new Partition("topic" + number, 0, 4))
                .toList();
        many.forEach(moment == Moment.DURING_THE_PROBES ? each -> each.tier(1) : SilentLeadersTest::makeGap);
        Runnable hang = () -> many.forEach(each -> shell.brokers.hang(each.id.topicPartition()));
        AtomicInteger requests = new AtomicInteger();
        switch (moment) {
            case BEFORE_THE_CHECK -> hang.run();
            case WHILE_GAPS_ARE_CONFIRMED ->
                shell.brokers.onLogRanges = () -> {
                    if (requests.incrementAndGet() == 2) {
                        hang.run();
                    }
                };
            case DURING_THE_PROBES ->
                shell.brokers.probeResults = probed -> {
                    hang.run();
                    return ReadProbe.Result.READ;
                };
        }

        assertThat(once(Manager.KAFKA, "check --output json").exits(1).values("detail"))
                .singleElement()
                .asString()
                .contains("and 10 more, because broker 4 does not answer");
        assertThat(shell.brokers.timeouts).isBetween(1, 3);
    }

    @Test
    void aLeaderThatFallsSilentBeforeTheEpochsAreComparedHidesNoOtherGap() {
        partition.tier(2);
        shell.brokers.epochEnds.put(2, 150L);
        shell.brokers.onEpochEnds = () -> withhold(OffsetKind.START);

        Shell.Result check = once(Manager.KAFKA, "check --output json").exits(1);

        assertThat(check.values("kind")).containsExactly("GAP", "NOT_EXAMINED");
        assertThat(check.out()).contains("offsets 150 to 199", LEFT_OUT);
    }

    @ParameterizedTest
    @EnumSource
    void theMonitorWatchesTheOtherPartitionsUntilTheLeaderAnswersAgain(OffsetKind missing) {
        withhold(missing);
        partition.produce(5);
        watch(Manager.SHELFMARK, "");
        rounds(3);

        assertThat(findings()).containsExactlyInAnyOrder("STALLED_UPLOAD orders", "NOT_EXAMINED");
        assertThat(gauge("monitor_success", "round")).contains(1.0);
        assertThat(gauge("monitor_success", "full")).contains(1.0);
        assertThat(gauge("topic_upload_lag_seconds", "payments")).isEmpty();
        assertThat(log()).contains(LEFT_OUT);

        shell.brokers.unanswered.clear();
        rounds(1);

        assertThat(findings()).containsExactly("STALLED_UPLOAD orders");
    }

    @Test
    void aFullCheckThatHasMissedAPartitionIsRepeatedAfterTheOutage() {
        AuditFixture payments = AuditFixture.of(shell.store(), "payments", 0);
        upload(payments, silent.segments.get(2));
        withhold(OffsetKind.END);
        watch(Manager.SHELFMARK, withBucket(""));
        Optional<Double> firstFullCheck = gauge("monitor_last_success_timestamp_seconds", "full");
        rounds(3);
        assertThat(findings()).containsExactly("NOT_EXAMINED");
        assertThat(gauge("monitor_last_success_timestamp_seconds", "full")).isEqualTo(firstFullCheck);

        shell.brokers.unanswered.clear();
        rounds(1);

        assertThat(findings()).containsExactly("MISSING_OBJECT payments");
    }

    /** Such a leader also withholds the records beyond its high watermark, which is no fault of the bucket. */
    @Test
    void theMonitorDoesNotProbeALogWhoseEndIsUnknown() {
        withhold(OffsetKind.END);
        shell.brokers.probeResults = any -> ReadProbe.Result.NOT_READY;
        watch(Manager.SHELFMARK, "");
        rounds(5);

        assertThat(shell.brokers.probes).isEmpty();
        assertThat(findings()).containsExactly("NOT_EXAMINED");
    }

    @Test
    void aRoundThatFailsPublishesItsFindingsBesideThoseOfTheLastSuccess() {
        shell.writeCutoverMarker();
        partition.produce(5);
        watch(Manager.SHELFMARK, "");
        rounds(3);
        shell.brokers.onLogs = () -> {
            throw CommandException.kafka("no answer from the brokers", null);
        };

        safeguardsOff = Map.of(Safeguard.LEADER_EPOCHS, "late replicas");
        rounds(1);

        assertThat(gauge("monitor_success", "round")).contains(0.0);
        assertThat(gauge("findings", "STALLED_UPLOAD")).contains(1.0);
        assertThat(gauge("findings", "SAFEGUARD_OFF")).contains(1.0);
        assertThat(log()).containsPattern("found SAFEGUARD_OFF.*late replicas");

        safeguardsOff = Map.of();
        pass(Duration.ofMinutes(1));

        assertThat(gauge("findings", "SAFEGUARD_OFF")).isEmpty();
        assertThat(gauge("findings", "STALLED_UPLOAD")).contains(1.0);
    }

    @ParameterizedTest
    @EnumSource
    void anAssessmentFindsTheOtherObstaclesToo(OffsetKind missing) {
        makeGap(partition);
        withhold(missing);

        Shell.Result assessment = once(Manager.KAFKA, "assess --output json").exits(1);

        assertThat(assessment.values("kind")).contains("MISSING_OFFSETS", "PARTITION_WITHOUT_LEADER", "GAP");
        assertThat(assessment.out()).contains("segments are missing in " + LEFT_OUT, "did not examine " + LEFT_OUT);
    }

    @Test
    void anAssessmentSurvivesALeaderThatFallsSilentDuringItsSearchForGaps() {
        makeGap(partition);
        AtomicInteger requests = new AtomicInteger();
        shell.brokers.onTieredOffsets = () -> {
            if (requests.incrementAndGet() == 2) {
                shell.brokers.hang(silent.id.topicPartition());
            }
        };

        assertThat(once(Manager.KAFKA, "assess --output json").exits(1).values("kind"))
                .contains("MISSING_OFFSETS", "PARTITION_WITHOUT_LEADER");
    }

    @ParameterizedTest
    @EnumSource
    void explainAndReportSayWhatTheyHaveLeftOut(OffsetKind missing) throws IOException {
        withhold(missing);
        Path page = directory.resolve("report.html");

        assertThat(once(Manager.SHELFMARK, "explain payments --output json")
                        .exits(0)
                        .out())
                .contains("NOT_EXAMINED", LEFT_OUT, "in 2 segments");
        once(Manager.SHELFMARK, "report --file " + page).exits(1);
        assertThat(Files.readString(page)).contains("did not examine " + LEFT_OUT);
    }

    @ParameterizedTest
    @EnumSource
    void topicsNeedsOnlyTheLogStartOffset(OffsetKind missing) {
        withhold(missing);

        Shell.Result topics = once(Manager.SHELFMARK, "topics --output json").exits(0);

        assertThat(topics.values("topic")).contains("payments");
        assertThat(topics.warnings())
                .filteredOn(line -> line.contains("expired segments of " + LEFT_OUT))
                .hasSize(missing == OffsetKind.START ? 1 : 0);
    }

    /** After a rollback, the topic lacks its first records, and only the leaders can tell whether that matters. */
    @ParameterizedTest
    @EnumSource
    void aCopyOfAShortenedMetadataTopicIsInDoubtUntilTheLeaderAnswers(OffsetKind missing) {
        shell.brokers.truncate(shell.brokers.records().get(0).partition(), 2);
        once(Manager.KAFKA, "segments").exits(0);
        withhold(missing);

        Shell.Result segments = once(Manager.KAFKA, "segments --output json").exits(1);
        assertThat(segments.values("startOffset")).containsOnly("100", "200");
        assertThat(segments.err()).contains("may be missing");

        watch(Manager.KAFKA, "");
        shell.brokers.unanswered.clear();
        rounds(1);
        assertThat(findings()).isEmpty();
    }

    @Test
    void repairRefuses() {
        partition.tier(1);
        withhold(OffsetKind.START);

        Shell.Result repair = withoutPausing(() -> repair(" --yes --trust-bucket" + LOSE));

        assertThat(repair.exits(4).err()).contains("cannot list the offsets of");
        assertThat(rows()).allMatch(SegmentRecord::finished).hasSize(1);
    }

    @Test
    void cleanRefusesEvenWithAPlan() {
        AuditFixture payments = AuditFixture.of(shell.store(), "payments", 0);
        silent.segments.forEach(segment -> upload(payments, segment));
        shell.now = shell.now.plus(Duration.ofDays(2));
        heartbeat(3, 1, shell.now);
        assertThat(clean("").out()).contains("UNDELETED_SEGMENT");
        withhold(OffsetKind.START);

        assertThat(clean(" --yes").exits(4).err()).contains("cannot list the offsets of");
        assertThat(object(payments, silent.segments.get(0), "log")).exists();
    }

    /** The end of the log comes with its epochs, which a leader tells even while it withholds its high watermark. */
    @ParameterizedTest
    @EnumSource(names = {"START", "LOCAL_START", "LATEST_TIERED"})
    void stateSetDoesNotResumeTieredStorage(OffsetKind missing) {
        shell.registered(ClusterState.RECOVERING);
        withhold(missing);

        assertThat(once(Manager.SHELFMARK, "state set " + Shell.CLUSTER + " ready --yes --note test")
                        .exits(4)
                        .err())
                .contains("cannot list the offsets of");
        assertThat(state()).isEqualTo(ClusterState.RECOVERING);
    }
}
