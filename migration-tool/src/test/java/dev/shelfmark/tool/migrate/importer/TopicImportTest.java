package dev.shelfmark.tool.migrate.importer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.admin.BulkLoader;
import dev.shelfmark.store.admin.BulkLoader.LoadResult;
import dev.shelfmark.store.admin.PartitionLoad;
import dev.shelfmark.tool.migrate.ImportFixture;
import dev.shelfmark.tool.migrate.ImportFixture.Kept;
import dev.shelfmark.tool.migrate.RandomHistory;
import dev.shelfmark.tool.support.kafka.MemoryBrokers;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.UnaryOperator;
import java.util.stream.LongStream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** What must hold of an import of any history, however it is cut into runs. */
class TopicImportTest {

    private static final int EVENTS = 400;
    private static final int METADATA_PARTITIONS = 3;

    @TempDir
    private Path directory = Path.of("");

    static LongStream seeds() {
        return LongStream.range(0, Integer.getInteger("shelfmark.seeds", 12));
    }

    private static final class Killed extends RuntimeException {}

    /** A history, and what an import of the whole of it in one go makes of it. */
    private final class Whole {
        final MemoryBrokers brokers = new MemoryBrokers(ImportFixture.CLUSTER, METADATA_PARTITIONS);
        final RandomHistory history;
        final ImportFixture fixture = new ImportFixture(brokers, directory);
        final Map<PartitionKey, Kept> kept;
        final List<String> skipped;

        Whole(long seed) {
            history = new RandomHistory(seed, brokers, 3, 2);
            history.write(EVENTS);
            skipped = fixture.runAll(EVENTS * 2);
            kept = fixture.kept(history.partitions());
        }
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void importInTwoRunsEqualsImportInOne(long seed) {
        Whole whole = new Whole(seed);
        Random random = new Random(seed);
        ImportFixture parts = new ImportFixture(whole.brokers, directory);

        parts.run(whole.brokers.upTo(random.nextInt(EVENTS)), 1 + random.nextInt(50), UnaryOperator.identity());
        parts.runAll(1 + random.nextInt(50));

        assertThat(parts.kept(whole.history.partitions())).isEqualTo(whole.kept);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void importKilledAtAnyStepResumesToTheSameRows(long seed) {
        Whole whole = new Whole(seed);
        Random random = new Random(seed);
        ImportFixture parts = new ImportFixture(whole.brokers, directory);
        int kills = 0;
        boolean done = false;
        while (!done) {
            try {
                // Another window each time: what was loaded must not depend on where windows begin.
                parts.run(
                        whole.brokers.upTo(Long.MAX_VALUE),
                        1 + random.nextInt(120),
                        loader -> new FaultyLoader(loader, random, 12, Killed::new, Killed::new));
                done = true;
            } catch (Killed e) {
                kills++;
            }
        }

        assertThat(kills).isPositive();
        assertThat(parts.kept(whole.history.partitions())).isEqualTo(whole.kept);
    }

    /** Brokers go on writing between the runs, so a partition that is half written must also lose and change rows. */
    @ParameterizedTest
    @MethodSource("seeds")
    void importKilledWhileTheTopicGrowsResumesToTheSameRows(long seed) {
        MemoryBrokers brokers = new MemoryBrokers(ImportFixture.CLUSTER, METADATA_PARTITIONS);
        RandomHistory history = new RandomHistory(seed, brokers, 3, 2);
        history.write(EVENTS);
        Random random = new Random(seed);
        ImportFixture parts = new ImportFixture(brokers, directory);
        int kills = 0;
        for (int run = 0; run < 30; run++) {
            try {
                parts.run(
                        brokers.upTo(Long.MAX_VALUE),
                        1 + random.nextInt(120),
                        loader -> new FaultyLoader(loader, random, 8, Killed::new, Killed::new));
            } catch (Killed e) {
                kills++;
            }
            history.write(30);
        }
        parts.runAll(EVENTS);

        ImportFixture whole = new ImportFixture(brokers, directory);
        whole.runAll(EVENTS);
        assertThat(kills).isPositive();
        assertThat(parts.kept(history.partitions())).isEqualTo(whole.kept(history.partitions()));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void intermittentStoreFailuresAreRetried(long seed) {
        Whole whole = new Whole(seed);
        Random random = new Random(seed);
        ImportFixture parts = new ImportFixture(whole.brokers, directory);

        parts.run(
                whole.brokers.upTo(Long.MAX_VALUE),
                60,
                loader -> new FaultyLoader(
                        loader,
                        random,
                        20,
                        () -> new StoreException.Unavailable("away", null),
                        () -> new StoreException.OutcomeUnknown("lost", null)));

        assertThat(parts.progress.stream().mapToLong(Long::longValue).sum()).isEqualTo(whole.brokers.size());
        assertThat(parts.kept(whole.history.partitions())).isEqualTo(whole.kept);
    }

    /** Of a store whose atomic changes are limited in size too. */
    private static final class Narrow extends WatchedLoader {
        private static final long MOST = 3L * EPOCH_BYTES;
        private long severalSegments;

        Narrow(BulkLoader loader) {
            super(loader);
        }

        @Override
        public long maxBytesPerLoad() {
            return MOST;
        }

        @Override
        public LoadResult load(List<PartitionLoad> loads) {
            for (PartitionLoad load : loads) {
                long epochs = load.added().stream()
                        .mapToLong(segment -> segment.leaderEpochs().size())
                        .sum();
                if (load.size() > 1) {
                    severalSegments++;
                    assertThat(epochs * EPOCH_BYTES)
                            .as("bytes of the leader epochs in one load")
                            .isLessThanOrEqualTo(MOST);
                }
            }
            return super.load(loads);
        }
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void loadsRespectTheStoresLimit(long seed) {
        Whole whole = new Whole(seed);
        ImportFixture parts = new ImportFixture(whole.brokers, directory);
        List<Narrow> loaders = new ArrayList<>();

        parts.run(whole.brokers.upTo(Long.MAX_VALUE), EVENTS * 2, loader -> {
            loaders.add(new Narrow(loader));
            return loaders.get(0);
        });

        assertThat(parts.kept(whole.history.partitions())).isEqualTo(whole.kept);

        assertThat(loaders.get(0).severalSegments).isPositive();
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void kafkasOwnCacheGivesTheSameAnswers(long seed) {
        Whole whole = new Whole(seed);
        assertThat(whole.fixture.verify()).matches("6 partitions match \\([\\d,]{3,} lookups compared\\)");
    }

    /** Otherwise the histories would be too tame to prove anything. */
    @ParameterizedTest
    @MethodSource("seeds")
    void randomHistoriesCoverEveryFault(long seed) {
        Whole whole = new Whole(seed);
        assertThat(whole.skipped.toString())
                .contains(
                        SkippedEvents.Reason.TOMBSTONE.meaning,
                        SkippedEvents.Reason.FINISHED_WITHOUT_START.meaning,
                        SkippedEvents.Reason.ILLEGAL_TRANSITION.meaning,
                        SkippedEvents.Reason.DELETION_OF_UNKNOWN.meaning);
    }
}
