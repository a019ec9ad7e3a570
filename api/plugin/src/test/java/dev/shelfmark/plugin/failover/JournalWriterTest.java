package dev.shelfmark.plugin.failover;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_STARTED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_STARTED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.catalogue.BoundedReads;
import dev.shelfmark.catalogue.CheckedServer;
import dev.shelfmark.catalogue.KnownSegments;
import dev.shelfmark.catalogue.ReadCircuitBreaker.ReadPolicy;
import dev.shelfmark.catalogue.index.IndexEditor;
import dev.shelfmark.catalogue.rules.MetadataEvent;
import dev.shelfmark.catalogue.rules.PartitionUpdate;
import dev.shelfmark.plugin.config.PluginEnvironment;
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
import dev.shelfmark.store.StateChangeReason;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.memory.InMemoryCatalogueStore;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which rows the journal takes before an answer, and that they are on disk by then. */
class JournalWriterTest {

    private static final PartitionKey ORDERS = new PartitionKey("c", new UUID(1, 2), 0);

    private final CatalogueStore store = new InMemoryCatalogueStore(
            new InMemoryCatalogueStore.Database(Clock.systemUTC()), Retention.NONE, StoreListener.NONE);
    private final ManualThread thread = new ManualThread();
    private final Path directory;
    private final Journal journal;
    private final JournalWriter writer;
    private Optional<KnownSegments> cached = Optional.empty();

    JournalWriterTest(@TempDir Path directory) throws IOException {
        this.directory = directory;
        journal = open(thread);
        thread.pace = ManualThread.Pace.WHEN_AWAITED;
        ReadPolicy policy = new ReadPolicy(Duration.ofSeconds(5), Duration.ZERO, true);
        BoundedReads reads = new BoundedReads(store, CheckedServer.unconditional(), Runnable::run, () -> policy);
        writer = new JournalWriter(journal, reads, key -> cached, Clock.systemUTC());
    }

    private Journal open(ManualThread on) throws IOException {
        Journal opened = new Journal(
                PluginEnvironment.SYSTEM.stateDirectory(directory, directory), "c", 1, on, Clock.systemUTC());
        opened.open("catalogue-1");
        return opened;
    }

    /** Returns what a broker would find that is killed now. */
    private Journal afterAKill() throws IOException {
        return open(new ManualThread());
    }

    private PartitionUpdate commit(MetadataEvent... events) {
        Map<UUID, SegmentRecord> rows = new HashMap<>();
        PartitionSummary summary = store.read(ORDERS, new Selection.All(), row -> rows.put(row.segmentId(), row));
        PartitionUpdate update = new PartitionUpdate(summary, rows::get);
        List.of(events).forEach(event -> update.apply("orders", event));
        store.commit(ORDERS, update.commit().orElseThrow());
        return update;
    }

    private PartitionUpdate upload(int epoch, long start, long end) {
        SegmentRecord segment = SegmentRecord.builder(new UUID(epoch, start), start, end, LeaderEpochs.of(epoch, start))
                .state(COPY_SEGMENT_STARTED)
                .build();
        return commit(
                new MetadataEvent.AddSegment(segment),
                report(segment.segmentId(), COPY_SEGMENT_FINISHED, StateChangeReason.WRITTEN_AGAIN));
    }

    private static MetadataEvent report(UUID id, SegmentState state, StateChangeReason reason) {
        return new MetadataEvent.UpdateSegment(id, state, null, 1, 1, reason);
    }

    private void tell(int epoch, long offset) {
        journal.append(ORDERS, new JournalEntry.WatermarkOnly(Watermark.of(0, epoch, offset, Instant.now())));
    }

    private JournalEntry.Uploads lastEntry() {
        List<JournalEntry.Uploads> entries = journal.uploads(ORDERS);
        return entries.get(entries.size() - 1);
    }

    @Test
    void anUploadIsOnDiskBeforeItIsAcknowledged() throws IOException {
        writer.beforeAcknowledging(ORDERS, upload(1, 0, 9));

        assertThat(afterAKill().uploads(ORDERS)).hasSize(1);
    }

    @Test
    void aPartitionsDeletionIsOnDiskBeforeItIsAcknowledged() throws IOException {
        upload(1, 0, 9);

        writer.beforeAcknowledging(
                ORDERS, commit(report(new UUID(1, 0), DELETE_SEGMENT_STARTED, StateChangeReason.TOPIC_DELETION)));

        assertThat(afterAKill().deletions(ORDERS)).hasSize(1);
    }

    /** A replay finishes the deletion of all rows below this offset, so it must not be too high. */
    @Test
    void aDeletionRecordsTheLowestStartOffsetOfItsSegments() throws IOException {
        upload(1, 10, 19);
        upload(1, 20, 29);

        writer.beforeAcknowledging(
                ORDERS,
                commit(
                        report(new UUID(1, 20), DELETE_SEGMENT_STARTED, StateChangeReason.TOPIC_DELETION),
                        report(new UUID(1, 10), DELETE_SEGMENT_STARTED, StateChangeReason.TOPIC_DELETION)));

        assertThat(afterAKill().deletions(ORDERS))
                .extracting(JournalEntry.Deletions::firstOffset)
                .containsExactly(10L);
    }

    @Test
    void aHighestOffsetIsOnDiskBeforeItIsAnswered() throws IOException {
        upload(1, 0, 9);

        writer.beforeAnswering(ORDERS, 1, 9);

        assertThat(afterAKill().uploads(ORDERS)).hasSize(1);
    }

    @Test
    void anAnswerWaitsForTheEntryThatAnotherThreadHasJustAdded() throws IOException {
        tell(1, 9);

        writer.beforeAnswering(ORDERS, 1, 9);

        assertThat(afterAKill().watermark(ORDERS).offsets()).containsEntry(1, 9L);
    }

    @Test
    void anEntryDoesNotStartFromAnEpochThatAnUncleanElectionHasCutOff() {
        tell(2, 200);
        tell(1, 150);
        upload(1, 0, 150);

        writer.beforeAcknowledging(ORDERS, upload(3, 151, 260));

        assertThat(lastEntry().from()).isEmpty();
        assertThat(lastEntry().segments())
                .extracting(SegmentRecord::startOffset)
                .containsExactly(0L, 151L);
    }

    private void uploadSegmentsOfTenOffsets(int count) {
        for (long i = 0; i < count; i++) {
            upload(1, 10 * i, 10 * i + 9);
        }
    }

    @Test
    void theFirstEntryHasFiftyRowsAndSaysWhereTheyBegin() {
        uploadSegmentsOfTenOffsets(60);

        writer.beforeAnswering(ORDERS, 1, 599);

        assertThat(lastEntry().from()).isEqualTo(Map.of(1, 99L));
        assertThat(lastEntry().segments()).hasSize(50);
        assertThat(lastEntry().segments().get(0).startOffset()).isEqualTo(100);
    }

    @Test
    void anUploadThatDoesNotContinueTheWatermarkBringsAllRowsInBetween() {
        uploadSegmentsOfTenOffsets(60);
        tell(1, 9);

        writer.beforeAcknowledging(ORDERS, upload(1, 600, 609));

        assertThat(lastEntry().from()).isEqualTo(Map.of(1, 9L));
        assertThat(lastEntry().segments()).hasSize(60);
    }

    /** A replay would otherwise put these rows into a catalogue that has lost the expired ones too. */
    @Test
    void anEntryStartsAtTheWatermarkEvenIfRetentionHasDeletedTheRowThere() {
        tell(1, 9);
        upload(1, 20, 29);

        writer.beforeAnswering(ORDERS, 1, 29);

        assertThat(lastEntry().from()).isEqualTo(Map.of(1, 9L));
    }

    @Test
    void anOffsetThatTheDatabaseHasJustLostIsNotAnswered() {
        upload(1, 0, 9);

        assertThatThrownBy(() -> writer.beforeAnswering(ORDERS, 1, 19)).hasMessageContaining("has just lost commits");

        assertThat(journal.watermark(ORDERS)).isEqualTo(Watermark.NONE);
    }

    @Test
    void anOffsetIsNotAnsweredIfItsPartitionsDeletionHasJustBegun() {
        upload(1, 0, 9);
        commit(new MetadataEvent.MarkSegments(List.of(new UUID(1, 0)), 1));

        assertThatThrownBy(() -> writer.beforeAnswering(ORDERS, 1, 9)).hasMessageContaining("has just begun");
    }

    @Test
    void aDeletionThatLeavesOtherSegmentsLeavesTheWatermark() {
        uploadSegmentsOfTenOffsets(2);
        store.commit(ORDERS, newGeneration());
        writer.beforeAnswering(ORDERS, 1, 19);

        writer.beforeAcknowledging(
                ORDERS, commit(report(new UUID(1, 0), DELETE_SEGMENT_STARTED, StateChangeReason.TOPIC_DELETION)));

        assertThat(journal.watermark(ORDERS).offsets()).isEqualTo(Map.of(1, 19L));
    }

    /** A repair has begun a generation, and has replaced the cached row with another one for the same offsets. */
    @Test
    void cachedRowsOfAnEarlierGenerationAreNotJournalled() {
        upload(1, 0, 9);
        cacheAnotherRow();
        beginGeneration();

        writer.beforeAnswering(ORDERS, 1, 9);

        assertThat(lastEntry().segments()).extracting(SegmentRecord::segmentId).containsExactly(new UUID(1, 0));
    }

    @Test
    void cachedRowsOfTheWatermarksGenerationAreJournalledWithoutARead() {
        upload(1, 0, 9);
        beginGeneration();
        SegmentRecord onlyInCache = cacheAnotherRow();

        writer.beforeAnswering(ORDERS, 1, 9);

        assertThat(lastEntry().segments()).containsExactly(onlyInCache);
    }

    /** Caches the store's summary with a row that the store lacks, so that an entry shows where its rows came from. */
    private SegmentRecord cacheAnotherRow() {
        SegmentRecord other = SegmentRecord.builder(new UUID(7, 7), 0, 9, LeaderEpochs.of(1, 0))
                .state(COPY_SEGMENT_FINISHED)
                .build();
        IndexEditor rows = new IndexEditor();
        rows.put(other);
        cached = Optional.of(new KnownSegments(rows.index(store.listing().summary(ORDERS)), Long.MIN_VALUE));
        return other;
    }

    /** Begins a generation that this broker knows of. */
    private void beginGeneration() {
        PartitionCommit commit = newGeneration();
        store.commit(ORDERS, commit);
        journal.append(
                ORDERS,
                new JournalEntry.WatermarkOnly(
                        Watermark.atVersion(commit.summary().version())));
    }

    private PartitionCommit newGeneration() {
        PartitionSummary summary = store.listing().summary(ORDERS);
        return new PartitionCommit(
                summary.lastCommit(),
                summary.with(Generations.firstVersionAfter(summary.version()), summary.storedOffsets()),
                List.of(),
                List.of());
    }

    @Test
    void aSegmentCountsInTheLastEpochThatHasRecordsInIt() {
        SegmentRecord segment = SegmentRecord.builder(
                        new UUID(3, 3), 0, 9, LeaderEpochs.of(new int[] {1, 2}, new long[] {0, 10}))
                .state(COPY_SEGMENT_STARTED)
                .build();

        writer.beforeAcknowledging(
                ORDERS,
                commit(
                        new MetadataEvent.AddSegment(segment),
                        report(segment.segmentId(), COPY_SEGMENT_FINISHED, StateChangeReason.WRITTEN_AGAIN)));

        assertThat(journal.watermark(ORDERS).offsets()).isEqualTo(Map.of(1, 9L));
    }

    /** A follower is told the earlier epoch again while the catalogue lacks the first upload of the later one. */
    @Test
    void anEntryContinuesItsOwnEpochAlthoughTheWatermarkAlsoHasAnEarlierOne() {
        upload(1, 0, 9);
        upload(2, 10, 19);
        tell(2, 19);
        tell(1, 9);
        upload(2, 20, 29);

        writer.beforeAnswering(ORDERS, 2, 29);

        assertThat(lastEntry().from()).isEqualTo(Map.of(2, 19L));
        assertThat(lastEntry().segments())
                .extracting(SegmentRecord::startOffset)
                .containsExactly(20L);
    }
}
