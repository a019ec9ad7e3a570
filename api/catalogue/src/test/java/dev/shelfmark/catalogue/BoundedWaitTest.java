package dev.shelfmark.catalogue;

import static dev.shelfmark.catalogue.Segments.PARTITION;
import static dev.shelfmark.catalogue.Segments.TOPIC;
import static dev.shelfmark.catalogue.Segments.add;
import static dev.shelfmark.catalogue.Segments.finish;
import static dev.shelfmark.catalogue.Segments.id;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.catalogue.ReadCircuitBreaker.ReadPolicy;
import dev.shelfmark.catalogue.rules.MetadataEvent;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.retry.Ticker;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.StoreException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Every call ends in bounded time, although the store hangs until the test ends. */
@Timeout(30)
class BoundedWaitTest {

    private static final Duration HOUR = Duration.ofHours(1);

    /** Only for a read that cannot succeed, because on a busy machine even a healthy one may take longer. */
    private static final Duration MOMENT = Duration.ofMillis(100);

    private final WatchedStore store = new WatchedStore(WatchedStore.database(), HOUR);
    private final ExecutorService readers = Executors.newCachedThreadPool();
    private final CountDownLatch hang = new CountDownLatch(1);
    private volatile Duration idleTimeout = HOUR;
    private volatile Duration retryAfter = HOUR;
    private volatile Executor executor = readers;

    /** Its clock hardly moves, so that a thread that starts late does not look like a busy executor. */
    private final SegmentCatalogue broker = broker(read -> executor.execute(read), new AtomicLong()::incrementAndGet);

    private SegmentCatalogue broker(Executor threads, Ticker ticker) {
        return new SegmentCatalogue(
                new BoundedReads(
                        store,
                        CheckedServer.unconditional(),
                        threads,
                        () -> new ReadPolicy(idleTimeout, retryAfter, true),
                        ticker),
                PartitionGuard.NONE,
                new CatalogueSettings(1_000_000, Duration.ZERO, Duration.ZERO, HOUR, HOUR),
                CatalogueListener.NONE,
                Runnable::run);
    }

    @BeforeEach
    void write() {
        broker.writer().write(PARTITION, TOPIC, List.of(add(1, 0, 9), finish(1)), Deadline.in(Duration.ofSeconds(5)));
    }

    @AfterEach
    void end() {
        hang.countDown();
        readers.shutdownNow();
    }

    /** Lets reads hang. The caller's timeout begins only once the first read has reached the store. */
    private void hang() {
        CountDownLatch reached = new CountDownLatch(1);
        store.beforeRead = () -> {
            reached.countDown();
            await(hang);
        };
        executor = read -> {
            readers.execute(read);
            await(reached);
        };
        idleTimeout = MOMENT;
    }

    private static void await(CountDownLatch latch) {
        try {
            assertThat(latch.await(60, TimeUnit.SECONDS)).isTrue();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    @Test
    void aLedPartitionIsServedFromTheCacheWhileTheStoreHangs() {
        broker.onBecomeLeader(Set.of(PARTITION));
        broker.list(PARTITION, SegmentRecord::segmentId);
        hang();

        assertThat(broker.lookupOr(PARTITION, 0, 5, Optional::empty).map(SegmentRecord::segmentId))
                .contains(id(1));
    }

    /** Otherwise a large partition could never be loaded. */
    @Test
    void aReadMayOutlastTheTimeoutAsLongAsRowsArrive() {
        idleTimeout = Duration.ofSeconds(3);
        List<MetadataEvent> uploads =
                IntStream.rangeClosed(2, 30).mapToObj(i -> add(i, i, i)).toList();
        broker.writer().write(PARTITION, TOPIC, uploads, Deadline.in(HOUR));
        store.beforeNextSegment = () -> Ticker.SYSTEM.sleep(idleTimeout.dividedBy(25));

        assertThat(broker.list(PARTITION, SegmentRecord::segmentId))
                .toIterable()
                .hasSize(30);
    }

    @Test
    void anUnledPartitionTimesOutOnceAndThenFailsFast() {
        hang();
        assertThatThrownBy(
                        () -> broker.lookupOr(PARTITION, 0, 5, Optional::empty).map(SegmentRecord::segmentId))
                .isInstanceOf(StoreException.Unavailable.class)
                .hasMessageContaining("has not answered for 100 ms");
        store.asked.clear();

        for (int i = 0; i < 1_000; i++) {
            assertThatThrownBy(() -> broker.highestOffset(PARTITION, 0))
                    .isInstanceOf(StoreException.Unavailable.class)
                    .hasMessageContaining("a request to the database failed");
        }
        assertThat(store.asked).isEmpty();
    }

    /** As at a cold start, when large partitions are loaded. */
    @Test
    void aBusyExecutorDoesNotCountAsAStoreOutage() throws Exception {
        ExecutorService one = Executors.newSingleThreadExecutor();
        try {
            SegmentCatalogue busy = broker(one, Ticker.SYSTEM);
            busy.onBecomeLeader(Set.of(PARTITION));
            CountDownLatch free = new CountDownLatch(1);
            one.execute(() -> await(free));
            idleTimeout = MOMENT;
            assertThatThrownBy(() -> busy.highestOffset(PARTITION, 0)).isInstanceOf(CatalogueException.Busy.class);
            assertThatThrownBy(() -> busy.sizeInBytes(PARTITION, 0)).isInstanceOf(CatalogueException.Busy.class);
            free.countDown();
            idleTimeout = HOUR;
            assertThat(busy.highestOffset(PARTITION, 0)).contains(9L);

            busy.sizeInBytes(PARTITION, 0);
            CountDownLatch freeAgain = new CountDownLatch(1);
            one.execute(() -> await(freeAgain));
            idleTimeout = MOMENT;
            assertThat(busy.highestOffset(PARTITION, 0)).as("from memory").contains(9L);
            broker.writer()
                    .write(PARTITION, TOPIC, List.of(add(2, 10, 19), finish(2)), Deadline.in(Duration.ofSeconds(5)));
            freeAgain.countDown();
            idleTimeout = HOUR;
            assertThat(busy.highestOffset(PARTITION, 0)).as("from the store").contains(19L);
        } finally {
            one.shutdownNow();
        }
    }

    /** In an outage, Kafka's tasks may occupy all threads. */
    @Test
    void aBusyExecutorDelaysOnlyOneLookupAfterTheStoreHasFailed() {
        AtomicLong now = new AtomicLong();
        AtomicBoolean isBusy = new AtomicBoolean();
        List<Runnable> queued = new ArrayList<>();
        Executor threads = read -> {
            if (isBusy.get()) {
                queued.add(read);
            } else {
                read.run();
            }
        };
        SegmentCatalogue leader = broker(threads, now::get);
        leader.onBecomeLeader(Set.of(PARTITION));
        leader.list(PARTITION, SegmentRecord::segmentId);
        store.down = true;
        now.addAndGet(TimeUnit.MINUTES.toNanos(1));
        leader.highestOffset(PARTITION, 0);
        isBusy.set(true);
        idleTimeout = MOMENT;
        now.addAndGet(TimeUnit.MINUTES.toNanos(1));

        for (int i = 0; i < 3; i++) {
            assertThat(leader.lookupOr(PARTITION, 0, 5, Optional::empty).map(SegmentRecord::segmentId))
                    .contains(id(1));
        }

        assertThat(queued).hasSize(1);
    }

    @Test
    void readsResumeAsSoonAsTheStoreIsAvailable() {
        hang();
        assertThatThrownBy(() -> broker.highestOffset(PARTITION, 0)).isInstanceOf(StoreException.Unavailable.class);
        store.beforeRead = () -> {};
        idleTimeout = HOUR;

        broker.onStoreAvailable();

        assertThat(broker.highestOffset(PARTITION, 0)).contains(9L);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void oneCallerRetriesTheStoreAfterTheBackoff(boolean loadsThePartition) {
        store.down = true;
        assertThatThrownBy(() -> read(loadsThePartition)).isInstanceOf(StoreException.Unavailable.class);
        store.down = false;
        assertThatThrownBy(() -> read(loadsThePartition)).isInstanceOf(StoreException.Unavailable.class);
        retryAfter = Duration.ZERO;

        assertThat(read(loadsThePartition)).isPositive();

        retryAfter = HOUR;
        assertThat(read(loadsThePartition))
                .as("the success has ended the backoff")
                .isPositive();
    }

    private long read(boolean loadsThePartition) {
        return loadsThePartition
                ? broker.sizeInBytes(PARTITION, 0)
                : broker.highestOffset(PARTITION, 0).orElseThrow();
    }
}
