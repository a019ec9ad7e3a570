package dev.shelfmark.plugin.failover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.InstanceOfAssertFactories.STRING;

import dev.shelfmark.plugin.broker.EpochOffset;
import dev.shelfmark.plugin.config.PluginEnvironment;
import dev.shelfmark.plugin.failover.ManualThread.Pace;
import dev.shelfmark.store.CustomMetadata;
import dev.shelfmark.store.Generations;
import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The journal on a real disk: what survives a restart, and what bounds it. */
class JournalTest {

    private static final PartitionKey ORDERS = new PartitionKey("c", new UUID(1, 2), 0);

    @TempDir
    Path directory;

    private Instant now = Instant.parse("2026-12-01T00:00:00Z");

    /** The thread of the journal that was started last. */
    private ManualThread thread = new ManualThread();

    private Journal start() throws IOException {
        return start("catalogue-1");
    }

    private Journal start(String catalogueId) throws IOException {
        InstantSource clock = () -> now;
        thread = new ManualThread();
        Journal journal = new Journal(
                PluginEnvironment.SYSTEM.stateDirectory(directory, directory),
                "c",
                1,
                thread,
                clock.withZone(ZoneOffset.UTC));
        journal.open(catalogueId);
        return journal;
    }

    private Path file() {
        return directory.resolve(JournalFile.NAME);
    }

    private static Watermark at(long offset) {
        return Watermark.of(0, 4, offset, Instant.ofEpochSecond(77));
    }

    /** Returns the entry for the offsets from {@code start} to {@code start + 9}. */
    private static JournalEntry.Uploads upload(long start) {
        return upload(start, null);
    }

    private static JournalEntry.Uploads upload(long start, @Nullable CustomMetadata customMetadata) {
        SegmentRecord segment = SegmentRecord.builder(new UUID(3, start), start, start + 9, LeaderEpochs.of(4, start))
                .state(SegmentState.COPY_SEGMENT_FINISHED)
                .customMetadata(customMetadata)
                .build();
        return new JournalEntry.Uploads(at(start + 9), Map.of(4, start - 1), List.of(segment));
    }

    @Test
    void entriesAndWatermarksSurviveRestarts() throws IOException {
        Journal journal = start();
        journal.append(ORDERS, upload(10));
        journal.append(ORDERS, upload(20, CustomMetadata.of(new byte[0])));
        start();

        Journal restarted = start();

        assertThat(restarted.uploads(ORDERS)).containsExactly(upload(10), upload(20, CustomMetadata.of(new byte[0])));
        assertThat(restarted.watermark(ORDERS)).isEqualTo(at(29));
    }

    @Test
    void numbersBeyond32BitsSurviveARestart() throws IOException {
        long start = (1L << 53) + 1;
        SegmentRecord segment = upload(start).segments().get(0).toBuilder()
                .maxTimestampMs(now.toEpochMilli())
                .eventTimestampMs(now.toEpochMilli() + 1)
                .sizeInBytes(Integer.MAX_VALUE)
                .build();
        JournalEntry.Uploads large = new JournalEntry.Uploads(at(start + 9), Map.of(4, start - 1), List.of(segment));
        start().append(ORDERS, large);

        Journal restarted = start();

        assertThat(restarted.uploads(ORDERS)).containsExactly(large);
        assertThat(restarted.watermark(ORDERS)).isEqualTo(at(start + 9));
    }

    @Test
    void aJournalOfAnotherCatalogueIsDropped() throws IOException {
        start().append(ORDERS, upload(10));

        Journal journal = start("catalogue-2");

        assertThat(journal.watermark(ORDERS)).isEqualTo(Watermark.NONE);
        assertThat(journal.uploads(ORDERS)).isEmpty();
    }

    /** Returns the deletion that ends a partition's tiering in the same second as its last upload. */
    private static JournalEntry.Deletions endOfTiering() {
        return new JournalEntry.Deletions(Watermark.atVersion(Generations.firstVersion(77)), 0, 0, Map.of());
    }

    @Test
    void theBrokerThatEndsAPartitionsTieringWithdrawsItsOffsetsWhateverTheClockSays() throws IOException {
        Journal journal = start();
        journal.append(ORDERS, upload(10));

        journal.append(ORDERS, new JournalEntry.Deletions(Watermark.NONE, 0, 0, Map.of()));
        assertThat(journal.watermark(ORDERS)).isEqualTo(at(19));

        journal.append(ORDERS, endOfTiering());
        assertThat(journal.watermark(ORDERS)).isEqualTo(endOfTiering().watermark());
    }

    @Test
    void aStoppedPartitionLosesItsUploadsAndKeepsItsDeletions() throws IOException {
        Journal journal = start();
        journal.append(ORDERS, upload(10));
        journal.append(ORDERS, endOfTiering());

        journal.onStopped(ORDERS);

        Journal restarted = start();
        assertThat(restarted.partitionsWith(JournalLine.Kind.UPLOADS)).isEmpty();
        assertThat(restarted.partitionsWith(JournalLine.Kind.DELETIONS)).containsExactly(ORDERS);
        assertThat(restarted.watermark(ORDERS)).isEqualTo(endOfTiering().watermark());
    }

    @Test
    void aTornLastLineIsIgnoredAndDamagesNoLaterLine() throws IOException {
        start().append(ORDERS, upload(10));
        Files.write(file(), new byte[] {'0', 'a', ' ', 'U', 0, -1, -2}, StandardOpenOption.APPEND);

        start().append(ORDERS, upload(20));

        assertThat(start().uploads(ORDERS)).containsExactly(upload(10), upload(20));
    }

    @Test
    void aDamagedLineDoesNotAffectOtherLines() throws IOException {
        Journal journal = start();
        journal.append(ORDERS, upload(10));
        journal.append(ORDERS, upload(20));
        Files.writeString(file(), Files.readString(file()).replace(",10,19,", ",10,18,"));

        assertThat(start().uploads(ORDERS)).containsExactly(upload(20));
    }

    @Test
    void anInterruptedWaitForASyncGivesNoAnswer() throws IOException {
        Journal journal = start();
        thread.pace = Pace.HANGING;
        journal.append(ORDERS, upload(10));

        Thread.currentThread().interrupt();
        try {
            assertThatThrownBy(() -> journal.awaitSync(ORDERS)).hasMessageContaining("waiting for the sync");
        } finally {
            assertThat(Thread.interrupted()).isTrue();
        }
    }

    @Test
    void linesAppendedDuringASyncShareTheNextSync() throws IOException {
        Journal journal = start();
        thread.pace = Pace.WHEN_AWAITED;

        LongStream.of(10, 20, 30).forEach(start -> journal.append(ORDERS, upload(start)));

        assertThat(thread.tasks).hasSize(1);
        journal.awaitSync(ORDERS);
        assertThat(start().uploads(ORDERS)).hasSize(3);
    }

    @Test
    void aSlowSyncStopsTheWaitingButNotTheAppends() throws IOException {
        Journal journal = start();
        thread.pace = Pace.HANGING;

        for (long start : List.of(10, 20, 30)) {
            journal.append(ORDERS, upload(start));
            journal.awaitSync(ORDERS);
        }
        assertThat(thread.waits).isOne();
        assertThat(journal.file().failure()).get(STRING).contains("a sync has taken more than 5 s");

        thread.pace = Pace.WHEN_AWAITED;
        thread.runTasks();
        assertThat(journal.file().failure()).isEmpty();
        journal.append(ORDERS, upload(40));
        journal.awaitSync(ORDERS);
        assertThat(start().uploads(ORDERS)).hasSize(4);
    }

    /** Nobody can append to a directory, not even root, but a rewrite replaces the link. */
    private void letAppendsFail() throws IOException {
        Files.delete(file());
        Files.createSymbolicLink(file(), directory);
    }

    @Test
    void aFailedWriteKeepsEntriesInMemoryUntilARetrySucceeds() throws IOException {
        Journal journal = start();
        letAppendsFail();
        Path obstacle = Files.createDirectories(directory.resolve(JournalFile.NAME + ".tmp/in the way"));

        journal.append(ORDERS, upload(10));
        thread.runTimers();
        journal.append(ORDERS, upload(20));
        journal.awaitSync(ORDERS);

        assertThat(journal.file().failure()).get(STRING).contains(file() + " cannot be written");
        assertThat(thread.timers).hasSize(1);
        Files.delete(obstacle);
        Files.delete(obstacle.getParent());
        thread.runTimers();
        assertThat(journal.file().failure()).isEmpty();
        assertThat(start().uploads(ORDERS)).hasSize(2);
    }

    @Test
    void aJournalThatHasFailedIsWrittenAtShutdownAndTakesNothingAfterwards() throws IOException {
        Journal journal = start();
        letAppendsFail();
        journal.append(ORDERS, upload(10));
        thread.pace = Pace.WHEN_AWAITED;

        journal.file().close();

        assertThat(file()).isRegularFile();
        journal.append(ORDERS, upload(20));
        assertThatThrownBy(() -> journal.awaitSync(ORDERS)).hasMessageContaining("closed");
        assertThat(start().uploads(ORDERS)).containsExactly(upload(10));
    }

    @Test
    void anEntryExpiresOnlyAfterTheCatalogueConfirmsItPastTheHorizon() throws IOException {
        Journal journal = start();
        journal.append(ORDERS, upload(10));
        journal.onReached(ORDERS);
        now = now.plus(Journal.HORIZON).plusSeconds(1);

        journal.expire(key -> false);
        assertThat(journal.uploads(ORDERS)).hasSize(1);

        journal.onReached(ORDERS);
        journal.expire(key -> false);
        assertThat(journal.uploads(ORDERS)).isEmpty();

        now = now.plus(Duration.ofHours(1));
        journal.expire(key -> false);
        assertThat(start().uploads(ORDERS)).isEmpty();
        assertThat(start().watermark(ORDERS)).isEqualTo(at(19));
    }

    /** A follower's files show the deleted offsets until it has fetched the leader's new log start offset. */
    @Test
    void offsetsThatWereDeletedWithTheTieringAreNotTakenForMissed() throws IOException {
        Journal journal = start();
        journal.append(ORDERS, upload(10));
        EpochOffset dropped = Watermark.latestOf(journal.watermark(ORDERS).offsets());

        journal.onStopped(ORDERS);
        journal.expire(key -> true);
        journal.awaitSync(ORDERS);

        for (Journal turnedOnAgain : List.of(journal, start(), start())) {
            turnedOnAgain.raiseToLocalLog(ORDERS, dropped);
            assertThat(turnedOnAgain.watermark(ORDERS)).isEqualTo(Watermark.NONE);
        }
    }

    @Test
    void aPartitionIsForgottenWhenItIsStoppedOrLongUnassigned() throws IOException {
        PartitionKey gone = new PartitionKey("c", new UUID(1, 2), 1);
        Journal journal = start();
        journal.append(ORDERS, upload(10));
        journal.append(gone, upload(10));

        journal.onStopped(ORDERS);
        journal.expire(key -> true);
        assertThat(journal.uploads(gone)).hasSize(1);

        Journal restarted = start();
        assertThat(restarted.watermark(ORDERS)).isEqualTo(Watermark.NONE);
        assertThat(restarted.watermark(gone)).isNotEqualTo(Watermark.NONE);
        now = now.plus(Duration.ofDays(31));
        restarted.expire(key -> true);
        assertThat(restarted.watermark(gone)).isEqualTo(Watermark.NONE);
    }

    @Test
    void memoryAndFileStayWithinTheirBounds() throws IOException {
        Journal journal = start();
        CustomMetadata large = CustomMetadata.of(new byte[300_000]);
        long largestFile = 0;
        for (int i = 1; i <= 150; i++) {
            now = now.plusSeconds(1);
            journal.append(ORDERS, upload(10L * i, large));
            largestFile = Math.max(largestFile, Files.size(file()));
        }

        assertThat(largestFile).isLessThanOrEqualTo(2 * Journal.MAX_BYTES);
        assertThat(journal.size()).isBetween(35, 42);
        assertThat(start().uploads(ORDERS)).hasSize(journal.size()).endsWith(upload(1_500, large));
    }

    /** Returns the watermark's offsets after a start at which Kafka's files show this offset as remote. */
    private Map<Integer, Long> offsetsAfterStart(String catalogueId, int epoch, long lastRemote) throws IOException {
        Journal journal = start(catalogueId);
        journal.raiseToLocalLog(ORDERS, new EpochOffset(epoch, lastRemote));
        return journal.watermark(ORDERS).offsets();
    }

    private Map<Integer, Long> offsetsAfterStart(int epoch, long lastRemote) throws IOException {
        return offsetsAfterStart("catalogue-1", epoch, lastRemote);
    }

    /** Returns the entry with which a broker notes a repair that begins in a moment. */
    private JournalEntry repair() {
        return new JournalEntry.WatermarkOnly(Watermark.atVersion(Generations.begin(0, now.plusSeconds(1))));
    }

    @Test
    void aPartitionThatWasForgottenStaysForgottenAfterARestart() throws IOException {
        Journal journal = start();
        journal.append(ORDERS, upload(90));
        journal.onStopped(ORDERS);
        now = now.plus(Duration.ofDays(31));
        journal.expire(key -> true);

        assertThat(offsetsAfterStart(4, 49)).isEqualTo(Map.of(4, 49L));
    }

    @Test
    void kafkasFilesRaiseTheWatermarkOfAMissingOrOutdatedJournal() throws IOException {
        assertThat(offsetsAfterStart(-1, -1)).isEmpty();
        assertThat(offsetsAfterStart(4, 9)).isEqualTo(Map.of(4, 9L));

        start().append(ORDERS, upload(10));

        assertThat(offsetsAfterStart(4, 15)).isEqualTo(Map.of(4, 19L));
        assertThat(offsetsAfterStart(3, 99)).isEqualTo(Map.of(4, 19L));
        assertThat(offsetsAfterStart(4, 20)).isEqualTo(Map.of(4, 20L));
        assertThat(offsetsAfterStart(5, 18)).isEqualTo(Map.of(5, 18L));
    }

    @Test
    void aLossThatARepairHasAcceptedIsNotRaisedAgain() throws IOException {
        Journal journal = start();
        journal.raiseToLocalLog(ORDERS, new EpochOffset(4, 99));
        journal.append(ORDERS, repair());

        assertThat(offsetsAfterStart(4, 99)).isEmpty();
        assertThat(offsetsAfterStart(4, 99)).as("after the file was rewritten").isEmpty();
        assertThat(offsetsAfterStart("catalogue-2", 4, 99)).isEmpty();
        assertThat(offsetsAfterStart("catalogue-2", 4, 100)).isEqualTo(Map.of(4, 100L));
    }

    @Test
    void kafkasFilesCountInAGenerationThatIsAheadOfTheBrokersClock() throws IOException {
        start().append(ORDERS, repair());

        assertThat(offsetsAfterStart(4, 9)).isEqualTo(Map.of(4, 9L));
    }

    @Test
    void theDatabaseIsBlamedOnlyForCommitsThatTheBrokerHasSeen() throws IOException {
        Journal journal = start();
        journal.raiseToLocalLog(ORDERS, new EpochOffset(4, 9));
        assertThat(journal.causeOfShortfall(ORDERS, PartitionSummary.NEW)).startsWith("the catalogue lacks");

        journal.append(ORDERS, upload(10));
        assertThat(journal.causeOfShortfall(ORDERS, PartitionSummary.NEW)).startsWith("the database has lost");
    }

    @Test
    void aNewReplicaDoesNotInheritTheHighestOffsetOfARemovedOne() throws IOException {
        Journal journal = start();
        journal.append(ORDERS, upload(90));
        journal.append(ORDERS, new JournalEntry.Deletions(Watermark.NONE, 0, 0, Map.of()));
        journal.onStopped(ORDERS);

        // The new replica's first poll finds an empty log.
        journal.raiseToLocalLog(ORDERS, EpochOffset.NONE);
        journal.awaitSync(ORDERS);

        assertThat(offsetsAfterStart(4, 49)).isEqualTo(Map.of(4, 49L));
    }
}
