package dev.shelfmark.plugin.failover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.catalogue.BoundedReads;
import dev.shelfmark.catalogue.CheckedServer;
import dev.shelfmark.catalogue.PartitionGuard;
import dev.shelfmark.catalogue.ReadCircuitBreaker.ReadPolicy;
import dev.shelfmark.plugin.config.PluginEnvironment;
import dev.shelfmark.retry.Ticker;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.Generations;
import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.PartitionCommit;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.Retention;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.cluster.Quarantine;
import dev.shelfmark.store.cluster.QuarantinedPartition;
import dev.shelfmark.store.cluster.RepairLock;
import dev.shelfmark.store.memory.InMemoryCatalogueStore;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The rules of docs/design/failovers.md at their edges: what is refused, what is replayed, and what is quarantined. */
class FailoverRulesTest {

    private static final PartitionKey ORDERS = new PartitionKey("c", new UUID(1, 2), 0);

    /** When the watermarks of these tests are raised. A generation with a higher number voids them. */
    private static final int SECOND = 77;

    private final CatalogueStore store = new InMemoryCatalogueStore(
            new InMemoryCatalogueStore.Database(Clock.systemUTC()), Retention.NONE, StoreListener.NONE);
    private final Assignments assignments = new Assignments();
    private final RepairLocks locks = new RepairLocks();
    private final ManualThread replayThread = new ManualThread();
    private final List<PartitionKey> invalidated = new ArrayList<>();
    private final Journal journal;
    private final ReplayScheduler scheduler;
    private final WatermarkGuard guard;
    private ReplayScheduler.Permission permission = ReplayScheduler.Permission.COMMIT;
    private boolean mayCommit = true;

    FailoverRulesTest(@TempDir Path directory) throws IOException {
        PluginEnvironment environment = PluginEnvironment.SYSTEM;
        journal = new Journal(
                environment.stateDirectory(directory, directory), "c", 1, new ManualThread(), Clock.systemUTC());
        journal.open("catalogue-1");
        ReadPolicy policy = new ReadPolicy(Duration.ofSeconds(5), Duration.ZERO, true);
        BoundedReads reads = new BoundedReads(store, CheckedServer.unconditional(), Runnable::run, () -> policy);
        scheduler = new ReplayScheduler(
                "c",
                journal,
                new JournalReplay(reads, journal, assignments, 1, () -> mayCommit, environment),
                locks,
                assignments,
                (key, topic) -> false,
                invalidated::add,
                () -> permission,
                replayThread.tasks::add,
                Ticker.SYSTEM);
        JournalWriter writer = new JournalWriter(journal, reads, key -> Optional.empty(), Clock.systemUTC());
        guard = new WatermarkGuard(journal, writer, locks, scheduler);
        assignments.onLeadershipChanges(Map.of(ORDERS, "orders"), Map.of());
    }

    private static Watermark watermark(long generation, int epoch, long offset) {
        return Watermark.of(Generations.firstVersion(generation), epoch, offset, Instant.ofEpochSecond(SECOND));
    }

    private static PartitionSummary summary(long generation, int epoch, long offset) {
        return PartitionSummary.NEW.with(Generations.firstVersion(generation), new TreeMap<>(Map.of(epoch, offset)));
    }

    /** Returns a finished segment of ten offsets. */
    private static SegmentRecord segment(long start) {
        return SegmentRecord.builder(new UUID(3, start), start, start + 9, LeaderEpochs.of(4, start))
                .state(SegmentState.COPY_SEGMENT_FINISHED)
                .build();
    }

    private void journalUpload(long generation, long start) {
        Map<Integer, Long> from = start == 0 ? Map.of() : Map.of(4, start - 1);
        journal.append(
                ORDERS, new JournalEntry.Uploads(watermark(generation, 4, start + 9), from, List.of(segment(start))));
    }

    /** Journals that the tiering has ended in generation 0, when the partition had only its first segment. */
    private void journalEndOfTiering() {
        journal.append(
                ORDERS,
                new JournalEntry.Deletions(
                        Watermark.atVersion(Generations.firstVersion(SECOND + 1)),
                        0,
                        0,
                        Map.of(segment(0).segmentId(), SegmentState.DELETE_SEGMENT_FINISHED)));
    }

    private PartitionSummary stored() {
        return store.listing().summary(ORDERS);
    }

    private List<Long> storedStartOffsets() {
        List<Long> starts = new ArrayList<>();
        store.read(ORDERS, new Selection.All(), row -> starts.add(row.startOffset()));
        return starts;
    }

    private void repairTo(long version) {
        PartitionSummary repaired = stored().with(version, stored().storedOffsets());
        store.commit(ORDERS, new PartitionCommit(stored().lastCommit(), repaired, List.of(), List.of()));
    }

    private void lockUntil(long version) {
        locks.adopt(new RepairLock(
                1, List.of(new QuarantinedPartition(ORDERS, "orders", Quarantine.lostCommits(version)))));
    }

    private void examine() {
        scheduler.examineSoon(List.of(ORDERS));
        replayThread.runTasks();
    }

    private void poll() {
        scheduler.onPoll();
        replayThread.runTasks();
    }

    @ParameterizedTest(name = "generation {0}, epoch {1}, offset {2}: {3}")
    @CsvSource({
        "5, 4, 99, true",
        "5, 4, 98, false",
        "5, 5, 200, false",
        "4, 4, 200, false",
        "77, 4, 98, false",
        "78, 4, 0, true"
    })
    void aSummaryMustHaveTheOffsetInItsEpochUnlessALaterRepairHasVoidedIt(
            long generation, int epoch, long offset, boolean isReached) {
        assertThat(watermark(5, 4, 99).isReachedBy(summary(generation, epoch, offset)))
                .isEqualTo(isReached);
    }

    @Test
    void aWatermarkKeepsAnEpochThatHasComeBackUntilALaterOneBegins() {
        Watermark both = watermark(0, 4, 99).raisedTo(watermark(0, 3, 120));

        assertThat(both.offsets()).isEqualTo(Map.of(3, 120L, 4, 99L));
        assertThat(both.raisedTo(watermark(0, 4, 50)).offsets()).isEqualTo(Map.of(3, 120L, 4, 99L));
        assertThat(both.raisedTo(watermark(0, 5, 130)).offsets()).isEqualTo(Map.of(5, 130L));
    }

    @Test
    void aPartitionThatIsBehindGivesOnlyAnswersThatMissingRowsCannotChange() {
        journalUpload(0, 0);
        PartitionGuard.Check check = guard.beforeRead(ORDERS);

        check.requireUnlocked(summary(0, 4, 8));
        assertThat(journal.partitionsWithLostCommits()).containsExactly(ORDERS);
        assertThat(scheduler.isIdle()).isFalse();
        assertThatThrownBy(() -> check.requireComplete(summary(0, 4, 8)))
                .isInstanceOf(StoreException.Unavailable.class);

        check.requireComplete(summary(0, 4, 9));
        assertThat(journal.partitionsWithLostCommits()).isEmpty();
    }

    @Test
    void aCommitDuringAReadIsNotTakenForALostOne() {
        journalUpload(0, 0);
        PartitionGuard.Check check = guard.beforeRead(ORDERS);
        PartitionSummary read = summary(0, 4, 9);
        journalUpload(0, 10);

        check.requireUnlocked(read);
        assertThat(journal.partitionsWithLostCommits()).isEmpty();
        check.requireComplete(read);

        assertThatThrownBy(() -> guard.beforeRead(ORDERS).requireComplete(read))
                .isInstanceOf(StoreException.Unavailable.class);
    }

    @Test
    void aGenerationThatWasSeenOnceMustNotBeLost() {
        guard.beforeRead(ORDERS).requireUnlocked(summary(5, 4, 9));

        assertThatThrownBy(() -> guard.beforeRead(ORDERS).requireComplete(summary(4, 4, 9)))
                .hasMessageContaining("has lost commits");
    }

    @Test
    void aPartitionThatARepairHasLockedIsNeitherReadNorReplayedUntilTheRepairEnds() {
        journalUpload(0, 0);
        lockUntil(Generations.firstVersion(80));

        examine();
        assertThat(stored()).isEqualTo(PartitionSummary.NEW);
        assertThatThrownBy(() -> guard.beforeRead(ORDERS).requireUnlocked(summary(0, 4, 9)))
                .hasMessageContaining("its repair has not finished");
        assertThat(locks.isLocked(ORDERS)).isTrue();
        assertThat(locks.all()).containsOnlyKeys(ORDERS);

        guard.beforeRead(ORDERS).requireComplete(summary(80, 4, 9));
        assertThat(locks.isLocked(ORDERS)).isFalse();
        assertThat(locks.all()).isEmpty();
    }

    @Test
    void aLeaderReplaysEveryLostUploadAndDropsWhatItHadCached() {
        journalUpload(0, 0);
        journalUpload(0, 10);

        examine();

        assertThat(storedStartOffsets()).containsExactlyInAnyOrder(0L, 10L);
        assertThat(invalidated).containsExactly(ORDERS);
        assertThat(scheduler.quarantines()).isEmpty();
        assertThat(scheduler.isIdle()).isTrue();
    }

    @Test
    void aReplayStopsAtAHoleAndTheQuarantineLastsUntilARepair() {
        journalUpload(0, 0);
        journalUpload(0, 20);

        examine();
        poll();

        assertThat(storedStartOffsets()).containsExactly(0L);
        assertThat(stored().highestOffsets()).isEqualTo(Map.of(4, 9L));
        assertThat(journal.partitionsWithLostCommits()).containsExactly(ORDERS);
        assertThat(scheduler.quarantines())
                .isEqualTo(Map.of(ORDERS, Quarantine.lostCommits(Generations.firstVersion(SECOND + 1))));

        repairTo(Generations.firstVersion(SECOND + 1));
        poll();
        assertThat(scheduler.quarantines()).isEmpty();
        assertThat(journal.partitionsWithLostCommits()).isEmpty();
    }

    @Test
    void aReplayBringsBackNoRowThatTheCatalogueHasPassed() {
        store.commit(
                ORDERS,
                new PartitionCommit(
                        0, summary(0, 4, 9).with(1, summary(0, 4, 9).storedOffsets()), List.of(), List.of()));
        journal.append(
                ORDERS, new JournalEntry.Uploads(watermark(0, 4, 19), Map.of(), List.of(segment(0), segment(10))));

        examine();

        assertThat(storedStartOffsets()).containsExactly(10L);
    }

    @Test
    void offsetsWhoseRowsHadExpiredAreReplayedToo() {
        journal.append(ORDERS, new JournalEntry.Uploads(watermark(0, 4, 19), Map.of(), List.of()));

        examine();

        assertThat(stored().highestOffsets()).isEqualTo(Map.of(4, 19L));
    }

    @Test
    void anEntryThatIsLargerThanACommitIsReplayedCompletely() {
        List<SegmentRecord> segments = new ArrayList<>();
        for (long i = 0; i <= store.maxSegmentsPerCommit(); i++) {
            segments.add(segment(10 * i));
        }
        journal.append(
                ORDERS, new JournalEntry.Uploads(watermark(0, 4, 10L * segments.size() - 1), Map.of(), segments));

        examine();

        assertThat(storedStartOffsets()).hasSameSizeAs(segments);
    }

    @Test
    void aReplayedDeletionSparesLaterUploadsAndTheirOffsets() {
        journalUpload(0, 0);
        journalUpload(0, 10);
        examine();
        journalEndOfTiering();

        examine();

        assertThat(storedStartOffsets()).containsExactly(10L);
        assertThat(stored().highestOffsets()).isEqualTo(Map.of(4, 19L));
        assertThat(scheduler.quarantines()).containsOnlyKeys(ORDERS);
    }

    @Test
    void aDeletionFromBeforeARepairIsNotReplayedAfterIt() {
        journalUpload(0, 0);
        examine();
        journalEndOfTiering();
        repairTo(Generations.firstVersion(SECOND + 2));

        examine();

        assertThat(storedStartOffsets()).containsExactly(0L);
    }

    @Test
    void uploadsFromBeforeARepairAreNotReplayedAfterIt() {
        journalUpload(0, 0);
        repairTo(Generations.firstVersion(SECOND + 1));
        journal.append(ORDERS, new JournalEntry.WatermarkOnly(watermark(SECOND + 1, 4, 9)));

        examine();

        assertThat(storedStartOffsets()).isEmpty();
        assertThat(scheduler.quarantines()).containsOnlyKeys(ORDERS);
    }

    @Test
    void uploadsOfALostGenerationAreNotReplayedIntoAnEarlierOne() {
        journalUpload(5, 0);

        examine();

        assertThat(stored()).isEqualTo(PartitionSummary.NEW);
        assertThat(scheduler.quarantines()).containsOnlyKeys(ORDERS);
    }

    @Test
    void aFollowerReplaysNothingAndQuarantinesOnlyALostGeneration() {
        assignments.onLeadershipChanges(Map.of(), Map.of(ORDERS, "orders"));
        journalUpload(0, 0);

        examine();
        assertThat(stored()).isEqualTo(PartitionSummary.NEW);
        assertThat(scheduler.quarantines()).isEmpty();

        journalUpload(5, 10);
        examine();
        assertThat(scheduler.quarantines()).containsOnlyKeys(ORDERS);
    }

    @Test
    void nothingIsReplayedWithoutPermissionAndTheReplayStaysDue() {
        journalUpload(0, 0);

        permission = ReplayScheduler.Permission.NONE;
        examine();
        permission = ReplayScheduler.Permission.COMMIT;
        mayCommit = false;
        poll();
        assertThat(stored()).isEqualTo(PartitionSummary.NEW);
        assertThat(scheduler.isIdle()).isFalse();

        mayCommit = true;
        poll();
        assertThat(storedStartOffsets()).containsExactly(0L);
    }

    @Test
    void duringARollbackALossIsNoticedButNotReplayed() {
        journalUpload(0, 0);
        permission = ReplayScheduler.Permission.READ;

        examine();

        assertThat(stored()).isEqualTo(PartitionSummary.NEW);
        assertThat(journal.partitionsWithLostCommits()).containsExactly(ORDERS);
    }
}
