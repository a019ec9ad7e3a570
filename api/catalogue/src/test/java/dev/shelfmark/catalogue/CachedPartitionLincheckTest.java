package dev.shelfmark.catalogue;

import dev.shelfmark.catalogue.ReadCircuitBreaker.ReadPolicy;
import dev.shelfmark.store.CommitResult;
import dev.shelfmark.store.PartitionCommit;
import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.Retention;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.memory.InMemoryCatalogueStore;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.jetbrains.lincheck.datastructures.Operation;
import org.jetbrains.lincheck.datastructures.StressOptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A cached partition with concurrent readers, local writes and another broker's writes. A read that allows no staleness gets a version that the store had during the call. A stress test, because model checking cannot control the clock.
 */
@Tag("integration")
public class CachedPartitionLincheckTest {

    private static final long LONG = TimeUnit.SECONDS.toNanos(20);
    private static final PartitionKey KEY = Segments.PARTITION;

    private final InMemoryCatalogueStore store = new InMemoryCatalogueStore(
            new InMemoryCatalogueStore.Database(Clock.systemUTC()),
            new Retention(Duration.ofDays(1), Duration.ZERO),
            StoreListener.NONE);
    private final CachedPartition cached = new CachedPartition(
            KEY,
            new BoundedReads(
                    store,
                    CheckedServer.unconditional(),
                    Runnable::run,
                    () -> new ReadPolicy(Duration.ZERO, Duration.ZERO, false)),
            CatalogueListener.NONE);

    private static PartitionSummary summary(long version) {
        return new PartitionSummary(version, Segments.TOPIC, 0, 0, PartitionDeletion.NONE, new TreeMap<>());
    }

    private long commit(boolean writeThrough) {
        while (true) {
            long version =
                    store.read(KEY, new Selection.SummaryOnly(), segment -> {}).version();
            PartitionCommit commit = new PartitionCommit(version, summary(version + 1), List.of(), List.of());
            long sent = System.nanoTime();
            if (store.commit(KEY, commit) instanceof CommitResult.Committed) {
                if (writeThrough) {
                    cached.applyCommit(commit, commit.summary(), sent);
                }
                return version + 1;
            }
        }
    }

    /** This broker's own write. */
    @Operation
    public long write() {
        return commit(true);
    }

    /** Another broker's write. */
    @Operation
    public long writeElsewhere() {
        return commit(false);
    }

    @Operation
    public long readAsOfNow() {
        return cached.refresh(System.nanoTime(), LONG).summary().version();
    }

    /** A batched version check. */
    @Operation
    public void check() {
        long began = System.nanoTime();
        cached.confirmVersion(
                store.read(KEY, new Selection.SummaryOnly(), segment -> {}).lastCommit(), began);
    }

    @Operation
    public void expire() {
        cached.expire();
    }

    /** The sequential specification: a single version, without a cache. */
    public static class Register {

        private long version;

        public long write() {
            return ++version;
        }

        public long writeElsewhere() {
            return ++version;
        }

        public long readAsOfNow() {
            return version;
        }

        public void check() {}

        public void expire() {}
    }

    @Test
    void aCachedReadNeverMissesACompletedWrite() {
        new StressOptions()
                .iterations(10)
                .invocationsPerIteration(400)
                .threads(3)
                .actorsPerThread(3)
                .sequentialSpecification(Register.class)
                .check(CachedPartitionLincheckTest.class);
    }
}
