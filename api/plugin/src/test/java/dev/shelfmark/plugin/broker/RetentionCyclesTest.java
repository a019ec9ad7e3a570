package dev.shelfmark.plugin.broker;

import static org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState.COPY_SEGMENT_FINISHED;
import static org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState.COPY_SEGMENT_STARTED;
import static org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState.DELETE_SEGMENT_STARTED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.plugin.broker.RetentionCycle.UnfinishedDeletions;
import dev.shelfmark.store.PartitionKey;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentId;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadataUpdate;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs a model of Kafka's retention over ten segments of one record each, of which six fit the limit. */
@ParameterizedClass
@EnumSource(RetentionCyclesTest.Kafka.class)
final class RetentionCyclesTest {

    enum Kafka {
        /** Adds up the lists of the epochs, with the segments that are being deleted. */
        V3_9,

        /** Adds up the lists of the epochs, and finishes any deletion that has begun. */
        V4_0,

        /** Adds up the list of the partition, once that has had the same sum as those of the epochs. */
        V4_3
    }

    private static final TopicIdPartition ORDERS = new TopicIdPartition(Uuid.randomUuid(), 0, "orders");
    private static final Path OLD_FOLDER = Path.of("first", "orders-0");
    private static final Path NEW_FOLDER = Path.of("second", "orders-0");
    private static final int BYTES = 100;
    private static final int LOST_EPOCH = 7;
    private static final long UNLIMITED = -1;

    private final Kafka kafka;
    private RetentionCycles cycles;
    private final List<RemoteLogSegmentMetadata> rows = new ArrayList<>();
    private final List<RemoteLogSegmentMetadata> deleted = new ArrayList<>();
    private final Set<RemoteLogSegmentId> ofPassedEpochs = new HashSet<>();
    private final Set<RemoteLogSegmentId> undeletable = new HashSet<>();
    private String threadName = "";
    private long logStart;

    /** Where the file of leader epochs begins. After a kill, that is above the log start offset. */
    private long fileStart;

    /** No tiered segment is on disk, unless a test says so. */
    private long localStart = Long.MAX_VALUE;

    private Set<Path> folders = Set.of(OLD_FOLDER);
    private int looksAtDisks;
    private int firstEpoch;
    private List<EpochOffset> laterEpochs = List.of();
    private boolean hasMetric = true;
    private boolean isFileReadable = true;
    private boolean isDatabaseRefusing;
    private int readsUntilFailure = Integer.MAX_VALUE;
    private long tooOldBelow;
    private long localBytes;
    private long limit = 6 * BYTES;
    private long sizeMetric;
    private boolean allAreValid;
    private int deletionsUntilFailure = Integer.MAX_VALUE;
    private Runnable afterFirstList = () -> {};
    private Runnable afterLocalSize = () -> {};

    RetentionCyclesTest(Kafka kafka) {
        this.kafka = kafka;
        this.cycles = cycles(true);
    }

    private RetentionCycles cycles(boolean isEnabled) {
        var deletions = kafka == Kafka.V3_9 ? UnfinishedDeletions.EXPIRE_AGAIN : UnfinishedDeletions.ARE_RETRIED;
        return new RetentionCycles("cluster", new Files(), isEnabled, () -> {}, deletions);
    }

    private final class Files implements LocalLogs {
        @Override
        public EpochOffset lastRemoteOffset(String topic, PartitionKey key) {
            return EpochOffset.NONE;
        }

        @Override
        public Optional<Set<String>> folderNames() {
            return Optional.of(Set.of());
        }

        @Override
        public Set<Path> folders(String topic, PartitionKey key) {
            looksAtDisks++;
            return folders;
        }

        @Override
        public LogStart logStart(String topic, PartitionKey key) throws IOException {
            looksAtDisks++;
            if (!isFileReadable) {
                throw new IOException("Input/output error");
            }
            Lineage lineage =
                    new Lineage(Stream.concat(Stream.of(new EpochOffset(firstEpoch, fileStart)), laterEpochs.stream())
                            .toList());
            return new LogStart(hasMetric ? logStart : fileStart, firstEpoch, localStart, !hasMetric, lineage);
        }
    }

    @BeforeEach
    void lead() {
        threadName = Thread.currentThread().getName();
        Thread.currentThread().setName("kafka-rlm-expiration-thread-pool-0");
        cycles.onBecomeLeader(Set.of(ORDERS));
        cycles.onHighestOffsetAnswered(ORDERS, Optional.of(9L));
        for (int offset = 0; offset < 10; offset++) {
            add(offset, COPY_SEGMENT_FINISHED);
        }
    }

    @AfterEach
    void restoreTheName() {
        Thread.currentThread().setName(threadName);
    }

    @Test
    void theFirstCycleExpiresWhatIsOnlyTieredAndShowsTrueSizes() {
        tooOldBelow = 1;

        assertThat(run(1)).isEqualTo(4);
        assertThat(sizeMetric).isEqualTo(10 * BYTES);
    }

    @Test
    void withTheProtectionOffKafkaDeletesTooMuchAndOperatorsAreTold() {
        assertThat(cycles.disabledNote()).isEmpty();
        cycles = cycles(false);
        isDatabaseRefusing = true;

        assertThat(run(3)).isEqualTo(10);
        assertThat(cycles.disabledNote()).get().asString().contains("rlmm.config.retention.protection.enable");
    }

    /** A disk that hangs would otherwise hold up the uploads of partitions on other disks. */
    @Test
    void withTheProtectionOffNoLogDirectoryIsRead() {
        cycles = cycles(false);
        looksAtDisks = 0;

        cycles.onBecomeLeader(Set.of(ORDERS));
        cycles.onHighestOffsetAnswered(ORDERS, Optional.empty());
        cycles.onHighestOffsetAnswered(ORDERS, Optional.of(9L));
        cycles.onUpload(segment(10, 10, COPY_SEGMENT_STARTED));
        run(2);

        assertThat(looksAtDisks).isZero();
    }

    @Test
    void anUploadThatCannotBeDeletedStopsNoExpiry() {
        limit = UNLIMITED;
        undeletable.add(add(10, DELETE_SEGMENT_STARTED).remoteLogSegmentId());
        add(10, COPY_SEGMENT_FINISHED);

        for (tooOldBelow = 1; tooOldBelow <= 10; tooOldBelow++) {
            assertThat(run(2)).isEqualTo(tooOldBelow);
            assertThat(deleted).hasSize((int) tooOldBelow);
        }
    }

    @Test
    void anExpiredSegmentThatCannotBeDeletedStopsNoExpiry() {
        undeletable.add(rows.get(0).remoteLogSegmentId());

        for (int offset = 10; offset < 15; offset++) {
            add(offset, COPY_SEGMENT_FINISHED);
            assertThat(run(2)).isEqualTo(offset - 5);
        }
    }

    @Test
    void anUploadThatCannotBeDeletedKeepsNoLeftoverOfAPassedEpoch() {
        limit = UNLIMITED;
        undeletable.add(add(10, DELETE_SEGMENT_STARTED).remoteLogSegmentId());
        RemoteLogSegmentMetadata leftover = rows.get(0);
        ofPassedEpochs.add(leftover.remoteLogSegmentId());
        logStart = 1;

        run(4);

        assertThat(deleted).containsExactly(leftover);
    }

    @Test
    void aLogThatStartsAgainKeepsTheEarlierOne() {
        startAgainWithEmptyDisks();
        tooOldBelow = 10;

        assertThat(run(4)).isZero();
        assertThat(deleted).isEmpty();
    }

    @Test
    void anEarlierLogGoesAsTheNewLogsStartPassesIt() {
        startAgainWithEmptyDisks();
        logStart = 3;
        fileStart = 3;

        assertThat(run(4)).isEqualTo(3);
        assertThat(deleted).extracting(RemoteLogSegmentMetadata::endOffset).containsExactly(0L, 1L, 2L);
    }

    /** If the earlier segments were pending deletions, every second cycle would be a clean-up that expires nothing. */
    @Test
    void besideAnEarlierLogEveryCycleExpiresTheNewOne() {
        rows.clear();
        add(20, COPY_SEGMENT_FINISHED);
        startAgainWithEmptyDisks();
        localStart = Long.MAX_VALUE;

        for (int offset = 0; offset < 12; offset++) {
            rows.add(segment(offset, offset, COPY_SEGMENT_FINISHED, firstEpoch));
            assertThat(run(1)).isEqualTo(Math.max(0, offset - 5));
        }
        assertThat(rows).hasSize(7);
        assertThat(sizeMetric).isEqualTo(7 * BYTES);
    }

    @Test
    void unfinishedSegmentsOfAnEarlierLogGo() {
        List<RemoteLogSegmentMetadata> unfinished =
                List.of(add(10, COPY_SEGMENT_STARTED), add(11, DELETE_SEGMENT_STARTED));
        startAgainWithEmptyDisks();

        run(4);

        assertThat(deleted).isEqualTo(unfinished);
    }

    @Test
    void segmentsOfPassedEpochsGoAlthoughAKillHasSetTheLogStartBack() {
        startAgainWithEmptyDisks();
        fileStart = 10;

        run(4);

        assertThat(rows).isEmpty();
    }

    /** Kafka reads its first epoch again after it has moved the log start offset, and deletes the epochs before it. */
    @Test
    void abandonedSegmentsStayIfTheirEpochPassesDuringACycle() {
        laterEpochs = List.of(new EpochOffset(1, 2));
        afterFirstList = () -> rows.forEach(row -> ofPassedEpochs.add(row.remoteLogSegmentId()));

        run(1);

        assertThat(deleted).extracting(RemoteLogSegmentMetadata::endOffset).containsExactly(0L, 1L);
    }

    @Test
    void withTheProtectionOffALogThatStartsAgainDeletesTheEarlierOne() {
        startAgainWithEmptyDisks();
        cycles = cycles(false);

        run(1);

        assertThat(rows).isEmpty();
    }

    private void startAgainWithEmptyDisks() {
        restart();
        localStart = 0;
        firstEpoch = 1;
        rows.forEach(row -> ofPassedEpochs.add(row.remoteLogSegmentId()));
    }

    @Test
    void aLogThatStaysUnreadableEndsTheWaitForTheHighestOffset() {
        restart();
        isFileReadable = false;
        assertThat(run(5)).isZero();

        assertThat(run(10)).isEqualTo(4);
    }

    @Test
    void leftoversGoAlthoughEachLeadershipLastsForOneCycle() {
        logStart = 4;
        for (int election = 0; election < 2; election++) {
            cycles.onResignation(Set.of(ORDERS));
            cycles.onBecomeLeader(Set.of(ORDERS));
            assertThat(run(1)).isEqualTo(4);
        }

        assertThat(rows).hasSize(6);
    }

    @Test
    void expiryGoesOnWhileDeleteRecordsPassesASegmentInEveryCycle() {
        limit = UNLIMITED;
        logStart = 1;
        run(1);
        tooOldBelow = 8;
        logStart++;
        run(1);
        logStart++;

        assertThat(run(1)).isEqualTo(8);
    }

    @Test
    void aTopicWithoutALimitExpiresFromTheFirstCycleOnWithoutTheHighestOffset() {
        restart();
        limit = UNLIMITED;
        for (tooOldBelow = 1; tooOldBelow < 4; tooOldBelow++) {
            assertThat(run(1)).isEqualTo(tooOldBelow);
        }
    }

    @Test
    void resurrectedRowsAreRemovedWithoutDeletingExtraRecords() {
        assertThat(run(2)).isEqualTo(4);
        rows.addAll(deleted);

        assertThat(run(4)).isEqualTo(4);
        assertThat(rows).hasSize(6);
    }

    @Test
    void rowsResurrectedDuringACycleDeleteNoExtraRecords() {
        run(2);
        add(10, COPY_SEGMENT_FINISHED);
        afterFirstList = () -> rows.addAll(deleted);
        assertThat(run(1)).isEqualTo(5);

        afterFirstList = () -> {};
        assertThat(run(3)).isEqualTo(5);
    }

    @Test
    void rowsResurrectedInAnEmptiedPartitionDeleteNoExtraRecords() {
        tooOldBelow = 10;
        run(2);
        rows.addAll(deleted);
        add(10, COPY_SEGMENT_FINISHED);

        assertThat(run(4)).isEqualTo(10);
    }

    @Test
    void aNewLeaderFinishesItsPredecessorsBatch() {
        limit = 10 * BYTES;
        run(2);
        cycles.onResignation(Set.of(ORDERS));
        limit = 6 * BYTES;
        logStart = 4;
        cycles.onBecomeLeader(Set.of(ORDERS));

        assertThat(run(3)).isEqualTo(4);
        assertThat(rows).hasSize(6);
    }

    @Test
    void segmentsInsideAnotherDoNotCountAndGoAfterIt() {
        replaceTheFirstSegmentByAnOuterOne(COPY_SEGMENT_FINISHED);
        limit = 8 * BYTES;
        assertThat(run(5)).isZero();

        limit = 7 * BYTES;
        assertThat(run(5)).isEqualTo(3);
        assertThat(rows).hasSize(7);
    }

    @Test
    void anInnerSegmentThatStartsWithTheOuterOneDeletesNoExtraRecords() {
        RemoteLogSegmentMetadata inner = rows.get(0);
        replaceTheFirstSegmentByAnOuterOne(COPY_SEGMENT_FINISHED);
        rows.add(1, inner);
        logStart = 1;
        limit = 10 * BYTES;

        assertThat(run(5)).isEqualTo(1);
        assertThat(deleted).containsExactly(inner);
    }

    @Test
    void aSegmentBelowTheLogStartThatAnOuterSegmentHidesDeletesNoExtraRecords() {
        replaceTheFirstSegmentByAnOuterOne(COPY_SEGMENT_FINISHED);
        logStart = 2;
        limit = 9 * BYTES;

        assertThat(run(5)).isEqualTo(2);
    }

    @Test
    void anUnfinishedUploadDoesNotHideThatASegmentLiesWithinAFinishedOne() {
        replaceTheFirstSegmentByAnOuterOne(COPY_SEGMENT_FINISHED);
        RemoteLogSegmentMetadata unfinished = new RemoteLogSegmentMetadata(
                RemoteLogSegmentId.generateNew(ORDERS), 1, 3, 0, 1, 0, BYTES, Map.of(0, 1L));
        rows.add(1, unfinished);
        logStart = 2;
        limit = 9 * BYTES;

        assertThat(run(5)).isEqualTo(2);
    }

    @Test
    void anInnerSegmentOfALostLineageDoesNotMakeKafkaCountLostLineages() {
        replaceTheFirstSegmentByAnOuterOne(COPY_SEGMENT_FINISHED);
        addOfLostLineage(1);

        run(2);

        assertThat(allAreValid).isFalse();
    }

    @Test
    void theOnlyFinishedCopyCountsAlthoughAnUnfinishedUploadSurroundsIt() {
        replaceTheFirstSegmentByAnOuterOne(COPY_SEGMENT_STARTED);
        limit = 8 * BYTES;

        assertThat(run(2)).isEqualTo(3);
    }

    /** The outer segment holds the offsets 0 to 2, and has the size of any other. */
    private void replaceTheFirstSegmentByAnOuterOne(RemoteLogSegmentState state) {
        RemoteLogSegmentMetadata outer = new RemoteLogSegmentMetadata(
                RemoteLogSegmentId.generateNew(ORDERS), 0, 2, 0, 1, 0, BYTES, Optional.empty(), state, Map.of(0, 0L));
        rows.set(0, outer);
    }

    @Test
    void failedDeletionsDeleteNoExtraRecords() {
        deletionsUntilFailure = 1;
        assertThat(run(5)).isEqualTo(4);

        deletionsUntilFailure = Integer.MAX_VALUE;
        assertThat(run(3)).isEqualTo(4);
        assertThat(rows).hasSize(6);
    }

    @Test
    void deletionsThatTheDatabaseRefusesDeleteNoExtraRecords() {
        isDatabaseRefusing = true;
        assertThat(run(5)).isEqualTo(4);
        restart();
        cycles.onHighestOffsetAnswered(ORDERS, Optional.of(9L));
        assertThat(run(5)).isEqualTo(4);

        isDatabaseRefusing = false;
        assertThat(run(3)).isEqualTo(4);
        assertThat(rows).hasSize(6);
    }

    @Test
    void recordsThatAUserHasDeletedDoNotCount() {
        limit = 10 * BYTES;
        run(2);
        logStart = 4;
        limit = 8 * BYTES;
        deletionsUntilFailure = 0;

        assertThat(run(5)).isEqualTo(4);
    }

    @ParameterizedTest
    @CsvSource({"0", "1"})
    void aCycleThatCannotReadIsRepeated(int successfulReads) {
        limit = 10 * BYTES;
        run(2);
        logStart = 4;
        limit = 6 * BYTES;
        readsUntilFailure = successfulReads;

        assertThat(run(4)).isEqualTo(4);
        assertThat(rows).hasSize(6);
    }

    @Test
    void retentionGoesOnIfAKillHasSetTheLogStartBack() {
        fileStart = 2;
        limit = 10 * BYTES;
        assertThat(run(10)).as("while no copy task runs").isZero();

        limit = 6 * BYTES;
        deletionsUntilFailure = 0;
        assertThat(run(5)).isEqualTo(4);
    }

    @Test
    void afterAKillTheCopyTaskMayMoveTheLogStartInTheMiddleOfACycle() {
        fileStart = 4;
        afterFirstList = () -> logStart = Math.max(logStart, 4);

        assertThat(run(3)).isEqualTo(4);
        assertThat(rows).hasSize(6);
    }

    @Test
    void revivedRecordsExpireAsSoonAsTheCopyTaskHasChosenTheStart() {
        fileStart = 4;
        assertThat(run(2)).isZero();

        Thread.currentThread().setName("kafka-rlm-copy-thread-pool-0");
        learnTheHighestOffset();
        Thread.currentThread().setName("kafka-rlm-expiration-thread-pool-0");

        assertThat(run(1)).isEqualTo(4);
    }

    @Test
    void withoutTheMetricRecordsThatAKillHasRevivedGoWithTheNextOnes() {
        hasMetric = false;
        fileStart = 6;
        assertThat(run(5)).isZero();

        limit = 3 * BYTES;
        assertThat(run(5)).isEqualTo(7);
    }

    @Test
    void aHiddenMetricIsReportedAndTheLogStartNeverDecreases() {
        isDatabaseRefusing = true;
        run(3);
        hasMetric = false;

        assertThat(run(4)).isEqualTo(4);
        assertThat(cycles.problemNote()).get().asString().contains("orders-0", "metrics.jmx.exclude");
    }

    @Test
    void aLeftoverThatKafkaNeverDeletesNeitherStopsRetentionNorLiftsItsProtection() {
        addOfLostLineage(0);
        isDatabaseRefusing = true;
        assertThat(run(6)).isEqualTo(4);
        isDatabaseRefusing = false;
        assertThat(run(6)).isEqualTo(4);

        rows.addAll(deleted);
        assertThat(run(6)).isEqualTo(4);

        limit = 5 * BYTES;
        deletionsUntilFailure = 0;
        assertThat(run(6)).isEqualTo(5);
    }

    @Test
    void aFileThatBecomesUnreadableLeavesTheLastLogStartInForce() {
        isDatabaseRefusing = true;
        run(3);
        isFileReadable = false;

        assertThat(run(3)).isEqualTo(4);
    }

    @Test
    void withoutALimitADeletionThatThePreviousLeaderHasBegunIsFinished() {
        limit = UNLIMITED;
        rows.remove(0);
        add(0, DELETE_SEGMENT_STARTED);
        tooOldBelow = 1;

        run(2);

        assertThat(rows).hasSize(9);
    }

    @Test
    void segmentsInDeletionDoNotCountWhenALimitIsSetLater() {
        limit = UNLIMITED;
        add(7, DELETE_SEGMENT_STARTED);
        add(8, DELETE_SEGMENT_STARTED);
        run(3);
        limit = 10 * BYTES;

        assertThat(run(3)).isZero();
    }

    @Test
    void anUnreadableFileIsReportedUntilItCanBeReadAndRetentionGoesOn() {
        isFileReadable = false;
        assertThat(run(5)).isEqualTo(4);
        assertThat(cycles.problemNote()).get().asString().contains("orders-0", "Input/output error");

        isFileReadable = true;
        run(1);
        assertThat(cycles.problemNote()).isEmpty();
    }

    @Test
    void uploadsRepeatedAttemptsAndRepeatedElectionsDelayNoCycle() {
        run(2);
        for (int offset = 10; offset < 15; offset++) {
            add(offset, COPY_SEGMENT_STARTED);
            assertThat(run(1)).isEqualTo(offset - 6);
            rows.remove(rows.size() - 1);
            add(offset, COPY_SEGMENT_FINISHED);
            cycles.onBecomeLeader(Set.of(ORDERS));
            assertThat(run(1)).isEqualTo(offset - 5);
        }
    }

    @Test
    void aFirstCycleDoesNotMakeKafkaCountALostLineage() {
        addOfLostLineage(7);
        keepLocallyFrom(0);
        run(1);
        localBytes = 0;

        assertThat(run(1)).isEqualTo(4);
    }

    @Test
    void withoutTheHighestOffsetLeftoversGoAndTheOthersWaitForIt() {
        restart();
        keepLocallyFrom(0);
        assertThat(run(5)).isZero();

        logStart = 2;
        keepLocallyFrom(2);
        assertThat(run(12)).isEqualTo(2);
        assertThat(rows).hasSize(8);
        assertThat(cycles.problemNote()).isEmpty();

        learnTheHighestOffset();
        assertThat(run(3)).isEqualTo(4);
    }

    @Test
    void withoutTheHighestOffsetWhatIsOnlyTieredExpiresBySizeAndByTime() {
        restart();
        keepLocallyFrom(7);
        assertThat(run(5)).isEqualTo(4);

        tooOldBelow = 10;
        assertThat(run(5)).isEqualTo(7);
    }

    @Test
    void aSegmentThatStraddlesTheLocalStartHidesTheSegmentsWithinIt() {
        restart();
        replaceTheFirstSegmentByAnOuterOne(COPY_SEGMENT_FINISHED);
        keepLocallyFrom(2);
        tooOldBelow = 2;

        assertThat(run(5)).isZero();
    }

    @Test
    void withoutTheHighestOffsetALocalLogOverTheLimitExpiresNothing() {
        restart();
        keepLocallyFrom(0);
        assertThat(run(5)).isZero();

        learnTheHighestOffset();
        deletionsUntilFailure = 0;
        assertThat(run(5)).isEqualTo(4);
    }

    @Test
    void theCopyTaskMayAskJustAfterKafkaHasMeasuredTheLocalLog() {
        restart();
        keepLocallyFrom(0);
        afterLocalSize = this::learnTheHighestOffset;

        assertThat(run(5)).isEqualTo(4);
    }

    @Test
    void anAnswerMayReachTheLogOnlyAfterTheNextCycleHasMeasuredIt() {
        restart();
        keepLocallyFrom(0);
        run(1);
        cycles.onHighestOffsetAnswered(ORDERS, Optional.of(9L));
        afterLocalSize = () -> localBytes = 0;

        assertThat(run(5)).isEqualTo(4);
    }

    @Test
    void aFailedReadDoesNotEndTheWaitForTheHighestOffset() {
        restart();
        keepLocallyFrom(0);
        readsUntilFailure = 1;

        assertThat(run(5)).isZero();
    }

    @Test
    void aLeaderThatMovesToAnotherLogDirectoryWaitsForTheHighestOffsetAgain() {
        limit = 10 * BYTES;
        run(2);
        moveToAnotherLogDirectory();
        assertThat(run(3)).isZero();

        cycles.onUpload(segment(10, 10, COPY_SEGMENT_STARTED));
        assertThat(run(15)).as("the upload may come from the old log").isZero();

        learnTheHighestOffset();
        limit = 6 * BYTES;
        assertThat(run(2)).isEqualTo(4);
    }

    @Test
    void anAnswerCountsEvenIfNoCycleHasSeenTheMoveBeforeIt() {
        moveToAnotherLogDirectory();
        learnTheHighestOffset();

        assertThat(run(2)).isEqualTo(4);
    }

    @Test
    void aMoveCountsAsSoonAsTheNewFolderHasItsName() {
        limit = 10 * BYTES;
        run(2);
        folders = Set.of(OLD_FOLDER, NEW_FOLDER);
        keepLocallyFrom(0);
        assertThat(run(2)).isZero();

        learnTheHighestOffset();
        folders = Set.of(NEW_FOLDER);
        limit = 6 * BYTES;
        assertThat(run(2)).isEqualTo(4);
    }

    @Test
    void uploadsEndTheWaitAfterAMoveIfKafkaNeverAsks() {
        moveToAnotherLogDirectory();
        run(10);
        cycles.onUpload(segment(10, 10, COPY_SEGMENT_STARTED));
        localBytes = 0;

        assertThat(run(2)).isEqualTo(4);
    }

    @Test
    void uploadsCountAgainOnceAMovedLeaderHasHeardThatNothingIsTiered() {
        moveToAnotherLogDirectory();
        cycles.onHighestOffsetAnswered(ORDERS, Optional.empty());
        cycles.onUpload(segment(10, 10, COPY_SEGMENT_STARTED));
        localBytes = 0;

        assertThat(run(2)).isEqualTo(4);
    }

    @Test
    void aFollowerThatMovesAfterItsLastPollKnowsNoOffsetAsALeader() {
        electAfterAPoll(9);
        moveToAnotherLogDirectory();

        assertThat(run(5)).isZero();
    }

    private void moveToAnotherLogDirectory() {
        folders = Set.of(NEW_FOLDER);
        keepLocallyFrom(0);
    }

    private void restart() {
        cycles.onStopPartitions(Set.of(ORDERS));
        cycles.onBecomeLeader(Set.of(ORDERS));
        allAreValid = false;
    }

    /** Kafka counts these segments as local ones, because it does not know that they are tiered. */
    private void keepLocallyFrom(long offset) {
        localStart = offset;
        localBytes = (10 - offset) * BYTES;
    }

    /** The local segments are all tiered, so they count no longer. */
    private void learnTheHighestOffset() {
        cycles.onHighestOffsetAnswered(ORDERS, Optional.of(9L));
        localBytes = 0;
    }

    @ParameterizedTest
    @ValueSource(longs = {9, 8, 5})
    void aFormerFollowerCountsEachSegmentOnceWhateverItsLastPollSaid(long polled) {
        electAfterAPoll(polled);
        localStart = 0;
        localBytes = (9 - polled) * BYTES;

        assertThat(run(5)).isEqualTo(4);
    }

    @Test
    void aLateUploadOfTheOldLeaderIsNotCountedTwiceBeforeTheNewLeaderHasAsked() {
        electAfterAPoll(9);
        localStart = 0;
        localBytes = BYTES;
        limit = 11 * BYTES;
        run(2);
        add(10, COPY_SEGMENT_FINISHED);
        assertThat(run(5)).isZero();

        cycles.onHighestOffsetAnswered(ORDERS, Optional.of(10L));
        localBytes = 0;
        limit = 6 * BYTES;
        assertThat(run(2)).isEqualTo(5);
    }

    @Test
    void aLeaderThatIsElectedAgainStillKnowsOfItsOwnUploads() {
        cycles.onHighestOffsetAnswered(ORDERS, Optional.of(4L));
        cycles.onUpload(segment(9, 9, COPY_SEGMENT_STARTED));
        cycles.onResignation(Set.of(ORDERS));
        cycles.onBecomeLeader(Set.of(ORDERS));
        localStart = 0;

        assertThat(run(5))
                .as("the last upload may have failed, so it does not count")
                .isEqualTo(3);
    }

    /** The poll ends only after the election. */
    private void electAfterAPoll(long polled) {
        cycles.onResignation(Set.of(ORDERS));
        cycles.onBecomeLeader(Set.of(ORDERS));
        Thread.currentThread().setName("kafka-rlm-follower-thread-pool-0");
        cycles.onHighestOffsetAnswered(ORDERS, Optional.of(polled));
        Thread.currentThread().setName("kafka-rlm-expiration-thread-pool-0");
    }

    @Test
    void rowsLeftByAnInterruptedDeletionDoNotCount() {
        limit = 10 * BYTES;
        add(7, DELETE_SEGMENT_STARTED);
        add(8, DELETE_SEGMENT_STARTED);

        assertThat(run(5)).isZero();
    }

    @Test
    void anInterruptedDeletionNeverMovesTheLogStart() {
        rows.clear();
        add(8, DELETE_SEGMENT_STARTED);
        keepLocallyFrom(0);

        assertThat(run(3)).isZero();
        // Kafka 3.9 would expire such a row like any other, so there it waits for the log start offset.
        assertThat(rows).hasSize(kafka == Kafka.V3_9 ? 1 : 0);
        logStart = 9;
        run(2);
        assertThat(rows).isEmpty();
    }

    @Test
    void aSegmentInDeletionWhoseRecordsAreNowhereElseGoesWhenItExpires() {
        rows.clear();
        add(0, DELETE_SEGMENT_STARTED);
        localStart = 1;
        tooOldBelow = 1;

        run(2);

        assertThat(rows).isEmpty();
    }

    @Test
    void aSegmentInDeletionBetweenFinishedOnesIsNotSkippedOnKafka39() {
        cycles.onUpload(segment(10, 10, COPY_SEGMENT_STARTED));
        limit = UNLIMITED;
        run(1);
        rows.remove(3);
        RemoteLogSegmentMetadata onDisk = add(3, DELETE_SEGMENT_STARTED);
        localStart = 0;

        cycles.begin(ORDERS, rows.iterator()).forEachRemaining(segment -> {});

        assertThat(ofEpoch().contains(onDisk)).isEqualTo(kafka == Kafka.V3_9);
    }

    @Test
    void segmentsInDeletionGoAlthoughTheirNewCopiesAreKept() {
        limit = UNLIMITED;
        add(7, DELETE_SEGMENT_STARTED);
        add(8, DELETE_SEGMENT_STARTED);

        assertThat(run(2)).isZero();
        assertThat(rows).hasSize(kafka == Kafka.V3_9 ? 12 : 10);
    }

    @Test
    void aThreadWithAnUnknownNameSeesEverythingAndIsReported() {
        run(1);
        assertThat(cycles.unknownThreadNote()).isEmpty();
        Thread.currentThread().setName("pool-7-thread-1");
        logStart = 4;

        assertThat(cycles.isRunningOn(ORDERS)).as("known not to be copying").isFalse();
        cycles.begin(ORDERS, rows.iterator()).forEachRemaining(segment -> {});
        assertThat(cycles.isRunningOn(ORDERS)).as("known not to be copying").isTrue();
        assertThat(ofEpoch()).isEqualTo(rows);
        assertThat(cycles.unknownThreadNote()).get().asString().contains("pool-7-thread-1");
    }

    @Test
    void aCycleThatBeginsJustAfterAResignationIsProtected() {
        cycles.onResignation(Set.of(ORDERS));
        logStart = 4;

        assertThat(run(1)).isEqualTo(4);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void secondCopiesCostNoRecordsAndGoOnceTheLogStartHasPassedThem(int records) {
        limit = 10 * BYTES;
        for (int offset = 0; offset < 6; offset += records) {
            rows.add(segment(offset, offset + records - 1, COPY_SEGMENT_FINISHED));
        }
        assertThat(run(3)).isZero();

        limit = 4 * BYTES;
        assertThat(run(3)).isEqualTo(6);
        assertThat(rows).hasSize(4);
    }

    @Test
    void copiesThatArriveDuringACycleCostNoRecords() {
        afterFirstList = () -> add(7, COPY_SEGMENT_FINISHED);

        assertThat(run(3)).isEqualTo(4);
    }

    @Test
    void copiesStayHiddenIfTheEpochsBecomeUnreadable() {
        add(7, COPY_SEGMENT_FINISHED);
        run(2);
        isFileReadable = false;

        assertThat(run(3)).isEqualTo(4);
    }

    @Test
    void withoutALineageNoSegmentIsTakenForACopy() {
        isFileReadable = false;
        add(7, COPY_SEGMENT_FINISHED);

        assertThat(run(3)).isEqualTo(5);
    }

    /** The answer is too high if an unclean election has truncated the log. */
    @ParameterizedTest
    @ValueSource(longs = {9, 50})
    void anUploadWhoseAnswerIsLostCountsOnlyAsALocalSegment(long highestOffset) {
        cycles.onHighestOffsetAnswered(ORDERS, Optional.of(highestOffset));
        run(2);
        localStart = 10;
        localBytes = BYTES;
        CompletableFuture<Void> answer = upload(10);
        assertThat(run(2)).isEqualTo(5);
        answer.completeExceptionally(new IOException("the outcome is unknown"));
        assertThat(run(2)).isEqualTo(5);

        upload(10).complete(null);
        localBytes = 0;
        assertThat(run(2)).isEqualTo(5);
        limit = 5 * BYTES;
        assertThat(run(1)).isEqualTo(6);
    }

    @Test
    void theAnswerToAnUploadMayReachTheLogOnlyAfterTheNextCycleHasMeasuredIt() {
        cycles.onHighestOffsetAnswered(ORDERS, Optional.of(9L));
        run(2);
        localStart = 10;
        localBytes = BYTES;
        upload(10).complete(null);
        afterLocalSize = () -> localBytes = 0;
        assertThat(run(1)).isEqualTo(5);

        limit = 5 * BYTES;
        assertThat(run(2)).isEqualTo(6);
    }

    @Test
    void aReplacedLeadersUploadCountsOnlyAsALocalSegment() {
        run(2);
        localStart = 10;
        localBytes = BYTES;
        add(10, COPY_SEGMENT_FINISHED);

        assertThat(run(3)).isEqualTo(5);
    }

    @Test
    void aFormerFollowersFirstAnswerAsALeaderMayReachTheLogLate() {
        electAfterAPoll(8);
        keepLocallyFrom(9);
        run(3);
        cycles.onHighestOffsetAnswered(ORDERS, Optional.of(9L));
        afterLocalSize = () -> localBytes = 0;

        assertThat(run(3)).isEqualTo(4);
    }

    /** Commits an upload of this leader, and returns the answer that the leader is waiting for. */
    private CompletableFuture<Void> upload(long offset) {
        RemoteLogSegmentMetadata segment = add(offset, COPY_SEGMENT_FINISHED);
        CompletableFuture<Void> answer = new CompletableFuture<>();
        cycles.onUpload(segment);
        cycles.onUploadFinishing(segment.remoteLogSegmentId(), answer);
        return answer;
    }

    private RemoteLogSegmentMetadata add(long offset, RemoteLogSegmentState state) {
        RemoteLogSegmentMetadata segment = segment(offset, offset, state);
        rows.add(segment);
        return segment;
    }

    private void addOfLostLineage(long offset) {
        rows.add(segment(offset, offset, COPY_SEGMENT_FINISHED, LOST_EPOCH));
    }

    private static RemoteLogSegmentMetadata segment(long start, long end, RemoteLogSegmentState state) {
        return segment(start, end, state, 0);
    }

    private static RemoteLogSegmentMetadata segment(long start, long end, RemoteLogSegmentState state, int epoch) {
        int bytes = BYTES * (int) (end - start + 1);
        return new RemoteLogSegmentMetadata(
                RemoteLogSegmentId.generateNew(ORDERS),
                start,
                end,
                0,
                1,
                0,
                bytes,
                Optional.empty(),
                state,
                Map.of(epoch, start));
    }

    /** Runs cycles, and returns the log start offset. */
    private long run(int count) {
        for (int i = 0; i < count; i++) {
            try {
                runCycle();
            } catch (ReadFailure nextCycleTriesAgain) {
                readsUntilFailure = Integer.MAX_VALUE;
            }
            cycles.end();
        }
        return logStart;
    }

    private void runCycle() {
        List<RemoteLogSegmentMetadata> all = toList(cycles.begin(ORDERS, byStartOffset()));
        afterFirstList.run();
        sizeMetric = bytes(all.stream(), COPY_SEGMENT_FINISHED, DELETE_SEGMENT_STARTED);
        if (all.isEmpty()) {
            return;
        }
        List<RemoteLogSegmentMetadata> selected = select(excessBytes(all));
        // Kafka turns to the epochs below the log start offset last.
        ofEpoch().stream().filter(this::isOfPassedEpoch).forEach(selected::add);
        delete(selected);
    }

    private long excessBytes(List<RemoteLogSegmentMetadata> all) {
        long local = localBytes;
        afterLocalSize.run();
        if (limit == UNLIMITED) {
            return 0;
        }
        if (kafka == Kafka.V3_9) {
            return local + validBytes(COPY_SEGMENT_FINISHED, DELETE_SEGMENT_STARTED) - limit;
        }
        if (kafka == Kafka.V4_0) {
            return local + validBytes(COPY_SEGMENT_FINISHED) - limit;
        }
        long tiered = bytes(all.stream(), COPY_SEGMENT_FINISHED);
        if (local + tiered > limit && !allAreValid) {
            long valid = validBytes(COPY_SEGMENT_FINISHED);
            allAreValid = valid == tiered;
            tiered = valid;
        }
        return local + tiered - limit;
    }

    private long validBytes(RemoteLogSegmentState... states) {
        return bytes(ofEpoch().stream().filter(this::isValid), states);
    }

    private boolean isValid(RemoteLogSegmentMetadata segment) {
        return !segment.segmentLeaderEpochs().containsKey(LOST_EPOCH) && !isOfPassedEpoch(segment);
    }

    private boolean isOfPassedEpoch(RemoteLogSegmentMetadata segment) {
        return ofPassedEpochs.contains(segment.remoteLogSegmentId());
    }

    private List<RemoteLogSegmentMetadata> select(long excessBytes) {
        List<RemoteLogSegmentMetadata> selected = new ArrayList<>();
        long excess = excessBytes;
        long oldLogStart = logStart;
        for (RemoteLogSegmentMetadata segment :
                ofEpoch().stream().filter(this::isValid).toList()) {
            boolean isOnlyFinished = kafka != Kafka.V3_9 && segment.state() == DELETE_SEGMENT_STARTED;
            if (!isOnlyFinished && segment.endOffset() >= oldLogStart) {
                excess -= segment.segmentSizeInBytes();
                if (excess < 0 && segment.endOffset() >= tooOldBelow) {
                    break;
                }
                logStart = Math.max(logStart, segment.endOffset() + 1);
            }
            selected.add(segment);
        }
        return selected;
    }

    private void delete(List<RemoteLogSegmentMetadata> segments) {
        for (RemoteLogSegmentMetadata segment : segments) {
            if (isDatabaseRefusing) {
                return;
            }
            if (undeletable.contains(segment.remoteLogSegmentId()) || deletionsUntilFailure-- <= 0) {
                rows.set(
                        rows.indexOf(segment),
                        segment.createWithUpdates(new RemoteLogSegmentMetadataUpdate(
                                segment.remoteLogSegmentId(), 0, Optional.empty(), DELETE_SEGMENT_STARTED, 1)));
                return;
            }
            rows.remove(segment);
            deleted.add(segment);
        }
    }

    private static final class ReadFailure extends RuntimeException {
        private static final long serialVersionUID = 1;
    }

    private List<RemoteLogSegmentMetadata> ofEpoch() {
        if (readsUntilFailure-- == 0) {
            throw new ReadFailure();
        }
        List<RemoteLogSegmentMetadata> listed = toList(cycles.ofEpoch(ORDERS, byStartOffset()));
        assertThat(rows).as("the true rows").containsAll(listed);
        return listed;
    }

    private Iterator<RemoteLogSegmentMetadata> byStartOffset() {
        return rows.stream()
                .sorted(Comparator.comparingLong(RemoteLogSegmentMetadata::startOffset))
                .iterator();
    }

    private static long bytes(Stream<RemoteLogSegmentMetadata> segments, RemoteLogSegmentState... states) {
        return segments.filter(segment -> List.of(states).contains(segment.state()))
                .mapToLong(RemoteLogSegmentMetadata::segmentSizeInBytes)
                .sum();
    }

    private static List<RemoteLogSegmentMetadata> toList(Iterator<RemoteLogSegmentMetadata> segments) {
        List<RemoteLogSegmentMetadata> all = new ArrayList<>();
        segments.forEachRemaining(all::add);
        return all;
    }
}
