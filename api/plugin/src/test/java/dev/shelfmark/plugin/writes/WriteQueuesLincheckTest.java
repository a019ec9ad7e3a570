package dev.shelfmark.plugin.writes;

import dev.shelfmark.catalogue.CatalogueListener;
import dev.shelfmark.catalogue.CatalogueSettings;
import dev.shelfmark.catalogue.SegmentCatalogue;
import dev.shelfmark.catalogue.rules.MetadataEvent;
import dev.shelfmark.plugin.bridge.SwitchableProvider;
import dev.shelfmark.plugin.config.PluginEnvironment;
import dev.shelfmark.plugin.metrics.RlmmMetrics;
import dev.shelfmark.retry.Ticker;
import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.Retention;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.memory.InMemoryCatalogueStore;
import java.time.Clock;
import java.time.Duration;
import java.util.Iterator;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jetbrains.lincheck.datastructures.Operation;
import org.jetbrains.lincheck.datastructures.StressOptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Group commit is linearizable: a read after an acknowledged report sees that report. A stress test, because model checking cannot control the writer threads.
 */
@Tag("integration")
public class WriteQueuesLincheckTest {

    private static final String CLUSTER = "lkc-1";
    private static final AtomicInteger NUMBERS = new AtomicInteger();

    /** Shared by all runs, of which each has a partition of its own. */
    private static final SegmentCatalogue CATALOGUE = new SegmentCatalogue(
            new InMemoryCatalogueStore(
                    new InMemoryCatalogueStore.Database(Clock.systemUTC()),
                    new Retention(Duration.ofDays(1), Duration.ZERO),
                    StoreListener.NONE),
            CatalogueSettings.defaults(),
            CatalogueListener.NONE,
            Runnable::run);

    private static final WriteQueues QUEUES = new WriteQueues(
            CATALOGUE.writer(),
            () -> true,
            10,
            SwitchableProvider.config(Map.of("cluster.id", CLUSTER, "write.threads", "2")),
            new RlmmMetrics(Ticker.SYSTEM),
            PluginEnvironment.SYSTEM);

    private final PartitionKey key = new PartitionKey(CLUSTER, UUID.randomUUID(), 0);

    public WriteQueuesLincheckTest() {
        CATALOGUE.onBecomeLeader(Set.of(key));
    }

    /** Reports a segment that is not there yet, and waits until it is durable. */
    @Operation
    public void add() throws Exception {
        long start = NUMBERS.incrementAndGet() * 10L;
        SegmentRecord segment = SegmentRecord.builder(
                        new UUID(0, start), start, start + 9, LeaderEpochs.of(new TreeMap<>(Map.of(0, start))))
                .build();
        QUEUES.submit(key, WriteQueuesTest.report(new MetadataEvent.AddSegment(segment)), Duration.ofSeconds(20))
                .get(20, TimeUnit.SECONDS);
    }

    @Operation
    public int count() {
        int count = 0;
        for (Iterator<Integer> all = CATALOGUE.list(key, segment -> 1); all.hasNext(); ) {
            count += all.next();
        }
        return count;
    }

    /** The sequential specification. */
    public static class OneByOne {

        private int segments;

        public void add() {
            segments++;
        }

        public int count() {
            return segments;
        }
    }

    @Test
    void batchedWritesAreLinearizable() {
        new StressOptions()
                .iterations(5)
                .invocationsPerIteration(50)
                .threads(3)
                .actorsPerThread(3)
                .sequentialSpecification(OneByOne.class)
                .check(WriteQueuesLincheckTest.class);
    }
}
