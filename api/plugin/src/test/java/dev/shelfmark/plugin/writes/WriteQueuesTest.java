package dev.shelfmark.plugin.writes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.catalogue.CatalogueListener;
import dev.shelfmark.catalogue.CatalogueSettings;
import dev.shelfmark.catalogue.SegmentCatalogue;
import dev.shelfmark.catalogue.rules.MetadataEvent;
import dev.shelfmark.config.RlmmConfig;
import dev.shelfmark.plugin.bridge.SwitchableProvider;
import dev.shelfmark.plugin.config.PluginEnvironment;
import dev.shelfmark.plugin.config.PluginThreads;
import dev.shelfmark.plugin.metrics.RlmmMetrics;
import dev.shelfmark.plugin.writes.PendingWrites.Write;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.retry.Ticker;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.Retention;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.memory.InMemoryCatalogueStore;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.time.Clock;
import java.time.Duration;
import java.util.AbstractSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Every future completes, whatever happens to the writer and timer threads. */
@Timeout(60)
final class WriteQueuesTest {

    private static final MetadataEvent EVENT =
            new MetadataEvent.DeletePartition(PartitionDeletion.DELETE_PARTITION_MARKED, 1, 1);

    private final PartitionKey key = new PartitionKey("lkc-1", new UUID(1, 1), 0);
    private final CountDownLatch mayRead = new CountDownLatch(1);
    private final CountDownLatch reading = new CountDownLatch(1);
    private volatile Runnable beforeRead = () -> {};
    private final Open open = new Open();
    private volatile boolean mayWrite = true;
    private final WriteQueues queues = queues(PluginEnvironment.SYSTEM);

    @AutoClose("shutdownNow")
    private final ScheduledExecutorService timer = new PluginThreads(1, "timer").scheduler();

    @AfterEach
    void close() {
        mayRead.countDown();
        queues.close(Deadline.in(Duration.ZERO));
    }

    /** The calls that are not done. */
    private static final class Open extends AbstractSet<Write> {
        private final Set<Write> calls = ConcurrentHashMap.newKeySet();
        private volatile Runnable beforeAdd = () -> {};

        @Override
        public boolean add(Write call) {
            beforeAdd.run();
            return calls.add(call);
        }

        @Override
        public boolean remove(Object call) {
            return calls.remove(call);
        }

        @Override
        public Iterator<Write> iterator() {
            return calls.iterator();
        }

        @Override
        public int size() {
            return calls.size();
        }
    }

    private WriteQueues queues(PluginEnvironment environment) {
        RlmmConfig config = SwitchableProvider.config(Map.of("write.threads", "1"));
        SegmentCatalogue catalogue = new SegmentCatalogue(
                stuckInReads(), CatalogueSettings.defaults(), CatalogueListener.NONE, Runnable::run);
        return new WriteQueues(
                catalogue.writer(), () -> mayWrite, 10, config, new RlmmMetrics(Ticker.SYSTEM), environment);
    }

    private CatalogueStore stuckInReads() {
        CatalogueStore store = new InMemoryCatalogueStore(
                new InMemoryCatalogueStore.Database(Clock.systemUTC()),
                new Retention(Duration.ZERO, Duration.ZERO),
                StoreListener.NONE);
        return (CatalogueStore) Proxy.newProxyInstance(
                WriteQueuesTest.class.getClassLoader(),
                new Class<?>[] {CatalogueStore.class},
                (proxy, method, args) -> {
                    if (method.getName().equals("read")) {
                        reading.countDown();
                        waitFor(mayRead);
                        beforeRead.run();
                    }
                    try {
                        return method.invoke(store, args);
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                });
    }

    /** Ignores interrupts, as a driver does. */
    private static void waitFor(CountDownLatch latch) {
        boolean interrupted = false;
        while (latch.getCount() > 0) {
            try {
                interrupted |= !latch.await(1, TimeUnit.SECONDS) && interrupted;
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    static WriteRequest report(MetadataEvent event) {
        return new WriteRequest(
                "test", new TopicIdPartition(new Uuid(1, 1), 0, "orders"), event, topic -> new CompletableFuture<>());
    }

    private CompletableFuture<Void> submit() {
        return queues.submit(key, report(EVENT), Duration.ofMillis(200));
    }

    private static void fails(CompletableFuture<Void> future, String why) {
        assertThatThrownBy(() -> future.get(10, TimeUnit.SECONDS))
                .isInstanceOf(ExecutionException.class)
                .hasMessageContaining(why);
    }

    @Test
    void everyWriteFailsByItsDeadlineWhileTheStoreHangs() {
        List.of(submit(), submit()).forEach(write -> fails(write, "not written within 200 ms"));
    }

    /** Holds back the writers' tasks and their retries until the test runs them. Deadlines pass as usual. */
    private static final class Steps implements PluginEnvironment {
        private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
        private volatile Duration skipped = Duration.ZERO;

        @Override
        public Ticker ticker() {
            return () -> System.nanoTime() + skipped.toNanos();
        }

        @Override
        public ThreadPoolExecutor pool(int brokerId, String purpose, int threads, int maxQueued) {
            return new ScheduledThreadPoolExecutor(1) {
                @Override
                public void execute(Runnable task) {
                    tasks.add(task);
                }
            };
        }

        @Override
        public ScheduledExecutorService scheduler(int brokerId, String purpose) {
            return new ScheduledThreadPoolExecutor(1) {
                @Override
                public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
                    tasks.add(task);
                    return super.schedule(() -> {}, delay, unit);
                }
            };
        }

        /** Runs up to 100 tasks, and returns how many are left. */
        int run() {
            for (int i = 0; i < 100 && !tasks.isEmpty(); i++) {
                tasks.remove().run();
            }
            return tasks.size();
        }
    }

    @Test
    void aPartitionWaitsForPermissionOnlyWhileItHasAnUnfinishedWrite() {
        Steps steps = new Steps();
        WriteQueues paused = queues(steps);
        mayRead.countDown();
        mayWrite = false;
        try {
            fails(paused.submit(key, report(EVENT), Duration.ofMillis(1)), "not written within 1 ms");
            assertThat(steps.run()).isZero();

            fails(paused.submit(key, report(EVENT), Duration.ofMillis(1)), "not written within 1 ms");
            CompletableFuture<Void> patient = paused.submit(key, report(EVENT), Duration.ofMinutes(1));
            assertThat(steps.run()).isOne();
            assertThat(patient).isNotDone();

            mayWrite = true;
            assertThat(steps.run()).isZero();
            assertThat(patient).isCompleted();
        } finally {
            paused.close(Deadline.in(Duration.ZERO));
        }
    }

    /** A partition's deletion accepts its steps only in order, so a step that overtakes another is refused. */
    @Test
    void theWritesBehindAnOverdueOneKeepTheirOrder() {
        Steps steps = new Steps();
        WriteQueues stepped = queues(steps);
        List<CompletableFuture<Void>> patient = new CopyOnWriteArrayList<>();
        mayRead.countDown();
        try {
            CompletableFuture<Void> overdue = stepped.submit(key, report(EVENT), Duration.ofHours(1));
            patient.add(delete(stepped, PartitionDeletion.DELETE_PARTITION_MARKED));
            patient.add(delete(stepped, PartitionDeletion.DELETE_PARTITION_STARTED));
            beforeRead = () -> {
                beforeRead = () -> {};
                patient.add(delete(stepped, PartitionDeletion.DELETE_PARTITION_FINISHED));
                steps.skipped = Duration.ofHours(2);
                throw new StoreException.Unavailable("the database is down", null);
            };

            assertThat(steps.run()).isZero();

            fails(overdue, "the database is down");
            assertThat(patient).hasSize(3).allSatisfy(write -> assertThat(write).isCompleted());
        } finally {
            stepped.close(Deadline.in(Duration.ZERO));
        }
    }

    private CompletableFuture<Void> delete(WriteQueues target, PartitionDeletion step) {
        return target.submit(key, report(new MetadataEvent.DeletePartition(step, 1, 1)), Duration.ofDays(1));
    }

    /** An error whose message cannot be built, as when memory has run out. */
    private static final class UnprintableError extends Error {
        private static final long serialVersionUID = 1;

        @Override
        public String getMessage() {
            throw new UnprintableError();
        }
    }

    @Test
    void anUnprintableErrorDoesNotBlockLaterWritesToThePartition() throws Exception {
        AtomicInteger errors = new AtomicInteger();
        beforeRead = () -> {
            errors.incrementAndGet();
            throw new UnprintableError();
        };
        mayRead.countDown();
        // On a busy machine, a write can time out before the writer's thread has taken it.
        while (errors.get() == 0) {
            fails(submit(), "not written within 200 ms");
        }
        beforeRead = () -> {};

        assertThat(queues.submit(key, report(EVENT), Duration.ofMinutes(1))).succeedsWithin(Duration.ofSeconds(10));
    }

    /** For example an OutOfMemoryError. */
    @Test
    void aWriteStillTimesOutAfterAnErrorInItsTimer() {
        AtomicInteger turns = new AtomicInteger();
        PendingWrites writes = new PendingWrites(
                timer,
                () -> {
                    if (turns.incrementAndGet() == 1) {
                        throw new OutOfMemoryError("once");
                    }
                    return "";
                },
                Ticker.SYSTEM);

        fails(writes.submit(report(EVENT), Duration.ofMillis(1), write -> {}), "not written within 1 ms");
    }

    @Test
    void closeFailsAHangingWriteAndRejectsNewWrites() throws Exception {
        CompletableFuture<Void> before = queues.submit(key, report(EVENT), Duration.ofMinutes(1));
        assertThat(reading.await(10, TimeUnit.SECONDS)).isTrue();
        queues.close(Deadline.in(Duration.ZERO));

        fails(before, "closed");
        fails(submit(), "closed");
        assertThat(queues.waiting()).isZero();
    }

    /** The caller's thread pauses just before it registers its write, and continues after the close. */
    @Test
    void aWriteSubmittedDuringCloseFails() throws Exception {
        PendingWrites writes = new PendingWrites(timer, () -> "", Ticker.SYSTEM, open);
        CountDownLatch mayCome = new CountDownLatch(1);
        CountDownLatch coming = new CountDownLatch(1);
        open.beforeAdd = () -> {
            coming.countDown();
            waitFor(mayCome);
        };
        List<CompletableFuture<Void>> during = new CopyOnWriteArrayList<>();
        Thread caller = new Thread(() -> during.add(writes.submit(report(EVENT), Duration.ofMinutes(1), write -> {})));
        caller.start();
        assertThat(coming.await(10, TimeUnit.SECONDS)).isTrue();
        writes.close(Deadline.in(Duration.ZERO), timer);
        mayCome.countDown();
        caller.join();

        fails(during.get(0), "closed");
        assertThat(writes.size()).isZero();
    }
}
