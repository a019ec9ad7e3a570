package dev.shelfmark.store.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionCommit;
import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.Retention;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.admin.CatalogueListing.Kept;
import dev.shelfmark.store.memory.InMemoryCatalogueStore;
import java.lang.reflect.Proxy;
import java.time.Clock;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/** Pages come no faster than allowed, by a clock that only the pauses move. */
final class PacedListingTest {

    private static final PartitionKey KEY = new PartitionKey("c", new UUID(0, 1), 0);

    private final InMemoryCatalogueStore.Database database = new InMemoryCatalogueStore.Database(Clock.systemUTC());
    private final CatalogueStore store = new InMemoryCatalogueStore(database, Retention.NONE, StoreListener.NONE);
    private final AtomicLong now = new AtomicLong(Long.MAX_VALUE - 5);
    private final PacedListing listing = new PacedListing(
            new InMemoryCatalogueStore(database, Retention.NONE, StoreListener.NONE), 1_000, now::get, now::addAndGet);

    @Test
    void pagesAreSpacedAndIdleTimeAllowsNoBurst() {
        long start = now.get();
        listing.partitions("c", null, 1);
        assertThat(now.get() - start).isZero();
        for (int i = 1; i <= 5; i++) {
            listing.segments(KEY, Kept.LIVE, null, 1);
            assertThat(now.get() - start).isEqualTo(i * 100_000_000L);
        }
        listing.history(KEY, null, 1);
        assertThat(now.get() - start).isEqualTo(600_000_000L);
        now.addAndGet(10_000_000_000L);
        long later = now.get();
        listing.segments(KEY, Kept.LIVE, null, 1);
        listing.segments(KEY, Kept.LIVE, null, 1);
        assertThat(now.get() - later).isEqualTo(100_000_000L);
    }

    @Test
    void aPageIsChargedByItsRows() {
        for (int i = 0; i < 500; i++) {
            store.commit(
                    new PartitionKey("c", new UUID(1, i), 0),
                    new PartitionCommit(
                            0,
                            new PartitionSummary(1, "t", 0, 0, PartitionDeletion.NONE, new TreeMap<>()),
                            List.of(),
                            List.of()));
        }
        long start = now.get();
        listing.partitions("c", null, 300);
        listing.partitions("c", null, 10);
        assertThat(now.get() - start).isEqualTo(300_000_000L);
        listing.partitions("c", null, 10);
        assertThat(now.get() - start).isEqualTo(400_000_000L);
    }

    @Test
    void theStoreRestsAsLongAsItHasWorkedAndTheCallersWorkCounts() {
        AtomicLong latency = new AtomicLong(PacedListing.NANOS_WITHOUT_REST);
        List<Long> pauses = new ArrayList<>();
        CatalogueListing slow = (CatalogueListing) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {CatalogueListing.class}, (proxy, method, arguments) -> {
                    now.addAndGet(latency.get());
                    return method.invoke(store.listing(), arguments);
                });
        PacedListing paced = new PacedListing(slow, Double.POSITIVE_INFINITY, now::get, nanos -> {
            pauses.add(nanos);
            now.addAndGet(nanos);
        });

        paced.partitions("c", null, 1);
        latency.set(30);
        paced.partitions("c", new TopicPattern("t"), null, 1);
        assertThat(pauses).isEmpty();
        latency.set(500);
        paced.excerpts(List.of(new Excerpt.Request(KEY, -1, Long.MAX_VALUE)));
        paced.prefetch(List.of(KEY), Prefetched.Scope.LIVE_SEGMENTS);
        now.addAndGet(400);
        paced.history(KEY, null, 1);
        now.addAndGet(501);
        paced.segments(KEY, Kept.LIVE, null, 1);

        assertThat(pauses).containsExactly(30L, 500L, 100L);
    }

    /** The store answers one request at a time, and each takes a second. */
    @Test
    void manyThreadsNeedNoLongerThanOne() throws InterruptedException {
        CatalogueListing slow = (CatalogueListing) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {CatalogueListing.class}, (proxy, method, arguments) -> {
                    Thread.sleep(2);
                    now.addAndGet(1_000_000_000L);
                    return method.invoke(store.listing(), arguments);
                });
        List<Long> durations = new ArrayList<>();
        for (int threads : new int[] {1, 20}) {
            PacedListing paced = new PacedListing(slow, Double.POSITIVE_INFINITY, now::get, now::addAndGet);
            long start = now.get();
            ExecutorService pool = Executors.newFixedThreadPool(threads);
            pool.invokeAll(Collections.nCopies(100, () -> paced.partitions("c", null, 1)));
            pool.shutdown();
            durations.add(now.get() - start);
        }
        assertThat(durations.get(0)).isGreaterThan(100_000_000_000L);
        assertThat(durations.get(1)).isLessThanOrEqualTo(durations.get(0));
    }

    @Test
    void anInterruptEndsTheWaitAndKeepsTheFlag() {
        listing.partitions("c", null, 1);
        Thread.currentThread().interrupt();
        assertThatThrownBy(() -> listing.partitions("c", null, 1)).isInstanceOf(StoreException.Unavailable.class);
        assertThat(Thread.interrupted()).isTrue();
    }

    @Test
    void aNonPositiveRateIsRefused() {
        for (double wrong : new double[] {0, -1, Double.NaN}) {
            assertThatThrownBy(() -> PacedListing.of(listing, wrong)).isInstanceOf(IllegalArgumentException.class);
        }
    }
}
