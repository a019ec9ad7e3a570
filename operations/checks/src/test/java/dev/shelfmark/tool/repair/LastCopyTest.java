package dev.shelfmark.tool.repair;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_STARTED;
import static dev.shelfmark.tool.repair.RandomHistory.Trouble.DAMAGED_OBJECTS;
import static dev.shelfmark.tool.repair.RandomHistory.Trouble.EMPTIED_DISKS;
import static dev.shelfmark.tool.repair.RandomHistory.Trouble.LOCKED_PARTITION;
import static dev.shelfmark.tool.repair.RandomHistory.Trouble.LOST_ROWS;
import static dev.shelfmark.tool.repair.RandomHistory.Trouble.RESTORED_BACKUPS;
import static dev.shelfmark.tool.repair.RandomHistory.Trouble.TIERING_OFF_AND_ON;
import static dev.shelfmark.tool.repair.RandomHistory.Trouble.UNCLEAN_ELECTIONS;
import static dev.shelfmark.tool.repair.RandomHistory.Trouble.WRONG_ROWS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.repair.ModelBucket.Upload;
import dev.shelfmark.tool.repair.ModelLog.Message;
import dev.shelfmark.tool.repair.RandomHistory.Trouble;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Whatever has happened to a partition, {@code check} must report exactly the records that cannot be read, and its advice
 * must bring back every intact record, take none away, and end in a green {@code check}. An earlier log must be reported,
 * and retired only on request. A {@link RandomHistory} happens to a {@link ModelCluster}, an {@link Operator} runs the
 * real commands, and the {@link Judge} watches. A failure prints the whole history.
 */
final class LastCopyTest {

    /** The short tests play each mix of trouble twice. */
    private static final int SHORT_HISTORIES = 24;

    /** How many more histories the integration tests play. Try a few thousand after changing a rule. */
    private static final int HISTORIES = Integer.getInteger("judge.histories", 120);

    /** Lets a run begin with the seed of a history that has failed. */
    private static final int FIRST_SEED = Integer.getInteger("judge.first", SHORT_HISTORIES);

    /** With only a few kinds of trouble in a history, it is more likely that they hit the same segment. */
    private static final List<List<Trouble>> MIXES = List.of(
            List.of(UNCLEAN_ELECTIONS, LOST_ROWS),
            List.of(UNCLEAN_ELECTIONS, LOST_ROWS, DAMAGED_OBJECTS),
            List.of(UNCLEAN_ELECTIONS, RESTORED_BACKUPS),
            List.of(LOST_ROWS, WRONG_ROWS),
            List.of(LOST_ROWS, DAMAGED_OBJECTS),
            List.of(TIERING_OFF_AND_ON, LOST_ROWS),
            List.of(TIERING_OFF_AND_ON, RESTORED_BACKUPS),
            List.of(EMPTIED_DISKS, LOST_ROWS),
            List.of(EMPTIED_DISKS, UNCLEAN_ELECTIONS, DAMAGED_OBJECTS),
            List.of(UNCLEAN_ELECTIONS, LOST_ROWS, LOCKED_PARTITION),
            List.of(UNCLEAN_ELECTIONS, DAMAGED_OBJECTS, LOCKED_PARTITION),
            List.of(Trouble.values()));

    private static final AtomicInteger PLAYED = new AtomicInteger();
    private static final AtomicInteger REPAIRED = new AtomicInteger();
    private static final AtomicInteger CLEANED = new AtomicInteger();

    private final ModelCluster cluster;
    private final Operator operator;

    LastCopyTest(@TempDir Path directory) throws IOException {
        cluster = new ModelCluster(directory);
        operator = new Operator(cluster);
    }

    static LongStream seeds() {
        return LongStream.rangeClosed(1, HISTORIES / 10);
    }

    static Stream<Arguments> firstHistories() {
        return histories(0, SHORT_HISTORIES);
    }

    static Stream<Arguments> moreHistories() {
        return histories(FIRST_SEED, HISTORIES);
    }

    private static Stream<Arguments> histories(int firstSeed, int count) {
        return IntStream.range(firstSeed, firstSeed + count)
                .mapToObj(seed -> Arguments.of(seed, MIXES.get(seed % MIXES.size())));
    }

    @ParameterizedTest
    @MethodSource("moreHistories")
    @Tag("integration")
    void theAdviceIsRightAndEndsInManyHistories(long seed, List<Trouble> troubles) {
        theAdviceIsRightAndEnds(seed, troubles);
    }

    @ParameterizedTest
    @MethodSource("firstHistories")
    void theAdviceIsRightAndEnds(long seed, List<Trouble> troubles) {
        RandomHistory history = new RandomHistory(cluster, seed, troubles);

        history.play(8);
        followAdviceNextDay();
        // Some histories go on, so that trouble also meets the rows that a repair has written.
        long sequel = seed / MIXES.size() % 3;
        if (sequel == 0) {
            history.play(2);
            followAdviceNextDay();
        } else if (sequel == 1) {
            returnAndLoseAgain();
        }
        PLAYED.incrementAndGet();
        REPAIRED.addAndGet(operator.hasRepaired ? 1 : 0);
        CLEANED.addAndGet(operator.hasDeleted ? 1 : 0);
    }

    /** The objects of a given-up segment turn up again. After their repair, the segment vanishes without a trace. */
    private void returnAndLoseAgain() {
        cluster.bucket.uploads.stream()
                .filter(upload -> !upload.isCondemned && upload.records.stream().anyMatch(operator::hasGivenUp))
                .findFirst()
                .ifPresent(upload -> {
                    cluster.returnObjects(upload);
                    followAdviceNextDay();
                    cluster.loseObjects(upload, ModelBucket.FILES);
                    cluster.loseRow(upload);
                    followAdviceNextDay();
                });
    }

    /** Commands that always refuse would satisfy the judge too. A few histories on their own prove nothing. */
    @AfterAll
    static void enoughHistoriesWereRepairedAndCleaned() {
        if (PLAYED.get() >= 100) {
            assertThat(REPAIRED).as("histories with a successful repair").hasValueGreaterThan(PLAYED.get() / 2);
            assertThat(CLEANED).as("histories in which objects were deleted").hasValueGreaterThan(PLAYED.get() / 3);
        }
    }

    /** Keeping everything would satisfy the judge, but not whoever pays for the bucket. */
    @ParameterizedTest
    @MethodSource("seeds")
    void theObjectsOfOrdinaryFailedUploadsAreDeleted(long seed) {
        new RandomHistory(cluster, seed, List.of()).play(20);
        cluster.produce(1);
        cluster.failToUpload(cluster.log.firstUntiered, cluster.log.end() - 1, 1);
        cluster.upload(cluster.log.firstUntiered, cluster.log.end() - 1);
        List<Upload> failed = cluster.uploadsWhoseRow(row -> row.state() == COPY_SEGMENT_STARTED);
        cluster.letADayPass();

        operator.repair("");
        operator.clean("");

        assertThat(cluster.bucket.stored()).as(cluster::story).doesNotContainAnyElementsOf(failed);
    }

    // The rules were once wrong in the following histories, which are too rare to leave to chance.

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aCutSegmentLosesItsRow(boolean isStillOnDisk) {
        Upload cut = produceAndUpload(0, 9);
        cluster.elect(cluster.log.records(0, 5));
        if (!isStillOnDisk) {
            cluster.applyLocalRetention();
        }
        cluster.loseRow(cut);

        assertSurvivesTheAdvice(cut);
    }

    @Test
    void theRowOfACutSegmentComesBackBeforeTheLogHasGrown() {
        Upload cut = produceAndUpload(0, 9);
        cluster.elect(cluster.log.records(0, 5));
        cluster.applyLocalRetention();
        cluster.loseRow(cut);
        cluster.letADayPass();

        cluster.run("repair --yes --wait 0s").exits(0);
        assertThat(cluster.uploadsWhoseRow(row -> row.state().live())).contains(cut);
    }

    @Test
    void aCutSegmentLosesItsRowAndOverlapsTheAbandonedPartOfAnother() {
        produceAndUpload(0, 9);
        cluster.elect(cluster.log.records(0, 5));
        Upload cut = produceAndUpload(5, 14);
        cluster.elect(cluster.log.records(0, 8));
        cluster.applyLocalRetention();
        cluster.loseRow(cut);

        assertSurvivesTheAdvice(cut);
    }

    @ParameterizedTest
    @ValueSource(ints = {4, 9})
    void aCutSegmentLosesItsRowAndOverlapsAnEpochThatTheLeaderNeverHad(int lastOffsetOfThatEpoch) {
        Upload cut = produceAndUpload(0, 9);
        List<Message> offlineReplica = cluster.log.records(0, 5);
        cluster.elect(cluster.log.records(0, 3));
        produceAndUpload(0, lastOffsetOfThatEpoch);
        cluster.elect(offlineReplica);
        cluster.applyLocalRetention();
        cluster.loseRow(cut);

        assertSurvivesTheAdvice(cut);
    }

    @Test
    void theLogStartOffsetMovesPastTheFirstRecordsOfACutSegment() {
        Upload cut = produceAndUpload(0, 9);
        cluster.elect(cluster.log.records(0, 5));
        produceAndUpload(5, 14);
        cluster.applyLocalRetention();
        cluster.loseRow(cut);
        cluster.moveLogStartToFirstRow();

        // The operator deletes the segment, so the judge objects unless it was reported as a possible last copy.
        followAdviceNextDay();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aWrongRowClaimsTheOffsetsOfASegmentWithoutARow(boolean isCut) {
        Upload first = produceAndUpload(0, 9);
        Upload second = produceAndUpload(10, 19);
        produceAndUpload(20, 29);
        if (isCut) {
            cluster.elect(cluster.log.records(0, 15));
        }
        cluster.applyLocalRetention();
        cluster.loseRow(second);
        cluster.falsifyEndOffset(first, isCut ? 14 : 19);

        assertSurvivesTheAdvice(second);
    }

    @Test
    void aDeletedRowWhoseObjectsExistDoesNotCondemnTheEarlierSegments() {
        Upload first = produceAndUpload(0, 9);
        Upload second = produceAndUpload(10, 19);
        cluster.applyLocalRetention();
        cluster.loseRow(first);
        cluster.falsifyState(second, SegmentState.DELETE_SEGMENT_FINISHED);
        cluster.moveLogStartToFirstRow();
        cluster.letADayPass();

        operator.clean("");

        assertThat(first.isIntact()).as(cluster::story).isTrue();
    }

    @Test
    void aDeletionAfterAFinishedSegmentDoesNotMakeAGapAtTheStartLookExpired() {
        Upload first = produceAndUpload(0, 9);
        produceAndUpload(10, 19);
        Upload third = produceAndUpload(20, 29);
        cluster.applyLocalRetention();
        cluster.loseObjects(first, ModelBucket.FILES);
        cluster.loseRow(first);
        cluster.delete(third, ModelBucket.FILES);

        followAdviceNextDay();

        assertThat(first.records).allMatch(operator::hasGivenUp);
    }

    /** The findings call the first two segments expired, but the last verification of a recovery sees a gap. */
    @Test
    void aRecoveryNamesTheWayPastAGapBehindAnExpiredRow() {
        cluster.log.retentionBytes = 20 * ModelLog.RECORD_BYTES;
        Upload first = produceAndUpload(0, 9);
        Upload second = produceAndUpload(10, 19);
        produceAndUpload(20, 49);
        cluster.applyLocalRetention();
        cluster.loseObjects(first, ModelBucket.FILES);
        cluster.loseObjects(second, ModelBucket.FILES);
        cluster.loseRow(second);
        cluster.restore(cluster.catalogue.backup(), ClusterState.RECOVERING);

        followAdviceNextDay();

        assertThat(cluster.catalogue.state()).isEqualTo(ClusterState.READY);
    }

    @Test
    void aLogThatHasStartedAgainLosesItsFirstSegment() {
        produceAndUpload(0, 4);
        produceAndUpload(5, 19);
        cluster.emptyDisks();
        Upload first = produceAndUpload(0, 9);
        produceAndUpload(10, 19);
        cluster.applyLocalRetention();
        cluster.loseObjects(first, ModelBucket.FILES);

        followAdviceNextDay();

        assertThat(first.records).allMatch(operator::hasGivenUp);
    }

    private Upload produceAndUpload(int first, int last) {
        cluster.produce(last + 1 - cluster.log.end());
        return cluster.upload(first, last);
    }

    private void assertSurvivesTheAdvice(Upload upload) {
        followAdviceNextDay();
        assertThat(upload.isIntact()).as(cluster::story).isTrue();
    }

    /** By then, {@code --age} no longer protects anything. */
    private void followAdviceNextDay() {
        cluster.letADayPass();
        operator.followAdvice();
    }
}
