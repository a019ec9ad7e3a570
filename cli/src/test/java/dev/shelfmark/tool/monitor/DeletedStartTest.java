package dev.shelfmark.tool.monitor;

import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_STARTED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.SegmentState;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.support.kafka.OffsetKind;
import dev.shelfmark.tool.support.kafka.PartitionLog;
import dev.shelfmark.tool.support.kafka.ReadProbe;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Another broker has deleted the first segments, and the leader's log still starts at 0. */
@Execution(ExecutionMode.CONCURRENT) // Most tests spend their time in the pause of a single check.
final class DeletedStartTest extends WatchedTopic {

    private static final String FINDING = "UNREADABLE_TOPIC orders";
    private static final String JSON = " --output json";

    DeletedStartTest(@TempDir Path directory) throws IOException {
        super(directory);
    }

    private void deleteTwoOfTenSegments() {
        partition.tier(10);
        partition.delete(0);
        partition.delete(1);
        shell.brokers.firstOffsetInASegment = 200;
    }

    private String checkWithBucket() {
        return "check --bucket " + bucket + " --prefix prod";
    }

    private static void assertUnreadableWithoutCommand(Shell.Result check, String advice) {
        assertThat(check.exits(1).values("kind")).contains("UNREADABLE_TOPIC");
        assertThat(check.values("command").get(check.values("kind").indexOf("UNREADABLE_TOPIC")))
                .isEmpty();
        assertThat(advisedOffsets(check)).isEmpty();
        assertThat(check.err()).containsIgnoringWhitespaces(advice);
    }

    /** Returns the offsets in the delete-records commands that a check has printed. */
    private static List<Long> advisedOffsets(Shell.Result check) {
        return Pattern.compile("kafka-delete-records.sh .*\"partition\":7,\"offset\":(\\d+)")
                .matcher(check.err())
                .results()
                .map(match -> Long.valueOf(match.group(1)))
                .toList();
    }

    @Test
    void aStartThatThePluginPassesIsOnlyANote() {
        deleteTwoOfTenSegments();

        assertThat(kindsOf(Manager.SHELFMARK, "check")).isEmpty();
        assertThat(once(Manager.SHELFMARK, "check").err())
                .containsIgnoringWhitespaces("starts with expired offsets in orders-7", "before a rollback");
        watch(Manager.SHELFMARK, "");
        rounds(2);
        assertThat(findings()).isEmpty();
        assertThat(gauge("topic_readable", TOPIC)).contains(1.0);
    }

    @Test
    void thePluginDoesNotPassASegmentThatIsBeingDeleted() {
        partition.tier(10);
        partition.report(partition.segments.get(0), DELETE_SEGMENT_STARTED);
        shell.brokers.firstOffsetInASegment = 100;

        assertThat(kindsOf(Manager.SHELFMARK, "check")).containsExactly("UNREADABLE_TOPIC");
    }

    @Test
    void twoRoundsMakeTheTopicUnreadableUntilTheLogStartMoves() {
        deleteTwoOfTenSegments();
        watch(Manager.KAFKA, "");
        assertThat(findings()).isEmpty();

        rounds(1);
        assertThat(findings()).containsExactly(FINDING);
        assertThat(gauge("topic_readable", TOPIC)).contains(0.0);
        assertThat(log()).contains("offsets 0 to 199", "shelfmark check --probe");

        partition.startAt(200);
        rounds(1);
        assertThat(findings()).isEmpty();
        assertThat(gauge("topic_readable", TOPIC)).contains(1.0);
    }

    @Test
    void aCheckAdvisesTheFirstOffsetThatCanBeRead() {
        deleteTwoOfTenSegments();
        partition.report(partition.segments.get(2), DELETE_SEGMENT_STARTED);
        shell.brokers.firstOffsetInASegment = 300;

        Shell.Result check = once(Manager.KAFKA, "check" + JSON).exits(1);

        assertThat(check.values("kind")).containsExactly("UNREADABLE_TOPIC");
        assertThat(advisedOffsets(check)).containsExactly(300L);
    }

    /** The metadata is that of a staging copy, for example, whose retention is shorter. */
    @Test
    void offsetsThatTheLeaderCanReadAreKeptEvenIfTheMetadataAndTheBucketLackThem() {
        deleteTwoOfTenSegments();
        partition.segments.stream().skip(2).forEach(this::upload);
        shell.brokers.firstOffsetInASegment = 199;

        Shell.Result check = once(Manager.KAFKA, checkWithBucket() + JSON).exits(1);

        assertThat(check.values("kind")).containsExactly("NOT_EXAMINED");
        assertThat(check.values("command")).containsExactly("");
        assertThat(check.out()).contains("broker 3 has just read offset 199");
    }

    @Test
    void beforeKafka4TheCommandNeedsTheProbeOption() {
        deleteTwoOfTenSegments();
        partition.segments.stream().skip(2).forEach(this::upload);
        shell.brokers.kafka4 = false;

        assertUnreadableWithoutCommand(once(Manager.KAFKA, checkWithBucket() + JSON), "shelfmark check --probe");
        assertThat(shell.brokers.probes).isEmpty();

        assertThat(advisedOffsets(once(Manager.KAFKA, checkWithBucket() + " --probe")))
                .containsExactly(200L);
    }

    @Test
    void aProbeThatHangsConfirmsNothingAndIsNotRepeated() {
        deleteTwoOfTenSegments();
        shell.brokers.probeResults = any -> ReadProbe.Result.TIMED_OUT;

        Shell.Result check = once(Manager.KAFKA, "check" + JSON);

        assertUnreadableWithoutCommand(check, "The leader has not confirmed");
        assertThat(check.values("kind")).contains("READ_TIMEOUT");
        assertThat(shell.brokers.probes).hasSize(1);
    }

    @Test
    void aProbeThatFindsNoRecordCountsOnlyTogetherWithTheBucket() {
        deleteTwoOfTenSegments();
        partition.segments.stream().skip(2).forEach(this::upload);
        shell.brokers.probeResults = any -> ReadProbe.Result.NOT_FOUND;

        assertUnreadableWithoutCommand(once(Manager.KAFKA, "check" + JSON), "The leader has not confirmed");
        assertThat(advisedOffsets(once(Manager.KAFKA, checkWithBucket()))).containsExactly(200L);
    }

    @Test
    void undeletedObjectsAreKept() {
        partition.tier(10);
        partition.report(partition.segments.get(0), DELETE_SEGMENT_STARTED);
        partition.delete(1);
        shell.brokers.firstOffsetInASegment = 200;
        partition.segments.stream().skip(1).forEach(this::upload);

        assertUnreadableWithoutCommand(once(Manager.SHELFMARK, checkWithBucket() + JSON), "The bucket may still have");
    }

    @Test
    void aBucketThatSeemsWrongProvesNothing() {
        deleteTwoOfTenSegments();

        assertUnreadableWithoutCommand(once(Manager.KAFKA, checkWithBucket() + JSON), "The bucket may still have");
    }

    @Test
    void aDeletionOfSomeOffsetsProvesNothingAboutTheOthers() {
        partition.tierWithoutRow();
        partition.tier(3);
        partition.delete(0);
        shell.brokers.firstOffsetInASegment = 200;

        assertUnreadableWithoutCommand(once(Manager.KAFKA, "check" + JSON), "The bucket may still have");
    }

    @ParameterizedTest
    @CsvSource({"2, 3", "3, 3", "2, -1"})
    void aLeaderThatMissesARequestIsStillReported(int missedRequest, int leader) {
        deleteTwoOfTenSegments();
        PartitionLog log = Objects.requireNonNull(shell.brokers.logs.get(partition.id));
        PartitionLog leaderless = new PartitionLog(
                log.partition(), log.topic(), -1, 0, 0, 0, 0, OptionalLong.empty(), OptionalLong.empty());
        AtomicInteger requests = new AtomicInteger();
        shell.brokers.onLogs = () -> {
            boolean isMissed = requests.incrementAndGet() == missedRequest;
            shell.brokers.logs.put(partition.id, isMissed && leader < 0 ? leaderless : log);
            shell.brokers.unanswered.replaceValues(log.partition(), isMissed ? Set.of(OffsetKind.START) : Set.of());
        };

        assertThat(once(Manager.KAFKA, "check" + JSON).exits(1).values("kind")).containsExactly("NOT_EXAMINED");
    }

    @Test
    void recordsOnTheLeadersDiskAreKept() {
        deleteTwoOfTenSegments();
        localStart(150);
        watch(Manager.SHELFMARK, "");
        rounds(1);
        assertThat(log()).contains("offsets 0 to 149");

        localStart(0);
        rounds(2);
        assertThat(findings()).containsExactly("ONLY_LOCAL orders");
    }

    @Test
    void aSecondCopyOfADeletedSegmentIsKept() {
        partition.report(segment(150, 249), SegmentState.COPY_SEGMENT_STARTED, SegmentState.COPY_SEGMENT_FINISHED);
        deleteTwoOfTenSegments();
        watch(Manager.KAFKA, "");
        rounds(1);

        assertThat(log()).contains("offsets 0 to 149");
    }

    @Test
    void aGapAtTheStartIsReportedOnceAndIsUnreadableToo() {
        partition.tier(1);
        partition.delete(0);
        partition.tier(1);
        watch(Manager.SHELFMARK, "");
        rounds(1);

        assertThat(findings()).containsExactly("GAP orders");
        assertThat(gauge("topic_readable", TOPIC)).contains(0.0);
    }

    @Test
    void offsetsWithoutRowsAreGivenUpOnlyIfTheBucketLacksThem(@TempDir Path elsewhere) throws IOException {
        partition.configure("retention.bytes=" + 2 * SEGMENT);
        partition.tierWithoutRow();
        partition.tier(2);
        partition.segments.forEach(this::upload);
        shell.brokers.firstOffsetInASegment = 100;
        String withBucket = checkWithBucket();

        Shell.Result unproven = once(Manager.KAFKA, "check" + JSON);
        assertThat(unproven.values("kind")).containsExactly("UNREADABLE_TOPIC");
        assertThat(unproven.values("command")).containsExactly("");
        assertThat(unproven.err()).containsIgnoringWhitespaces("'shelfmark check' with --bucket");

        assertThat(advisedOffsets(once(Manager.KAFKA, withBucket))).containsExactly(100L);

        Path inventory = elsewhere.resolve("inventory");
        try (Stream<Path> files = Files.walk(bucket)) {
            Files.write(
                    inventory,
                    files.filter(Files::isRegularFile)
                            .map(file -> "\"tiered\",\"%s\",\"%s\",\"2025-01-01T00:00:00Z\""
                                    .formatted(
                                            bucket.relativize(file),
                                            file.toFile().length()))
                            .toList());
        }
        upload(segment(0, 99));
        Shell.Result outdated = once(Manager.KAFKA, withBucket + " --inventory " + inventory + JSON);
        assertThat(outdated.values("kind")).contains("UNREADABLE_TOPIC");
        assertThat(advisedOffsets(outdated)).isEmpty();

        assertThat(kindsOf(Manager.KAFKA, withBucket)).containsExactly("OUTDATED_ROWS");
    }

    @Test
    void aLeaderThatHasJustStartedGetsOnlyANoteUnlessCopyingIsDisabled() {
        deleteTwoOfTenSegments();
        latestTiered(-1);
        assertThat(once(Manager.KAFKA, "check").exits(0).err())
                .containsIgnoringWhitespaces("a new leader's log starts with expired offsets in orders-7");

        partition.configure("remote.log.copy.disable=true");
        latestTiered(-1);
        assertThat(kindsOf(Manager.KAFKA, "check")).containsExactly("UNREADABLE_TOPIC");
    }

    @Test
    void shortRoundsGiveTheLeaderAMinuteForEachLogStart() {
        deleteTwoOfTenSegments();
        watch(Manager.KAFKA, " --interval 5s");
        seconds(50);
        assertThat(findings()).isEmpty();

        partition.startAt(100);
        seconds(50);
        assertThat(findings()).isEmpty();

        seconds(20);
        assertThat(findings()).containsExactly(FINDING);
    }

    @Test
    void theMonitorReportsALeaderWhoseCopyTaskNeverRuns() {
        deleteTwoOfTenSegments();
        latestTiered(-1);
        watch(Manager.KAFKA, "");
        rounds(1);

        assertThat(findings()).containsExactly(FINDING);
    }

    /** The second request follows the rows at once, as retention may, and the third follows a pause. */
    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    void aLogStartThatMovesDuringACheckIsNoFinding(int movesAtRequest) {
        deleteTwoOfTenSegments();
        AtomicInteger requests = new AtomicInteger();
        shell.brokers.onLogs = () -> {
            if (requests.incrementAndGet() == movesAtRequest) {
                partition.startAt(200);
            }
        };

        assertThat(kindsOf(Manager.KAFKA, "check")).isEmpty();
        assertThat(requests).hasValue(movesAtRequest);
    }
}
