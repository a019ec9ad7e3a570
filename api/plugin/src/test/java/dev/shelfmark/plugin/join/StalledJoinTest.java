package dev.shelfmark.plugin.join;

import static dev.shelfmark.store.cluster.Safeguard.JOIN_NOTES;
import static dev.shelfmark.store.cluster.Safeguard.LEADER_EPOCHS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.store.cluster.ClusterState;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.ReplicaNotAvailableException;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentId;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadataUpdate;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Plays histories of a join through the whole plugin, with the files that Kafka would leave. Offsets 0 to 599 are
 * tiered in segments of 100 records and epochs of 200.
 */
@Timeout(120)
class StalledJoinTest {

    private static final String FETCHER = "ReplicaFetcherThread-0-1";
    private static final String COPY = "kafka-rlm-copy-thread-pool-0";
    private static final String RETENTION = "kafka-rlm-expiration-thread-pool-0";
    private static final String READER = "remote-log-reader-0";
    private static final String FUTURE = ".5a1b-future";
    private static final String[] ALL_EPOCHS = {"0 0", "1 200", "2 400"};
    private static final Duration A_MOMENT = Duration.ofSeconds(3);
    private static final Duration A_MINUTE = Duration.ofMinutes(1);

    private final TopicIdPartition orders = new TopicIdPartition(Uuid.randomUuid(), 7, "joined");
    private FakeBroker broker;
    private FakeLog log;

    @BeforeEach
    void startWithAnEmptyReplica(@TempDir Path disks) throws Exception {
        broker = new FakeBroker(disks);
        broker.setState(ClusterState.READY);
        broker.start(orders);
        broker.showLogStart(orders, 0);
        log = tiered(orders);
    }

    @AfterEach
    void stop() throws Exception {
        broker.close();
    }

    @Nested
    class ALateLeaderWaits {

        @ParameterizedTest(name = "{0}")
        @CsvSource({
            "with three epochs, 500, 2 500",
            "with one epoch, 100, 0 100",
            "if compaction has removed the records at the offset of the join, 500, 2 530"
        })
        void afterARestart(String history, long offset, String firstEpoch) throws Exception {
            beginToJoin(log, offset);
            restart();
            log.setEpochs(firstEpoch);

            assertWaits();
        }

        @Test
        void onAnIdleTopic() throws Exception {
            beginToJoin(log, 600);
            restart();
            assertWaits();

            log.setEpochs("3 600");
            assertWaits();
        }

        @Test
        void ifOnlyTheOldLeaderHasRestarted() throws Exception {
            becomeLate();

            assertWaits();
        }

        @Test
        void althoughItsOldLogLookedWholeUntilTheTruncation() throws Exception {
            log.setEpochs("0 0");
            lookUp(FETCHER, orders, 499);
            broker.reviewAfter(A_MINUTE);
            log.truncateTo(500);
            restart();

            assertWaits();
        }

        @Test
        void ifASecondAttemptClearsTheEpochsThatTheFirstHadRead() throws Exception {
            beginToJoin(log, 500);
            log.setEpochs(ALL_EPOCHS);
            lookUp(FETCHER, orders, 499);
            // Setting the clock back keeps the attempt under way, however slow this machine is.
            broker.reviewAfter(A_MINUTE.negated());
            log.truncateTo(500);
            broker.reviewAfter(A_MINUTE);

            assertWaits();
        }

        @Test
        void ifAnotherLeaderHasMadeItJoinAtALowerOffset() throws Exception {
            beginToJoin(log, 500);
            beginToJoin(log, 300);
            restart();

            assertWaits();
        }

        @Test
        void againAfterAKill() throws Exception {
            becomeLate();
            assertWaits();

            restart();

            assertWaits();
        }

        @Test
        void ifAFilterHidesTheMetricsUntilKafkasCheckpointShowsADeletion() throws Exception {
            broker.hide("Log");
            becomeLate();
            assertWaits();
            log.checkpointLogStart(499);
            assertWaits();

            log.checkpointLogStart(500);

            assertGoesOn(orders);
        }

        @Test
        void althoughTheMetricAndTheCheckpointDescribeADeletedTopic() throws Exception {
            FakeLog.create(orders, broker.second, ".5a1b-stray");
            broker.showLogStart(orders, 5000);
            Files.setLastModifiedTime(log.checkpointLogStart(5000), FileTime.fromMillis(1000));

            becomeLate();

            assertWaits();
        }

        @Test
        void onceAStalledMoveToAnotherLogDirectoryHasReplacedItsLog() throws Exception {
            join();
            FakeLog future = FakeLog.create(orders, broker.second, FUTURE);
            beginToJoin(future, 500);
            restart();
            assertGoesOn(orders);
            assertThat(broker.warning(LEADER_EPOCHS)).contains("has stalled for 1 partition (joined-7)");

            future.rename("");
            assertWaits();
            log.wipe();
            assertWaits();
        }

        @Test
        void ifASlowSecondAttemptOfAMoveClearsTheEpochsOfItsCopy() throws Exception {
            join();
            FakeLog future = FakeLog.create(orders, broker.second, FUTURE);
            beginToJoin(future, 500);
            future.setEpochs(ALL_EPOCHS);
            lookUp(FETCHER, orders, 499);
            broker.reviewAfter(A_MOMENT);
            future.truncateTo(500);

            future.rename("");
            log.wipe();

            assertWaits();
        }

        @Test
        void whileItMovesUntilAWholeCopyReplacesIt() throws Exception {
            becomeLate();
            log.startDiskAt(600);
            FakeLog future = FakeLog.create(orders, broker.second, FUTURE);
            beginToJoin(future, 600);
            future.setEpochs(ALL_EPOCHS);
            assertWaits();
            restart();
            assertWaits();

            future.rename("");
            log.wipe();

            assertGoesOn(orders);
        }

        @Test
        void afterItsDiskWasAwayForOneStart() throws Exception {
            log.wipe();
            beginToJoin(FakeLog.create(orders, broker.second, ""), 500);
            Path unmounted = Files.move(broker.second, broker.second.resolveSibling("unmounted"));
            restart();
            assertWaits();

            Files.move(unmounted, broker.second);
            restart();

            assertWaits();
        }

        @Test
        void whileItsEpochsCannotBeRead() throws Exception {
            becomeLate();
            log.setEpochs("five hundred");
            broker.reviewAfter(A_MINUTE);

            assertWaits();
            assertThat(broker.warning(JOIN_NOTES)).contains("joined-7", "unknown format");
        }

        @Test
        void whileOneOfKafkasMetricsFails() throws Exception {
            becomeLate();
            broker.showLogStart(orders, () -> {
                throw new IllegalStateException("the log is closed");
            });
            broker.reviewAfter(A_MINUTE);

            assertWaits();
            assertThat(broker.warning(JOIN_NOTES)).contains("joined-7", "the log is closed");
        }

        @Test
        void duringAMigration(@TempDir Path disks) throws Exception {
            broker.close();
            broker = new FakeBroker(disks);
            broker.setState(ClusterState.BRIDGED);
            broker.start(orders);
            log = tiered(orders);

            becomeLate();

            assertWaits();
        }

        @Test
        void untilTheEarlierRecordsHaveBeenDeleted() throws Exception {
            becomeLate();
            broker.showLogStart(orders, 499);
            assertWaits();

            broker.showLogStart(orders, 500);

            assertGoesOn(orders);
            assertThat(broker.notes).isEmptyFile();
        }

        @Test
        void unlessTheProtectionIsOff() throws Exception {
            becomeLate();
            broker.settings.put("retention.protection.enable", "false");
            restart();

            assertGoesOn(orders);
        }

        @Test
        void butServesConsumersAndOtherPartitionsAndCanBeDeleted() throws Exception {
            becomeLate();
            assertWaits();

            lookUp(READER, orders, 500);
            assertThat(on(READER, () -> broker.plugin().listRemoteLogSegments(orders, 2)))
                    .hasNext();
            assertThat(on(FETCHER, () -> broker.plugin().isReady(orders))).isTrue();
            assertGoesOn(tiered(partition(8)).partition());
            assertThat(on(
                            "kafka-1-metadata-loader-event-handler",
                            () -> broker.plugin().listRemoteLogSegments(orders)))
                    .toIterable()
                    .hasSize(6);
            assertThat(on(
                            "data-plane-kafka-request-handler-0",
                            () -> broker.plugin().listRemoteLogSegments(orders)))
                    .as("the list for a deletion with ZooKeeper")
                    .hasNext();
        }
    }

    @Nested
    class AHealthyLeaderGoesOn {

        @Test
        void atOnceAfterAnOrdinaryJoin() throws Exception {
            beginToJoin(log, 500);
            log.setEpochs(ALL_EPOCHS);

            assertThat(on(COPY, () -> broker.plugin().isReady(orders))).isTrue();
            assertGoesOn(orders);
        }

        @ParameterizedTest
        @ValueSource(strings = {"1 250", "2 500", "2 550"})
        void ifAKillUndoesADeletionBeforeAtOrAfterTheOffsetOfItsJoin(String firstEpoch) throws Exception {
            join();
            log.setEpochs(firstEpoch);
            restart();

            assertGoesOn(orders);
        }

        @Test
        void ifAKillUndoesAnExpiryThatHasLeftSecondCopies() throws Exception {
            join();
            upload(orders, 50);
            List<RemoteLogSegmentMetadata> expired = List.of(lookUp(READER, orders, 0), lookUp(READER, orders, 199));
            for (RemoteLogSegmentMetadata segment : expired) {
                update(segment, RemoteLogSegmentState.DELETE_SEGMENT_STARTED);
                update(segment, RemoteLogSegmentState.DELETE_SEGMENT_FINISHED);
            }
            log.setEpochs("1 200", "2 400");
            restart();

            assertGoesOn(orders);
        }

        @Test
        void ifCompactionHasEmptiedTheFirstEpoch() throws Exception {
            beginToJoin(log, 500);
            log.setEpochs("1 200", "2 400");

            assertGoesOn(orders);
            assertThat(broker.notes).isEmptyFile();
        }

        /** The catalogue has finished rows below the epochs, as it does after an older backup has been restored. */
        @Test
        void ifABackupAndAKillReviveExpiredRecordsThatAConsumerHadRead() throws Exception {
            lookUp(READER, orders, 0);
            log.startDiskAt(500);
            log.setEpochs("2 400");
            restart();

            assertGoesOn(orders);
            assertThat(broker.notes).doesNotExist();
        }

        @Test
        void inALogDirectoryThatAFilterHidesButTheBrokerSaysThatItCannotTell() throws Exception {
            broker.hide("LogManager");
            restart();
            log.wipe();
            log = FakeLog.create(orders, broker.second, "");
            join();
            broker.reviewAfter(A_MINUTE);

            assertGoesOn(orders);
            assertThat(broker.warning(JOIN_NOTES)).contains("joined-7", "metrics.jmx.exclude");
        }
    }

    @Nested
    class ANote {

        @Test
        void isWrittenOnceHoweverOftenTheFetcherTries() throws Exception {
            beginToJoin(log, 300);
            assertThat(broker.notes).hasContent(orders.topicId() + " joined 7 300");
            Files.delete(broker.notes);

            for (long offset : List.of(300L, 300L, 400L, 500L)) {
                beginToJoin(log, offset);
                broker.reviewAfter(A_MOMENT);
            }

            assertThat(broker.notes).doesNotExist();
        }

        @Test
        void goesWhenKafkaRemovesItsReplica() throws Exception {
            becomeLate();

            broker.plugin().onStopPartitions(Set.of(orders));
            broker.reviewAfter(Duration.ZERO);

            assertThat(broker.notes).isEmptyFile();
        }

        @ParameterizedTest
        @ValueSource(booleans = {false, true})
        void goesIfItsReplicaWasWipedWhileTheBrokerWasDown(boolean hasKafkaRecreatedIt) throws Exception {
            becomeLate();
            broker.stop();
            log.wipe();
            if (hasKafkaRecreatedIt) {
                FakeLog.create(orders, broker.second, "");
            }

            restart();

            assertThat(broker.notes).isEmptyFile();
        }

        @Test
        void thatCannotBeWrittenIsReportedAndWrittenLater() throws Exception {
            Files.createDirectory(broker.notes);
            becomeLate();
            assertWaits();
            assertGoesOn(tiered(partition(8)).partition());
            assertThat(broker.warning(JOIN_NOTES)).contains("shelfmark-joins cannot be written");

            Files.delete(broker.notes);
            broker.reviewAfter(A_MOMENT);

            assertThat(broker.warning(JOIN_NOTES)).isEmpty();
            restart();
            assertWaits();
        }

        @Test
        void thatCannotBeReadIsReportedAndReadLater() throws Exception {
            becomeLate();
            Path aside = Files.move(broker.notes, broker.notes.resolveSibling("aside"));
            Files.createDirectory(broker.notes);
            restart();
            beginToJoin(tiered(partition(8)), 500);
            assertGoesOn(tiered(partition(9)).partition());
            assertThat(broker.warning(JOIN_NOTES)).contains("shelfmark-joins cannot be read");

            Files.delete(broker.notes);
            Files.move(aside, broker.notes);

            assertWaits();
            assertThat(broker.notes).content().hasLineCount(2);
            assertThat(broker.warning(JOIN_NOTES)).isEmpty();
        }

        @Test
        void thatAHungDiskDoesNotTakeAppliesInMemoryAndIsReportedAndWrittenLater() throws Exception {
            broker.hangNotes();
            becomeLate();
            beginToJoin(tiered(partition(8)), 500);
            assertWaits();
            assertGoesOn(tiered(partition(9)).partition());
            assertThat(broker.warning(JOIN_NOTES)).contains("shelfmark-joins cannot be written", "has not answered");
            assertThat(broker.warning(LEADER_EPOCHS)).contains("late leader of 1 partition (joined-7)");

            broker.releaseNotes();

            FakeBroker.await(() -> broker.warning(JOIN_NOTES).isEmpty());
            assertThat(broker.notes).content().hasLineCount(2);
            restart();
            assertWaits();
        }

        @Test
        void thatAHungDiskDoesNotDeliverHoldsBackAllLeadersButNeitherTheStartNorALookup() throws Exception {
            becomeLate();
            broker.hangNotes();
            restart();
            TopicIdPartition healthy = partition(8);
            FakeLog.create(healthy, broker.first, "");
            elect(healthy);
            assertThat(on(RETENTION, () -> broker.plugin().isReady(healthy))).isFalse();
            lookUp(FETCHER, orders, 599);
            assertWaits();
            assertThat(broker.warning(JOIN_NOTES)).contains("shelfmark-joins cannot be read", "has not answered");

            broker.releaseNotes();

            FakeBroker.await(() -> broker.warning(JOIN_NOTES).isEmpty());
            assertThat(on(RETENTION, () -> broker.plugin().isReady(healthy))).isTrue();
            assertThat(broker.notes).hasContent(orders.topicId() + " joined 7 500");
            assertWaits();
        }

        @Test
        void thatIsStillBeingWrittenFailsAnInterruptedLookupButNotTheClose() throws Exception {
            lookUp(FETCHER, orders, 499);
            broker.hangNotes();
            broker.beforeNotesHang = Thread.currentThread()::interrupt;

            assertThatThrownBy(() -> on(FETCHER, () -> broker.plugin().remoteLogSegmentMetadata(orders, 0, 0)))
                    .isInstanceOf(ReplicaNotAvailableException.class)
                    .hasMessageContaining("interrupted while noting the join of joined-7");
            assertThat(Thread.interrupted()).isTrue();

            broker.stop();
            broker.releaseNotes();
            FakeBroker.await(() -> Files.readString(broker.notes).endsWith(" joined 7 100\n"));
        }

        /** A link to itself stands in for missing permissions, which do not stop a test that runs as root. */
        @ParameterizedTest
        @ValueSource(booleans = {false, true})
        void survivesAStartAtWhichItOrItsReplicaIsOutOfReach(boolean isTheReplica) throws Exception {
            becomeLate();
            Path path = isTheReplica ? log.folder() : broker.notes;
            Path aside = Files.move(path, path.resolveSibling("aside"));
            Files.createSymbolicLink(path, path);
            restart();

            Files.delete(path);
            Files.move(aside, path);

            assertWaits();
        }

        @Test
        void survivesDamageToAnotherLine() throws Exception {
            becomeLate();
            Files.write(broker.notes, new byte[] {0, -1}, StandardOpenOption.APPEND);
            restart();

            assertWaits();
            assertThat(broker.warning(JOIN_NOTES)).contains("damaged line");
            restart();
            assertThat(broker.warning(JOIN_NOTES)).isEmpty();
        }
    }

    @Nested
    class TheHeartbeat {

        @Test
        void namesAnIdleFollowerOnlyWhileItsJoinIsStalled() throws Exception {
            beginToJoin(log, 600);
            broker.reviewAfter(A_MOMENT);
            assertThat(broker.warning(LEADER_EPOCHS)).isEmpty();

            broker.reviewAfter(A_MINUTE);
            beginToJoin(log, 600);
            broker.reviewAfter(Duration.ZERO);
            assertThat(broker.warning(LEADER_EPOCHS)).contains("late follower of 1 partition (joined-7)");

            log.setEpochs(ALL_EPOCHS);
            broker.reviewAfter(A_MOMENT);
            assertThat(broker.warning(LEADER_EPOCHS)).isEmpty();
        }

        @Test
        void namesALeaderAtOnceAndCountsTheFollowers() throws Exception {
            becomeLate();
            assertWaits();
            assertThat(broker.warning(LEADER_EPOCHS))
                    .containsSubsequence(
                            "'shelfmark replicas --cure' at once",
                            "elect whole leaders",
                            "consumer groups",
                            "late leader of 1 partition (joined-7)",
                            "disks");

            for (int number = 0; number < 5; number++) {
                beginToJoin(tiered(partition(number)), 500);
            }
            broker.reviewAfter(A_MINUTE);

            assertThat(broker.warning(LEADER_EPOCHS))
                    .contains("late follower of 5 partitions (joined-0, joined-1, joined-2, and others");
        }
    }

    private void beginToJoin(FakeLog joining, long offset) throws Exception {
        joining.truncateTo(lookUp(FETCHER, joining.partition(), offset - 1).endOffset() + 1);
    }

    private void join() throws Exception {
        beginToJoin(log, 500);
        log.setEpochs(ALL_EPOCHS);
        broker.reviewAfter(A_MOMENT);
    }

    private void becomeLate() throws Exception {
        beginToJoin(log, 500);
        log.setEpochs("2 500");
    }

    private void restart() throws Exception {
        broker.stop();
        broker.start(orders);
        broker.reviewAfter(Duration.ZERO);
    }

    private void assertWaits() throws Exception {
        elect(orders);
        for (String task : List.of(COPY, RETENTION)) {
            assertThat(on(task, () -> broker.plugin().isReady(orders)))
                    .as("ready for %s", task)
                    .isFalse();
        }
        for (Callable<?> call : leadersCalls(orders)) {
            assertThatThrownBy(call::call)
                    .isInstanceOf(ReplicaNotAvailableException.class)
                    .hasMessageContaining("earlier leader epochs");
        }
    }

    private void assertGoesOn(TopicIdPartition partition) throws Exception {
        elect(partition);
        assertThat(on(COPY, () -> broker.plugin().isReady(partition))).isTrue();
        for (Callable<?> call : leadersCalls(partition)) {
            call.call();
        }
    }

    private void elect(TopicIdPartition partition) throws Exception {
        broker.announce(Set.of(partition), Set.of());
        broker.reviewAfter(A_MOMENT);
        FakeBroker.await(() -> broker.plugin().isReady(partition));
    }

    private List<Callable<?>> leadersCalls(TopicIdPartition partition) {
        return List.of(
                () -> on(COPY, () -> broker.plugin().listRemoteLogSegments(partition, 2)),
                () -> on("renamed-task", () -> broker.plugin().listRemoteLogSegments(partition, 2)),
                () -> on(RETENTION, () -> broker.plugin().listRemoteLogSegments(partition)),
                () -> on(RETENTION, () -> broker.plugin().listRemoteLogSegments(partition, 0)),
                () -> on(COPY, () -> upload(partition, 600)));
    }

    private TopicIdPartition partition(int number) {
        return new TopicIdPartition(orders.topicId(), number, orders.topic());
    }

    private FakeLog tiered(TopicIdPartition partition) throws Exception {
        FakeLog empty = FakeLog.create(partition, broker.first, "");
        broker.announce(Set.of(), Set.of(partition));
        for (long start = 0; start < 600; start += 100) {
            upload(partition, start);
        }
        return empty;
    }

    private RemoteLogSegmentMetadata upload(TopicIdPartition partition, long start) throws Exception {
        RemoteLogSegmentMetadata segment = new RemoteLogSegmentMetadata(
                RemoteLogSegmentId.generateNew(partition),
                start,
                start + 99,
                1,
                1,
                1,
                1024,
                Map.of(epochOf(start), start));
        broker.plugin().addRemoteLogSegmentMetadata(segment).get();
        update(segment, RemoteLogSegmentState.COPY_SEGMENT_FINISHED);
        return segment;
    }

    private void update(RemoteLogSegmentMetadata segment, RemoteLogSegmentState state) throws Exception {
        var update = new RemoteLogSegmentMetadataUpdate(segment.remoteLogSegmentId(), 2, Optional.empty(), state, 1);
        broker.plugin().updateRemoteLogSegmentMetadata(update).get();
    }

    /** Like Kafka, we repeat a lookup that has given up waiting for the journal or a poll on a busy machine. */
    private RemoteLogSegmentMetadata lookUp(String thread, TopicIdPartition partition, long offset) {
        return Awaitility.await()
                .pollDelay(Duration.ZERO)
                .ignoreException(ReplicaNotAvailableException.class)
                .until(
                        () -> on(
                                thread,
                                () -> broker.plugin().remoteLogSegmentMetadata(partition, epochOf(offset), offset)),
                        unused -> true)
                .orElseThrow();
    }

    private static int epochOf(long offset) {
        return (int) (offset / 200);
    }

    private static <T> T on(String threadName, Callable<T> call) throws Exception {
        String ownName = Thread.currentThread().getName();
        Thread.currentThread().setName(threadName);
        try {
            return call.call();
        } finally {
            Thread.currentThread().setName(ownName);
        }
    }
}
