package dev.shelfmark.plugin.failover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.catalogue.BoundedReads;
import dev.shelfmark.catalogue.StoreHealth.ReadPolicy;
import dev.shelfmark.catalogue.StoreTrust;
import dev.shelfmark.catalogue.rules.MetadataEvent;
import dev.shelfmark.catalogue.rules.PartitionUpdate;
import dev.shelfmark.plugin.config.PluginEnvironment;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.CustomMetadata;
import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.PartitionHead;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.Retention;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.StateChangeReason;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.memory.InMemoryCatalogueStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.stream.IntStream;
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

    private Journal start() throws IOException {
        return start("catalogue-1", Runnable::run);
    }

    private Journal start(String catalogueId, Executor thread) throws IOException {
        InstantSource clock = () -> now;
        Journal journal = new Journal(
                PluginEnvironment.SYSTEM.stateDirectory(directory), "c", 1, thread, clock.withZone(ZoneOffset.UTC));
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
    void anEntryDoesNotStartFromAnEpochThatAnUncleanElectionHasCutOff() throws IOException {
        Journal journal = start();
        journal.append(ORDERS, new JournalEntry.Position(Watermark.of(0, 2, 200, now)));
        journal.append(ORDERS, new JournalEntry.Position(Watermark.of(0, 1, 150, now)));
        PartitionUpdate update = new PartitionUpdate(PartitionHead.NEW, id -> null);
        finishUpload(update, SegmentRecord.builder(new UUID(3, 1), 0, 150, LeaderEpochs.of(1, 0)));
        CatalogueStore store = new InMemoryCatalogueStore(
                new InMemoryCatalogueStore.Database(Clock.systemUTC()), Retention.NONE, StoreListener.NONE);
        store.commit(ORDERS, update.commit().orElseThrow());
        PartitionUpdate next = new PartitionUpdate(update.head(), id -> null);
        finishUpload(next, SegmentRecord.builder(new UUID(3, 2), 151, 260, LeaderEpochs.of(3, 151)));
        store.commit(ORDERS, next.commit().orElseThrow());
        ReadPolicy policy = new ReadPolicy(Duration.ofSeconds(5), Duration.ZERO, true);
        BoundedReads reads = new BoundedReads(store, StoreTrust.unconditional(), Runnable::run, () -> policy);

        new JournalWriter(journal, reads, key -> Optional.empty(), Clock.systemUTC()).beforeAcknowledging(ORDERS, next);

        JournalEntry.Uploads entry = journal.uploads(ORDERS).get(0);
        assertThat(entry.from()).isEmpty();
        assertThat(entry.segments()).extracting(SegmentRecord::startOffset).containsExactly(0L, 151L);
    }

    private static void finishUpload(PartitionUpdate update, SegmentRecord.Builder builder) {
        SegmentRecord segment = builder.state(SegmentState.COPY_SEGMENT_STARTED).build();
        update.apply("orders", new MetadataEvent.AddSegment(segment));
        update.apply(
                "orders",
                new MetadataEvent.UpdateSegment(
                        segment.segmentId(),
                        SegmentState.COPY_SEGMENT_FINISHED,
                        null,
                        1,
                        1,
                        StateChangeReason.WRITTEN_AGAIN));
    }

    @Test
    void aJournalOfAnotherCatalogueIsDropped() throws IOException {
        start().append(ORDERS, upload(10));

        assertThat(start("catalogue-2", Runnable::run).watermark(ORDERS)).isEqualTo(Watermark.NONE);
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
    void awaitSyncBlocksUntilTheEntryIsOnDisk() throws IOException {
        Deque<Runnable> writes = new ArrayDeque<>();
        Journal journal = start("catalogue-1", writes::add);
        journal.append(ORDERS, upload(10));

        // Only a thread that waits notices an interrupt.
        Thread.currentThread().interrupt();
        try {
            assertThatThrownBy(() -> journal.awaitSync(ORDERS)).hasMessageContaining("waiting for the sync");
        } finally {
            Thread.interrupted();
        }

        writes.remove().run();
        journal.awaitSync(ORDERS);
    }

    @Test
    void linesAppendedDuringASyncShareTheNextSync() throws IOException {
        Deque<Runnable> writes = new ArrayDeque<>();
        Journal journal = start("catalogue-1", writes::add);
        writes.remove().run();

        LongStream.of(10, 20, 30).forEach(start -> journal.append(ORDERS, upload(start)));

        assertThat(writes).hasSize(1);
        assertThat(journal.file().lastWrite()).isNotDone();
        writes.remove().run();
        assertThat(start().uploads(ORDERS)).hasSize(3);
    }

    @Test
    void aFullDiskKeepsEntriesInMemoryUntilARetrySucceeds() throws IOException {
        Journal journal = start();
        Files.delete(file());
        Files.createSymbolicLink(file(), Path.of("/dev/full"));

        journal.append(ORDERS, upload(10));
        journal.append(ORDERS, upload(20));
        journal.awaitSync(ORDERS);

        assertThat(journal.file().isWritable()).isFalse();
        assertThat(journal.uploads(ORDERS)).hasSize(2);
        journal.file().retry();
        assertThat(journal.file().isWritable()).isTrue();
        assertThat(start().uploads(ORDERS)).hasSize(2);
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

    @Test
    void aPartitionIsForgottenWhenItIsStoppedOrLongUnassigned() throws IOException {
        PartitionKey gone = new PartitionKey("c", new UUID(1, 2), 1);
        Journal journal = start();
        journal.append(ORDERS, upload(10));
        journal.append(gone, upload(10));

        journal.onStopped(ORDERS);
        journal.expire(key -> true);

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

    @Test
    void withoutAJournalTheWatermarkComesFromKafkasLogDirectory() throws IOException {
        Path log = Files.createDirectory(directory.resolve("orders-0"));
        Files.write(directory.resolve("log-start-offset-checkpoint"), List.of("0", "1", "orders 0 100"));
        Files.write(
                log.resolve("partition.metadata"),
                List.of("version: 0", "topic_id: " + TextualId.of(ORDERS.topicId())));
        Files.write(log.resolve("leader-epoch-checkpoint"), List.of("0", "3", "2 100", "5 250", "6 300"));
        Files.createFile(log.resolve("00000000000000000300.log"));

        assertThat(start().watermark(ORDERS))
                .isEqualTo(new Watermark(1, new TreeMap<>(Map.of(5, 299L)), now.getEpochSecond()));
    }

    @Test
    void versionsAndQuarantinesOfThePreviousReleaseStillApply() throws IOException {
        String topic = TextualId.of(ORDERS.topicId());
        Files.write(
                directory.resolve("shelfmark-partitions-checkpoint"),
                List.of(
                        "version 1",
                        "cluster c",
                        "broker 1",
                        "catalogue catalogue-1",
                        topic + " 0 412 412",
                        topic + " 1 412 398",
                        topic + " 2 398 398 UNPROVED 2000000000000",
                        "end"));

        Journal journal = start();

        assertThat(IntStream.range(0, 3)
                        .mapToObj(number -> journal.watermark(new PartitionKey("c", ORDERS.topicId(), number))))
                .containsExactly(
                        Watermark.atVersion(412),
                        Watermark.atVersion(1_000_000_000),
                        Watermark.atVersion(2_000_000_000_000L));
    }
}
