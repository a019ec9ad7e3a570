package dev.shelfmark.tool.migrate.importer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.admin.BulkLoader;
import dev.shelfmark.store.admin.BulkLoader.ImportPosition;
import dev.shelfmark.store.admin.BulkLoader.LoadResult;
import dev.shelfmark.store.admin.PartitionLoad;
import dev.shelfmark.tool.migrate.ImportFixture;
import dev.shelfmark.tool.migrate.ImportFixture.Kept;
import dev.shelfmark.tool.migrate.RandomHistory;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.MemoryBrokers;
import dev.shelfmark.tool.support.kafka.MetadataTopic.Offsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.UnaryOperator;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Records are read and decided while earlier ones are written, and nothing but time is gained by it. */
@Timeout(60)
class ImportOverlapTest {

    private static final int EVENTS = 400;
    private static final int WINDOW = 40;
    private static final long PATIENCE_SECONDS = 20;

    @TempDir
    private Path directory = Path.of("");

    private final MemoryBrokers brokers = new MemoryBrokers(ImportFixture.CLUSTER, 3);

    static LongStream seeds() {
        return LongStream.range(0, Integer.getInteger("shelfmark.seeds", 12));
    }

    private RandomHistory history(long seed) {
        RandomHistory history = new RandomHistory(seed, brokers, 3, 2);
        history.write(EVENTS);
        return history;
    }

    private void run(ImportFixture fixture, UnaryOperator<BulkLoader> loader) {
        fixture.run(brokers.upTo(Long.MAX_VALUE), WINDOW, loader);
    }

    /** Does something before its first load. */
    private static final class HeldUp extends WatchedLoader {
        private final Runnable before;
        private boolean held;

        HeldUp(BulkLoader loader, Runnable before) {
            super(loader);
            this.before = before;
        }

        @Override
        public LoadResult load(List<PartitionLoad> loads) {
            if (!held) {
                held = true;
                before.run();
            }
            return super.load(loads);
        }
    }

    @Test
    void theNextMetadataPartitionIsReadWhileOneIsWrittenAndNoFurther() {
        history(1);
        Thread reading = Thread.currentThread();
        List<Long> readMeanwhile = new ArrayList<>();
        Runnable untilItWaits = () -> {
            // It waits for nothing but this load.
            awaitState(reading, Thread.State.WAITING);
            readMeanwhile.add(brokers.polled.get());
        };

        run(new ImportFixture(brokers, directory), loader -> new HeldUp(loader, untilItWaits));

        List<Long> sizes = sizesOfMetadataPartitions();
        assertThat(readMeanwhile).containsExactly(sizes.get(0) + sizes.get(1));
    }

    private List<Long> sizesOfMetadataPartitions() {
        return brokers.upTo(Long.MAX_VALUE).partitions().stream()
                .map(Offsets::end)
                .filter(end -> end > 0)
                .toList();
    }

    /** Begins each load only when the thread that created this loader waits for it. */
    static final class Late extends WatchedLoader {
        private final Thread reading = Thread.currentThread();

        /** The reader's wait for the load before. It may not have woken from that yet. */
        private @Nullable Object lastWait;

        Late(BulkLoader loader) {
            super(loader);
        }

        @Override
        public LoadResult load(List<PartitionLoad> loads) {
            lastWait = awaitAnotherWait(reading, lastWait);
            return super.load(loads);
        }
    }

    /** Each step reaches the store as late as it can. The partitions are new, or come from an earlier run. */
    @ParameterizedTest
    @MethodSource("seeds")
    void aWindowBuildsOnTheOneThatIsNotWrittenYet(long seed) {
        RandomHistory history = history(seed);
        ImportFixture whole = new ImportFixture(brokers, directory);
        whole.runAll(EVENTS * 2);
        ImportFixture parts = new ImportFixture(brokers, directory);
        parts.run(brokers.upTo(seed % 2 * WINDOW), WINDOW, WatchedLoader::new);

        run(parts, Late::new);

        assertThat(parts.kept(history.partitions())).isEqualTo(whole.kept(history.partitions()));
    }

    /** What fails while the next window is read leaves that window for later, and is not taken for done. */
    @ParameterizedTest
    @MethodSource("seeds")
    void failuresOnBothSidesLoseAndRepeatNothing(long seed) {
        RandomHistory history = history(seed);
        ImportFixture whole = new ImportFixture(brokers, directory);
        whole.runAll(EVENTS * 2);
        Map<PartitionKey, Kept> kept = whole.kept(history.partitions());
        Random random = new Random(seed);
        ImportFixture parts = new ImportFixture(brokers, directory);

        // Its own numbers: it is asked by another thread.
        Random ofReader = new Random(seed + 1);
        brokers.onPoll = () -> {
            if (ofReader.nextInt(40) == 0) {
                throw new org.apache.kafka.common.errors.TimeoutException("away");
            }
        };

        run(
                parts,
                loader -> new WatchedLoader(new FaultyLoader(
                        loader,
                        random,
                        40,
                        () -> new StoreException.Unavailable("away", null),
                        () -> new StoreException.OutcomeUnknown("lost", null))));

        assertThat(parts.kept(history.partitions())).isEqualTo(kept);
    }

    /** A load that is under way when reading fails ends before anything is told, and tells first. */
    @Test
    void failureOfAPendingWriteIsReportedBeforeALaterReadFailure() {
        history(1);
        CountDownLatch readingFailed = new CountDownLatch(1);
        StoreException.Corrupt corrupt = new StoreException.Corrupt("cannot be read", null);
        brokers.onPoll = () -> {
            if (brokers.polled.get() > sizesOfMetadataPartitions().get(0) + 7) {
                readingFailed.countDown();
                throw CommandException.kafka("no such topic", null);
            }
        };

        assertThatThrownBy(() -> run(
                        new ImportFixture(brokers, directory),
                        loader -> new HeldUp(loader, () -> {
                            await(readingFailed);
                            throw corrupt;
                        })))
                .isSameAs(corrupt)
                .satisfies(thrown -> assertThat(thrown.getSuppressed())
                        .singleElement()
                        .satisfies(later -> assertThat(later).hasMessage("no such topic")));
    }

    /** The record that cannot be read is in the metadata partition after the one that is being written. */
    @Test
    void unreadableRecordEndsTheImportAfterEarlierMetadataPartitions() {
        history(1);
        brokers.write(2, new byte[] {99, 98, 97});
        ImportFixture parts = new ImportFixture(brokers, directory);

        assertThatThrownBy(() -> run(parts, WatchedLoader::new))
                .isInstanceOf(CommandException.class)
                .hasMessageContaining("partition 2, offset ");

        Map<Integer, ImportPosition> positions = parts.claim().positions();
        for (Offsets offsets : brokers.upTo(Long.MAX_VALUE).partitions()) {
            ImportPosition position = positions.get(offsets.partition());
            long unread = offsets.end() - (position == null ? 0 : position.nextOffset());
            boolean last = offsets.partition() == 2;
            assertThat(unread)
                    .as("what is left of partition " + offsets.partition())
                    .isEqualTo(last ? offsets.end() : 0L);
        }
    }

    @Test
    void interruptedReaderWaitsForPendingWrites() {
        history(1);
        Thread reading = Thread.currentThread();
        StoreException.Corrupt outcome = new StoreException.Corrupt("the load's outcome", null);
        Runnable interruptItsWait = () -> {
            awaitState(reading, Thread.State.WAITING);
            reading.interrupt();
            throw outcome;
        };

        Throwable thrown = catchThrowable(
                () -> run(new ImportFixture(brokers, directory), loader -> new HeldUp(loader, interruptItsWait)));

        assertThat(Thread.interrupted()).isTrue();
        assertThat(thrown).isSameAs(outcome);
    }

    /** Returns the object on which the thread is parked, as soon as that is another one than before. */
    private static Object awaitAnotherWait(Thread thread, @Nullable Object before) {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(PATIENCE_SECONDS);
        while (System.nanoTime() < deadline) {
            Object blocker = LockSupport.getBlocker(thread);
            if (blocker != null && !blocker.equals(before)) {
                return blocker;
            }
            LockSupport.parkNanos(100_000);
        }
        throw new AssertionError("the reader did not wait for the load");
    }

    private static void awaitState(Thread thread, Thread.State state) {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(PATIENCE_SECONDS);
        while (thread.getState() != state) {
            if (System.nanoTime() > deadline) {
                throw new AssertionError("the reader never became " + state);
            }
            LockSupport.parkNanos(100_000);
        }
    }

    private static void await(CountDownLatch latch) {
        try {
            assertThat(latch.await(PATIENCE_SECONDS, TimeUnit.SECONDS)).isTrue();
        } catch (InterruptedException e) {
            throw new IllegalStateException("interrupted", e);
        }
    }
}
