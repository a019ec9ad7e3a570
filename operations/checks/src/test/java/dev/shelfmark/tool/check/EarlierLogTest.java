package dev.shelfmark.tool.check;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_FINISHED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.Shell.Result;
import dev.shelfmark.tool.support.kafka.LogRange;
import dev.shelfmark.tool.support.kafka.MemoryBrokers;
import dev.shelfmark.tool.support.kafka.PartitionLog;
import dev.shelfmark.tool.support.kafka.TopicInfo;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.UUID;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** All replicas have lost their disks, so the log of epoch 2 is only in the bucket, and the leader's begins in epoch 5. */
final class EarlierLogTest extends TieredCluster {

    private static final TopicPartition PARTITION = new TopicPartition(TOPIC, 7);
    private static final int NEW_EPOCH = 5;
    private static final String GIVE_UP = " --retire orders --include EARLIER_LOG";

    EarlierLogTest(@TempDir Path directory) throws IOException {
        super(directory);
        shell.registered();
    }

    private List<SegmentRecord> tier(int epoch, long start, long end) {
        List<SegmentRecord> segments = new ArrayList<>();
        long writtenMs = (epoch == NEW_EPOCH ? Shell.NOW.minusSeconds(60) : MONTH_AGO).toEpochMilli();
        for (long first = start; first < end; first += 100) {
            segments.add(
                    whole(SegmentRecord.builder(UUID.randomUUID(), first, first + 99, LeaderEpochs.of(epoch, first))
                            .state(COPY_SEGMENT_FINISHED)
                            .maxTimestampMs(writtenMs)
                            .sizeInBytes(4711)
                            .txnIndexEmpty(true)
                            .brokerId(3)
                            .eventTimestampMs(writtenMs)
                            .build()));
        }
        return segments;
    }

    /** The new log is tiered up to its end. */
    private List<SegmentRecord> startAgain(long start, long end) {
        List<SegmentRecord> segments = tier(NEW_EPOCH, start, end);
        shell.brokers.logRanges.put(PARTITION, new LogRange(start, NEW_EPOCH, end));
        localStart(end);
        latestTiered(end - 1);
        return segments;
    }

    private Result quick() {
        return shell.runConfigured("check --quick" + BROKERS);
    }

    private static String words(Result result) {
        return (result.out() + result.err()).replaceAll("\\s+", " ");
    }

    @Test
    void aQuickCheckSaysHowMuchIsLeftAndWhenItGoes() {
        tier(2, 0, 900);
        startAgain(0, 0);

        assertThat(words(quick().exits(1)))
                .contains(
                        "9 x EARLIER_LOG",
                        "lost their disks",
                        "unclean election",
                        "900 offsets in 9 segments",
                        "is now offset 0")
                .containsSubsequence(
                        "elect",
                        "retention.bytes to -1",
                        "settings backup",
                        "restart",
                        "reset",
                        "restore topic",
                        "repair --retire TOPIC --include EARLIER_LOG",
                        "command: shelfmark restore topic --topic orders --to orders-restored --broker-config FILE");
        assertThat(kinds()).containsExactly("EARLIER_LOG");
    }

    @Test
    void theAdvisedRestoreGetsNoOptionThatItLacks() {
        tier(2, 0, 900);
        startAgain(0, 0);

        assertThat(check(" --trust-bucket").exits(1).err().lines().map(String::strip))
                .contains("command: shelfmark restore topic --topic orders --to orders-restored --broker-config FILE");
    }

    @Test
    void itIsStillALossWhenTheNewLogHasGrownPastIt() {
        tier(2, 0, 900);
        tier(2, 0, 100);
        tier(3, 0, 200);
        startAgain(0, 1_000);

        assertThat(check("").exits(1).out()).contains(",loss,", "1,100 offsets in 12 segments");
        assertThat(kinds()).containsExactly("EARLIER_LOG");
    }

    @Test
    void aQuickCheckFindsItInTheMiddleOfALongLog() {
        SegmentRecord givenUp = row(at(Shell.NOW, segment(8_000, 8_099)));
        row(in(DELETE_SEGMENT_FINISHED, givenUp));
        tier(3, 2_000, 2_300);
        startAgain(0, 5_000);
        assertThat(words(quick().exits(1))).contains("300 offsets in 3 segments");

        repair(GIVE_UP + " --yes").exits(0);

        assertThat(quick().exits(0).err()).containsPattern("1 partition, 1?\\d segments read by a quick check");
    }

    @Test
    void theSegmentsThatTheNewStartHasPassedAreLeftToRetention() {
        tier(2, 0, 900);
        startAgain(200, 400);

        assertThat(words(quick().exits(1))).contains("700 offsets in 7 segments", "is now offset 200");
    }

    /** A late leader's epochs begin after its start, and so do those of a broker whose start a kill has set back. */
    @Test
    void aLeaderWithoutAnEpochForItsStartHasNoEarlierLog() {
        tier(2, 0, 900);
        tier(NEW_EPOCH, 900, 1_000);
        shell.brokers.logRanges.put(PARTITION, new LogRange(0, -1, 1_000));
        for (int epoch = 0; epoch < NEW_EPOCH; epoch++) {
            shell.brokers.epochEnds.put(epoch, 900L);
        }
        localStart(1_000);
        latestTiered(999);

        assertThat(kinds()).isSubsetOf("LATE_REPLICA");
        repair(GIVE_UP + " --yes");
        assertThat(rows()).allMatch(SegmentRecord::finished);
    }

    @Test
    void aKillThatSetsTheNewLogsStartBackDoesNotHideIt() {
        tier(2, 300, 900);
        startAgain(200, 1_000);
        shell.brokers.logRanges.put(PARTITION, new LogRange(0, -1, 1_000));
        for (int epoch = 0; epoch < NEW_EPOCH; epoch++) {
            shell.brokers.epochEnds.put(epoch, 200L);
        }

        assertThat(words(quick().exits(1))).contains("6 x EARLIER_LOG");
    }

    /** The disks were lost before the broker could report the upload, so its objects are the only copy. */
    @Test
    void aRepairThatOnlyTidiesUpGivesUpNoUnfinishedUpload() {
        SegmentRecord started = SegmentRecord.builder(UUID.randomUUID(), 0, 99, LeaderEpochs.of(2, 0))
                .state(SegmentState.COPY_SEGMENT_STARTED)
                .maxTimestampMs(MONTH_AGO.toEpochMilli())
                .sizeInBytes(4711)
                .brokerId(3)
                .eventTimestampMs(MONTH_AGO.toEpochMilli())
                .build();
        whole(started);
        startAgain(0, 0);

        repair(" --yes --trust-bucket");

        assertThat(rows()).singleElement().matches(row -> row.state() == DELETE_SEGMENT_FINISHED);
        assertThat(check(" --trust-bucket").exits(1).out()).contains("OUTSIDE_LOG", ",loss,");
    }

    @Test
    void aRowWithAWrongEpochIsDamagedInstead() {
        SegmentRecord segment = upload(segment(0, 99));
        row(SegmentRecord.builder(segment.segmentId(), 0, 99, LeaderEpochs.of(1, 0))
                .state(COPY_SEGMENT_FINISHED)
                .build());

        assertThat(check(" --compare").exits(1).err()).contains("1 x DAMAGED_ROW");
        assertThat(check(" --compare --only EARLIER_LOG").exit()).isZero();
    }

    @Test
    void retentionIsNotExpectedToDeleteIt() {
        tier(2, 0, 900);
        startAgain(0, 200);
        TopicInfo topic = MemoryBrokers.tiered(TOPIC, "retention.ms=86400000", "retention.bytes=10000");
        TopicIdPartition id =
                new TopicIdPartition(KafkaMapping.uuid(orders.key().topicId()), PARTITION);
        shell.brokers.topics.put(id.topicId(), topic);
        shell.brokers.logs.put(
                id, new PartitionLog(PARTITION, topic, 1, 0, 200, 200, 200, OptionalLong.of(0), OptionalLong.of(-1)));

        assertThat(check("").exits(1).err().lines().filter(line -> line.startsWith("note:")))
                .noneMatch(line -> line.contains("orders-7"));
        assertThat(kinds()).containsExactly("EARLIER_LOG");
    }

    @Test
    void onlyARepairThatNamesTheTopicAndTheKindGivesItUp() {
        List<SegmentRecord> earlier = tier(2, 0, 300);
        startAgain(0, 100);

        for (String options : List.of("", " --retire orders", LOSE, " --retire others --include EARLIER_LOG")) {
            Result repair = repair(options + " --yes --output json").exits(1);

            assertThat(repair.values("result")).containsExactly("left");
            assertThat(words(repair)).contains("lost-disks.md", "'shelfmark repair" + GIVE_UP + "'");
        }
        Result preview = repair(GIVE_UP + " --output json").exits(0);
        assertThat(preview.values("result")).containsExactly("would give up");
        assertThat(preview.err())
                .contains("would repair 0;", "would give up the earlier log of orders-7 (300 offsets in 3 segments)\n");
        assertThat(rows()).allMatch(SegmentRecord::finished);

        Result repair =
                withoutPausing(() -> repair(GIVE_UP + " --yes --output json").exits(0));
        assertThat(repair.values("result")).containsExactly("given up");
        assertThat(repair.err()).contains("gave up the earlier log of orders-7 (300 offsets in 3 segments)\n");
        assertThat(check("").exits(1).err()).contains("command: shelfmark clean --include OUTSIDE_LOG");
        assertThat(check("").out().lines().skip(1)).singleElement().asString().contains(",3,warning,");
        assertThat(clean(" --include OUTSIDE_LOG --age 60d").exits(0).err())
                .endsWith("next: make a new plan once the objects of 3 segments are older than --age\n");
        assertThat(clean(" --include OUTSIDE_LOG --age 60d --yes").exits(0).err())
                .contains("deleted 0 objects");
        assertThat(clean(" --include OUTSIDE_LOG").exits(0).err()).endsWith("add --yes to apply it\n");
        clean(" --include OUTSIDE_LOG --yes").exits(0);

        assertThat(earlier)
                .allSatisfy(row -> assertThat(object(orders, row, "log")).doesNotExist());
        assertThat(check("").exits(0).err()).contains("no findings: 1 partition, 1 segment");
    }

    private void loseObjects(SegmentRecord segment) throws IOException {
        for (String file : List.of("log", "indexes", "rsm-manifest")) {
            Files.delete(object(orders, segment, file));
        }
    }

    @Test
    void aBucketThatLooksLikeACopyIsRefusedWithAnOptionThatKeepsIt() throws IOException {
        List<SegmentRecord> earlier = tier(2, 0, 300);
        List<SegmentRecord> current = startAgain(0, 300);
        row(in(SegmentState.COPY_SEGMENT_STARTED, current.get(0)));
        loseObjects(row(at(Shell.NOW, current.get(2))));
        shell.store().initCatalogueId(Shell.CLUSTER, "id");
        String options = " --retire orders --trust-bucket --age 0s --yes";
        shell.now = Shell.NOW.plusSeconds(1);

        assertThat(words(repair(options).exits(1)))
                .contains("segments without a row", "add" + LOSE + ", which keeps the earlier log")
                .contains("unclean election", "every gap of every selected topic", "add" + GIVE_UP)
                .contains("the whole earlier log of each selected partition of all topics in --retire");

        assertThat(repair(options + LOSE).err()).contains("verified 1 partition");
        assertThat(earlier).allMatch(row -> state(row) == COPY_SEGMENT_FINISHED);
    }

    @Test
    void theOptionNeedsATopicAndTakesNoOtherKind() {
        assertThat(repair(" --include EARLIER_LOG").exits(2).err()).contains("--retire TOPIC");
        assertThat(repair(" --retire orders --include OUTSIDE_LOG").exits(2).err())
                .contains("only EARLIER_LOG");
    }

    @ParameterizedTest
    @EnumSource
    void theAdviceForALostSegmentOfTheNewLogGivesUpOnlyThatSegment(Paused paused) throws IOException {
        List<SegmentRecord> earlier = tier(2, 0, 900);
        SegmentRecord lost = startAgain(0, 400).get(2);
        loseObjects(lost);
        heartbeat(1, 1);
        shell.brokers.settings.put(
                1, Map.of("remote.log.metadata.manager.class.name", "dev.shelfmark.CatalogueRemoteLogMetadataManager"));
        assertThat(check("").exits(1).err()).contains("command: shelfmark repair --retire orders\n");
        makeTheRepairPause(paused);

        Result repair = repair(" --retire orders --yes" + (paused == Paused.NOTHING ? "" : LOSE));

        assertThat(earlier).allMatch(row -> state(row) == COPY_SEGMENT_FINISHED);
        assertThat(repair.exits(1).err().lines().filter(line -> line.startsWith("gave up")))
                .containsExactly("gave up offsets 200 to 299 of orders-7");
        assertThat(state(lost)).isEqualTo(DELETE_SEGMENT_FINISHED);
        assertThat(kinds()).containsExactly("EARLIER_LOG");
    }

    @ParameterizedTest
    @EnumSource
    void theNewLogsFirstSegmentsAreGivenUpOnlyTogetherWithIt(Paused paused) throws IOException {
        tier(2, 0, 900);
        List<SegmentRecord> current = startAgain(0, 400);
        loseObjects(current.get(0));
        loseObjects(current.get(1));
        makeTheRepairPause(paused);

        for (String confirmation : List.of("", " --yes")) {
            Result refusal = repair(" --retire orders" + confirmation).exits(1);

            assertThat(rows()).allMatch(SegmentRecord::finished);
            assertThat(words(refusal))
                    .containsSubsequence(
                            "orders-7 (offsets 0 to 199)",
                            "200 offsets in 2 segments of the earlier log (offsets 0 to 199)",
                            "shelfmark restore topic",
                            "add --include EARLIER_LOG");
        }

        // A recovery resumes beside a gap only if that loss is accepted, with or without an earlier log.
        String options = GIVE_UP + " --yes" + (paused == Paused.NOTHING ? "" : LOSE);
        assertThat(repair(options).exits(0).err())
                .contains("gave up offsets 0 to 199", "gave up the earlier log of orders-7 (900 offsets");
    }

    @Test
    void aFirstSegmentThatOnlyTheLeadersDiskHasIsAWarningToSaveIt() {
        tier(2, 0, 900);
        tier(NEW_EPOCH, 100, 400);
        startAgain(0, 0);
        shell.brokers.logRanges.put(PARTITION, new LogRange(0, NEW_EPOCH, 400));
        latestTiered(399);

        Result repair = repair(" --retire orders --yes");

        assertThat(rows()).allMatch(SegmentRecord::finished);
        assertThat(words(repair))
                .contains("warning: Kafka deletes 100 offsets in 1 segment of the earlier log (offsets 0 to 99) of"
                        + " orders-7 once the next leader");
    }

    @Test
    void aFirstSegmentBelowAllItsSegmentsIsGivenUpByItself() throws IOException {
        List<SegmentRecord> earlier = tier(2, 100, 900);
        loseObjects(startAgain(0, 400).get(0));

        assertThat(repair(" --retire orders --yes").err().lines().filter(line -> line.startsWith("gave up")))
                .singleElement()
                .asString()
                .startsWith("gave up offsets 0 to 99 of orders-7");
        assertThat(earlier).allMatch(row -> state(row) == COPY_SEGMENT_FINISHED);
    }

    @ParameterizedTest
    @EnumSource
    void anAcceptedLossOfTheFirstSegmentNamesWhatGoesWithIt(Paused paused) throws IOException {
        tier(2, 0, 900);
        loseObjects(startAgain(0, 400).get(0));
        makeTheRepairPause(paused);
        String part = "100 offsets in 1 segment of the earlier log (offsets 0 to 99) of orders-7";

        assertThat(words(repair(" --retire orders" + LOSE))).contains("would give up " + part);
        assertThat(words(repair(" --retire orders --yes" + LOSE)))
                .contains("gave up " + part, "stay only until the new log's start has passed them");
    }

    @ParameterizedTest
    @EnumSource(names = {"THE_PARTITION", "THE_CLUSTER"})
    void aRecoveryGivesItUpOnlyOnRequest(Paused paused) {
        tier(2, 0, 300);
        startAgain(0, 100);
        makeTheRepairPause(paused);

        assertThat(words(repair(" --retire orders --yes").exits(1)))
                .contains("lost their disks", "unclean election", "every gap of every selected topic", "add" + GIVE_UP);
        assertThat(rows()).allMatch(SegmentRecord::finished);

        assertThat(repair(GIVE_UP + " --yes").exits(0).err())
                .containsOnlyOnce("gave up the earlier log of orders-7 (300 offsets in 3 segments)");
    }

    /** Epoch 2 was cut at offset 250, and retention has since deleted the segments that lead from there to the log. */
    private void electUncleanlyAndExpire() {
        tier(2, 400, 900);
        row(expired(200, 299, Map.of(2, 200L, 3, 250L)));
        row(expired(300, 399, Map.of(4, 300L)));
        startAgain(400, 1_000);
    }

    private static SegmentRecord expired(long start, long end, Map<Integer, Long> epochs) {
        return SegmentRecord.builder(UUID.randomUUID(), start, end, LeaderEpochs.of(new TreeMap<>(epochs)))
                .state(DELETE_SEGMENT_FINISHED)
                .finishedVersion(1)
                .brokerId(3)
                .eventTimestampMs(Shell.NOW.minus(Duration.ofDays(1)).toEpochMilli())
                .build();
    }

    @Test
    void anOldUncleanElectionStaysAWarning() {
        electUncleanlyAndExpire();

        assertThat(kinds()).containsExactly("OUTSIDE_LOG");
        assertThat(shell.runConfigured("check --quick --output json" + BROKERS).values("severity"))
                .containsOnly("warning");
        assertThat(check("").err()).contains("command: shelfmark repair --retire orders\n");

        repair(" --retire orders --yes").exits(0);
        clean(" --include OUTSIDE_LOG").exits(0);
        clean(" --include OUTSIDE_LOG --yes").exits(0);
        check("").exits(0);
    }

    /** The new log's first rows have been purged, so its oldest row begins in the middle of the earlier log. */
    @Test
    void offsetsAloneDoNotShowThatTheLogHasContinuedAnEpoch() {
        row(expired(100, 199, Map.of(2, 100L)));
        tier(2, 200, 900);
        startAgain(200, 1_000);

        assertThat(kinds()).containsExactly("EARLIER_LOG");
    }

    /** A clone with empty disks looks the same, so the operator has to vouch for the brokers, but need not give anything up. */
    @ParameterizedTest
    @EnumSource(names = {"THE_PARTITION", "THE_CLUSTER"})
    void tieredStorageCanResumeBesideIt(Paused paused) {
        tier(2, 0, 300);
        startAgain(0, 100);
        makeTheRepairPause(paused);
        assertThat(words(repair(" --yes").exits(1))).contains("add" + LOSE + ", which keeps the earlier log");

        repair(" --yes" + LOSE);

        assertThat(state()).isEqualTo(ClusterState.READY);
        assertThat(rows()).hasSize(4).allMatch(SegmentRecord::finished);
        assertThat(kinds()).containsExactly("EARLIER_LOG");
    }
}
