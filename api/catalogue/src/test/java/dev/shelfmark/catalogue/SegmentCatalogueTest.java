package dev.shelfmark.catalogue;

import static dev.shelfmark.catalogue.Segments.PARTITION;
import static dev.shelfmark.catalogue.Segments.TOPIC;
import static dev.shelfmark.catalogue.Segments.add;
import static dev.shelfmark.catalogue.Segments.deletion;
import static dev.shelfmark.catalogue.Segments.finish;
import static dev.shelfmark.catalogue.Segments.id;
import static dev.shelfmark.catalogue.Segments.to;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.shelfmark.catalogue.WatchedStore.Fate;
import dev.shelfmark.catalogue.rules.MetadataEvent;
import dev.shelfmark.catalogue.rules.WriteOutcome;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StateChangeReason;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.memory.InMemoryCatalogueStore;
import java.lang.reflect.Field;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

class SegmentCatalogueTest {

    private static final Executor OWN_THREAD = task -> new Thread(task).start();
    private static final Duration LONG = Duration.ofHours(1);
    private static final CatalogueSettings PATIENT =
            new CatalogueSettings(1_000_000, LONG, Duration.ZERO, LONG, Duration.ofSeconds(10));

    /** Checks the store before each answer, while the store is up. */
    private static final CatalogueSettings STRICT =
            new CatalogueSettings(1_000, Duration.ZERO, Duration.ZERO, LONG, Duration.ofSeconds(10));

    private final InMemoryCatalogueStore.Database database = WatchedStore.database();
    private final WatchedStore store = new WatchedStore(database, LONG);
    private final SegmentCatalogue broker = catalogue(store, PATIENT);
    private final SegmentCatalogue otherBroker = catalogue(new WatchedStore(database, LONG), PATIENT);

    private static SegmentCatalogue catalogue(WatchedStore store, CatalogueSettings settings) {
        return new SegmentCatalogue(store, settings, CatalogueListener.NONE, Runnable::run);
    }

    /** Returns a strict catalogue that leads the partition and has loaded it. */
    private SegmentCatalogue strict() {
        SegmentCatalogue strict = catalogue(store, STRICT);
        strict.onBecomeLeader(Set.of(PARTITION));
        list(strict);
        return strict;
    }

    private static List<WriteOutcome> write(SegmentCatalogue catalogue, MetadataEvent... events) {
        return catalogue.writer().write(PARTITION, TOPIC, List.of(events), Deadline.in(Duration.ofSeconds(5)));
    }

    private static Optional<UUID> lookup(SegmentCatalogue catalogue, int epoch, long offset) {
        return catalogue.lookupOr(PARTITION, epoch, offset, Optional::empty).map(SegmentRecord::segmentId);
    }

    private static List<UUID> list(SegmentCatalogue catalogue) {
        List<UUID> ids = new ArrayList<>();
        catalogue.list(PARTITION, SegmentRecord::segmentId).forEachRemaining(ids::add);
        return ids;
    }

    /** Returns the requests that the store receives during an action. */
    private List<String> requestsDuring(Runnable action) {
        store.asked.clear();
        action.run();
        return List.copyOf(store.asked);
    }

    @Test
    void aCacheThatIsTooSmallIsReportedOnceWithTheDemandOfAllLedPartitions() {
        List<Long> warnings = new ArrayList<>();
        CatalogueListener listener = new CatalogueListener() {
            @Override
            public void cacheIsTooSmall(long needed, long capacity) {
                warnings.add(needed);
            }
        };
        SegmentCatalogue small = new SegmentCatalogue(store, STRICT, listener, Runnable::run);
        List<MetadataEvent> uploads = IntStream.range(0, 242)
                .<MetadataEvent>mapToObj(i -> add(i, i * 10L, i * 10L + 9))
                .toList();
        List<PartitionKey> keys = IntStream.range(0, 6)
                .mapToObj(number -> new PartitionKey(PARTITION.clusterId(), PARTITION.topicId(), number))
                .toList();
        keys.forEach(key -> otherBroker.writer().write(key, TOPIC, uploads, Deadline.in(LONG)));
        small.onBecomeLeader(Set.copyOf(keys.subList(0, 4)));
        keys.forEach(key -> small.list(key, Function.identity()));
        assertThat(small.cacheDemand()).as("other partitions do not count").isEqualTo(1);
        assertThat(warnings).isEmpty();

        small.onBecomeLeader(Set.copyOf(keys));
        for (int cycle = 0; cycle < 3; cycle++) {
            keys.forEach(key -> small.list(key, Function.identity()));
        }

        assertThat(warnings).containsExactly(1_500L);
        assertThat(small.cacheDemand()).isEqualTo(1.5);
        small.onBecomeFollower(Set.copyOf(keys.subList(0, 3)));
        assertThat(small.cacheDemand()).isEqualTo(0.75);
    }

    @Nested
    class LedPartition {

        @BeforeEach
        void onBecomeLeader() {
            write(broker, add(1, 0, 9), finish(1), add(2, 10, 19));
            broker.onBecomeLeader(Set.of(PARTITION));
        }

        @Test
        void isLoadedOnceAndThenServedFromTheCache() {
            assertThat(requestsDuring(() -> list(broker))).containsExactly("All");

            assertThat(requestsDuring(() -> {
                        for (int i = 0; i < 100; i++) {
                            assertThat(lookup(broker, 0, 5)).contains(id(1));
                            assertThat(lookup(broker, 0, 15)).isEmpty();
                            assertThat(list(broker)).containsExactly(id(1), id(2));
                            assertThat(broker.highestOffset(PARTITION, 0)).contains(9L);
                            assertThat(broker.nextWithTxnIndex(PARTITION, 0, 0, SegmentRecord::segmentId))
                                    .contains(id(1));
                            assertThat(broker.sizeInBytes(PARTITION, 0)).isEqualTo(203);
                            assertThat(broker.cachedSegments()).isEqualTo(2);
                        }
                    }))
                    .isEmpty();
        }

        @Test
        void servesItsFirstLookupWithoutWaitingForTheFullLoad() {
            assertThat(requestsDuring(() -> assertThat(lookup(broker, 0, 5)).contains(id(1))))
                    .containsExactly("Holding", "All");
            assertThat(requestsDuring(() -> lookup(broker, 0, 5))).isEmpty();
        }

        @Test
        void isNotPreloadedIfItWouldEvictOtherPartitions() {
            SegmentCatalogue small =
                    catalogue(store, new CatalogueSettings(1, LONG, Duration.ZERO, LONG, Duration.ofSeconds(10)));
            small.onBecomeLeader(Set.of(PARTITION));
            for (int i = 0; i < 2; i++) {
                assertThat(requestsDuring(() -> assertThat(lookup(small, 0, 5)).contains(id(1))))
                        .containsExactly("Holding");
            }
        }

        @Test
        void isServedEvenIfABackgroundTaskCannotStart() {
            AtomicBoolean ends = new AtomicBoolean();
            SegmentCatalogue hurried = new SegmentCatalogue(
                    store,
                    new CatalogueSettings(1_000_000, Duration.ZERO, Duration.ZERO, LONG, Duration.ofSeconds(10)),
                    CatalogueListener.NONE,
                    task -> {
                        if (!ends.get()) {
                            throw new LinkageError("no thread for it");
                        }
                        task.run();
                    });
            PartitionKey other = new PartitionKey("cluster-a", new UUID(1, 2), 4);
            hurried.onBecomeLeader(Set.of(PARTITION, other));
            for (int i = 0; i < 2; i++) {
                assertThat(requestsDuring(() -> assertThat(hurried.lookupOr(PARTITION, 0, 5, Optional::empty)
                                        .map(SegmentRecord::segmentId))
                                .contains(id(1))))
                        .containsExactly("Holding");
            }
            list(hurried);
            hurried.list(other, Function.identity());
            store.down = true;
            assertThat(list(hurried)).containsExactly(id(1), id(2));
            store.down = false;

            ends.set(true);
            hurried.invalidateCache();
            assertThat(requestsDuring(() -> lookup(hurried, 0, 5)))
                    .startsWith("Holding")
                    .endsWith("All");
        }

        @Test
        void isNotServedFromTheCacheOnceFollowedStoppedOrInvalidated() {
            for (Runnable change : List.<Runnable>of(
                    () -> broker.onBecomeFollower(Set.of(PARTITION)),
                    () -> broker.onStopPartitions(Set.of(PARTITION)),
                    broker::invalidateCache)) {
                store.down = false;
                broker.onBecomeLeader(Set.of(PARTITION));
                list(broker);
                change.run();
                store.down = true;

                assertUnanswered(broker);
            }
        }

        @Test
        void showsItsOwnWritesWithoutReadingTheStore() {
            list(broker);

            assertThat(requestsDuring(() -> write(broker, finish(2)))).containsExactly("commit of 1");
            assertThat(requestsDuring(() -> {
                        assertThat(lookup(broker, 0, 15)).contains(id(2));
                        assertThat(broker.highestOffset(PARTITION, 0)).contains(19L);
                    }))
                    .isEmpty();
        }

        @Test
        void canBeReloadedByAnotherThreadAfterAWrite() {
            SegmentCatalogue strict = strict();
            write(strict, finish(2));

            write(otherBroker, add(3, 20, 29), finish(3));

            assertThat(CompletableFuture.supplyAsync(() -> lookup(strict, 0, 25), OWN_THREAD)
                            .join())
                    .contains(id(3));
        }

        @Test
        void isReloadedAfterAnotherBrokersCommit() {
            SegmentCatalogue strict = strict();

            write(otherBroker, finish(2));
            write(otherBroker, to(1, SegmentState.DELETE_SEGMENT_STARTED), to(1, SegmentState.DELETE_SEGMENT_FINISHED));

            assertThat(requestsDuring(() -> assertThat(list(strict)).containsExactly(id(2))))
                    .containsExactly("ChangedSince", "All");
            assertThat(lookup(strict, 0, 5)).isEmpty();
            assertThat(lookup(strict, 0, 15)).contains(id(2));
        }

        @Test
        void isReloadedWhenOtherCommitsHaveReusedALostVersion() {
            SegmentCatalogue strict = strict();
            replaceHistoryByOneOfTheSameLength();

            assertThat(list(strict)).containsExactly(id(1), id(3));
        }

        @Test
        void rejectsAWriteBasedOnALostVersion() {
            list(broker);
            replaceHistoryByOneOfTheSameLength();

            assertThat(write(broker, finish(2))).hasOnlyElementsOfType(WriteOutcome.Refused.class);
        }

        private void replaceHistoryByOneOfTheSameLength() {
            store.reference = new WatchedStore(WatchedStore.database(), LONG).reference;
            write(catalogue(store, PATIENT), add(1, 0, 9), finish(1), add(3, 10, 19));
        }

        @Test
        void isNotReloadedWhenAReaderSeesALocalCommitBeforeItsResponse() {
            SegmentCatalogue strict = strict();
            store.afterCommit = () -> assertThat(lookup(strict, 0, 15)).contains(id(2));

            assertThat(requestsDuring(() -> write(strict, finish(2)))).containsExactly("commit of 1", "ChangedSince");
        }

        @Test
        void isCheckedAgainAfterAReelection() {
            list(broker);
            write(otherBroker, finish(2));

            broker.onBecomeLeader(Set.of(PARTITION));

            assertThat(requestsDuring(() -> assertThat(lookup(broker, 0, 15)).contains(id(2))))
                    .containsExactly("ChangedSince", "All");
        }

        @Test
        void isReloadedWhenASegmentWasDeletedAndPurgedBetweenTwoChecks() {
            WatchedStore forgetful = new WatchedStore(database, Duration.ofMillis(-1));
            list(broker);
            deletion(1).forEach(event -> write(otherBroker, event));
            assertThat(forgetful.purgeDeleted(PARTITION.clusterId(), 10)).isEqualTo(1);

            broker.onBecomeLeader(Set.of(PARTITION));

            assertThat(requestsDuring(() -> assertThat(list(broker)).containsExactly(id(2))))
                    .containsExactly("ChangedSince", "All");
        }

        @Test
        void discardsAPartialLoad() {
            WatchedStore forgetful = new WatchedStore(database, Duration.ofMillis(-1));
            SegmentCatalogue strict = catalogue(
                    store,
                    new CatalogueSettings(1_000, Duration.ZERO, Duration.ZERO, Duration.ZERO, Duration.ofSeconds(10)));
            strict.onBecomeLeader(Set.of(PARTITION));
            write(strict, add(3, 20, 29));
            list(strict);
            forget(forgetful, 3);
            store.beforeNextSegment = () -> {
                throw new StoreException.Unavailable("cut", null);
            };
            assertUnanswered(strict);
            store.beforeNextSegment = () -> {};

            // As many segments are purged as the load missed, so the count alone would match.
            forget(forgetful, 1);

            assertThat(list(strict)).containsExactly(id(2));
        }

        private void forget(WatchedStore forgetful, int segment) {
            deletion(segment).forEach(event -> write(otherBroker, event));
            assertThat(forgetful.purgeDeleted(PARTITION.clusterId(), 10)).isEqualTo(1);
        }

        @Test
        void isServedFromTheCacheWhileTheStoreIsDown() {
            list(broker);
            SegmentCatalogue hasty = strict();
            store.down = true;

            assertThat(lookup(hasty, 0, 5)).contains(id(1));
            assertThat(list(hasty)).containsExactly(id(1), id(2));
        }

        @Test
        void staysFreshWhenAnotherPartitionIsUnreadable() {
            PartitionKey damaged = new PartitionKey(PARTITION.clusterId(), PARTITION.topicId(), 99);
            otherBroker
                    .writer()
                    .write(damaged, TOPIC, List.of(add(1, 0, 9), finish(1)), Deadline.in(Duration.ofSeconds(5)));
            WatchedStore half = new WatchedStore(database, LONG) {
                @Override
                public PartitionSummary read(PartitionKey key, Selection selection, Consumer<SegmentRecord> segments) {
                    if (key.equals(damaged) && selection instanceof Selection.All) {
                        throw new StoreException.Corrupt("a row is inconsistent", null);
                    }
                    return super.read(key, selection, segments);
                }
            };
            SegmentCatalogue fresh = catalogue(half, STRICT);
            fresh.onBecomeLeader(Set.of(PARTITION, damaged));
            assertThat(list(fresh)).containsExactly(id(1), id(2));
            write(otherBroker, add(3, 20, 29));

            fresh.lookupOr(damaged, 0, 5, Optional::empty);

            assertThat(list(fresh)).containsExactly(id(1), id(2), id(3));
        }

        /** As when its last commit is only partly visible, or its key is throttled. */
        @Test
        void staysFreshWhenAnotherPartitionIsThrottled() {
            PartitionKey hot = new PartitionKey(PARTITION.clusterId(), PARTITION.topicId(), 99);
            AtomicBoolean throttled = new AtomicBoolean();
            WatchedStore half = new WatchedStore(database, LONG) {
                @Override
                public PartitionSummary read(PartitionKey key, Selection selection, Consumer<SegmentRecord> segments) {
                    if (key.equals(hot) && throttled.get()) {
                        throw new StoreException.Unavailable("throttled", null);
                    }
                    return super.read(key, selection, segments);
                }
            };
            SegmentCatalogue fresh = bothHeld(half, hot);
            throttled.set(true);
            write(otherBroker, add(3, 20, 29));

            assertThat(count(fresh, hot)).as("answered from memory").isOne();
            assertThat(list(fresh)).containsExactly(id(1), id(2), id(3));
            int asked = half.asked.size();
            assertThat(count(fresh, hot)).isOne();
            assertThat(half.asked).as("not tried again at once").hasSize(asked);
        }

        @Test
        void staysFreshWhenAnotherPartitionLoadsSlowly() throws Exception {
            PartitionKey large = new PartitionKey(PARTITION.clusterId(), PARTITION.topicId(), 99);
            AtomicBoolean slow = new AtomicBoolean();
            CountDownLatch reading = new CountDownLatch(1);
            CountDownLatch go = new CountDownLatch(1);
            WatchedStore half = new WatchedStore(database, LONG) {
                @Override
                public PartitionSummary read(PartitionKey key, Selection selection, Consumer<SegmentRecord> segments) {
                    if (key.equals(large) && slow.get()) {
                        reading.countDown();
                        try {
                            assertThat(go.await(10, TimeUnit.SECONDS)).isTrue();
                        } catch (InterruptedException e) {
                            throw new IllegalStateException(e);
                        }
                    }
                    return super.read(key, selection, segments);
                }
            };
            SegmentCatalogue fresh = bothHeld(half, large);
            slow.set(true);
            CompletableFuture<Long> reader = CompletableFuture.supplyAsync(() -> count(fresh, large), OWN_THREAD);
            assertThat(reading.await(10, TimeUnit.SECONDS)).isTrue();
            write(otherBroker, add(3, 20, 29));

            assertThat(count(fresh, large)).as("answered from memory").isOne();
            assertThat(list(fresh)).containsExactly(id(1), id(2), id(3));
            go.countDown();
            assertThat(reader.get(10, TimeUnit.SECONDS)).isOne();
        }

        /** As when the network drops all packets: the first timeout spares later readers the wait. */
        @Test
        void isServedFromTheCacheWithoutWaitingOnceAnotherReadHasTimedOut() throws Exception {
            PartitionKey other = new PartitionKey(PARTITION.clusterId(), PARTITION.topicId(), 99);
            CountDownLatch reading = new CountDownLatch(1);
            CountDownLatch end = new CountDownLatch(1);
            SegmentCatalogue fresh = bothHeld(store, other, OWN_THREAD);
            store.beforeRead = () -> {
                reading.countDown();
                try {
                    assertThat(end.await(30, TimeUnit.SECONDS)).isTrue();
                } catch (InterruptedException e) {
                    throw new IllegalStateException(e);
                }
            };
            CompletableFuture<Long> reader = CompletableFuture.supplyAsync(() -> count(fresh, other), OWN_THREAD);
            assertThat(reading.await(10, TimeUnit.SECONDS)).isTrue();
            assertThat(count(fresh, other)).isOne();

            CompletableFuture<List<UUID>> spared = CompletableFuture.supplyAsync(() -> list(fresh), OWN_THREAD);
            assertThat(spared.get(10, TimeUnit.SECONDS)).containsExactly(id(1), id(2));
            end.countDown();
            assertThat(reader.get(10, TimeUnit.SECONDS)).isOne();
        }

        /** A broker that checks the store for each read, with both partitions cached. */
        private SegmentCatalogue bothHeld(WatchedStore half, PartitionKey other) {
            return bothHeld(half, other, Runnable::run);
        }

        private SegmentCatalogue bothHeld(WatchedStore half, PartitionKey other, Executor background) {
            otherBroker.writer().write(other, TOPIC, List.of(add(1, 0, 9)), Deadline.in(Duration.ofSeconds(5)));
            SegmentCatalogue fresh = new SegmentCatalogue(half, STRICT, CatalogueListener.NONE, background);
            fresh.onBecomeLeader(Set.of(PARTITION, other));
            assertThat(list(fresh)).containsExactly(id(1), id(2));
            assertThat(count(fresh, other)).isOne();
            return fresh;
        }

        private static long count(SegmentCatalogue catalogue, PartitionKey key) {
            long count = 0;
            for (Iterator<UUID> each = catalogue.list(key, SegmentRecord::segmentId); each.hasNext(); each.next()) {
                count++;
            }
            return count;
        }

        @Test
        void staysFreshWhenAnotherPartitionsReaderIsInterrupted() throws Exception {
            PartitionKey other = new PartitionKey(PARTITION.clusterId(), PARTITION.topicId(), 99);
            SegmentCatalogue fresh = strict();
            fresh.onBecomeLeader(Set.of(other));
            write(otherBroker, add(3, 20, 29));

            CompletableFuture<Throwable> failure = new CompletableFuture<>();
            Thread cancelled = new Thread(() -> {
                Thread.currentThread().interrupt();
                failure.complete(catchThrowable(() -> fresh.list(other, SegmentRecord::segmentId)));
            });
            cancelled.start();
            assertThat(failure.get(10, TimeUnit.SECONDS)).isInstanceOf(StoreException.class);

            assertThat(list(fresh)).containsExactly(id(1), id(2), id(3));
        }

        @Test
        void isNotServedFromTheCacheBeyondTheOutageLimit() {
            SegmentCatalogue strict = catalogue(
                    store,
                    new CatalogueSettings(1_000, Duration.ZERO, Duration.ZERO, Duration.ZERO, Duration.ofSeconds(10)));
            strict.onBecomeLeader(Set.of(PARTITION));
            list(strict);
            store.down = true;

            assertUnanswered(strict);
        }

        @Test
        void isNotServedFromACacheLoadedBeforeTheElection() {
            broker.onBecomeFollower(Set.of(PARTITION));
            list(broker);
            broker.onBecomeLeader(Set.of(PARTITION));
            store.down = true;

            assertUnanswered(broker);
        }

        @Test
        void isNotServedFromTheCacheAfterACommitWithAnUnknownOutcome() {
            list(broker);
            store.fates.add(Fate.ANSWER_LOST);
            store.beforeCommit = () -> store.beforeRead = () -> store.down = true;
            assertThatThrownBy(() -> broker.writer()
                            .write(PARTITION, TOPIC, List.of(finish(2)), Deadline.in(Duration.ofMillis(50))))
                    .isInstanceOf(StoreException.class);

            assertUnanswered(broker);
        }

        @Test
        void isNotServedFromTheCacheOnceAConflictHasRevealedAnotherWriter() {
            list(broker);
            write(otherBroker, add(3, 20, 29));
            store.afterCommit = () -> store.down = true;
            assertThatThrownBy(() -> writeOnce(finish(2))).isInstanceOf(StoreException.Unavailable.class);

            assertUnanswered(broker);
        }

        @Test
        void isServedFromTheCacheAfterACommitThatWasNeverSent() {
            list(broker);
            store.down = true;
            assertThatThrownBy(() -> writeOnce(finish(2))).isInstanceOf(StoreException.Unavailable.class);

            assertThat(lookup(broker, 0, 5)).contains(id(1));
        }

        private void writeOnce(MetadataEvent event) {
            broker.writer().write(PARTITION, TOPIC, List.of(event), Deadline.in(Duration.ZERO));
        }

        @Test
        void isNotServedFromTheCacheOnceAReadHasFoundItDamaged() {
            SegmentCatalogue strict = strict();
            write(otherBroker, finish(2));
            store.lost = Set.of(id(1));
            assertThatThrownBy(() -> list(strict)).isInstanceOf(StoreException.Corrupt.class);
            store.down = true;

            assertUnanswered(strict);
        }

        @Test
        void isNotServedFromTheCacheOnceAWriteHasFoundItDamaged() {
            list(broker);
            store.beforeRead = () -> {
                throw new StoreException.Corrupt("a row is unreadable", null);
            };
            assertThatThrownBy(() -> write(broker, finish(1))).isInstanceOf(StoreException.Corrupt.class);

            assertThatThrownBy(() -> list(broker)).isInstanceOf(StoreException.Corrupt.class);
        }

        @Test
        void isNotServedFromTheCacheAfterACommitThrowsAnError() {
            list(broker);
            store.afterCommit = () -> {
                throw new LinkageError("nothing that the store knows of");
            };
            assertThat(catchThrowable(() -> write(broker, finish(2)))).isInstanceOf(LinkageError.class);

            store.down = true;
            assertUnanswered(broker);
            store.down = false;
            assertThat(lookup(broker, 0, 15)).contains(id(2));
        }

        /** The load holds the partition's lock, and its result would count as fresh for an hour. */
        @Test
        void showsItsOwnCommitThatWasAcknowledgedDuringALoad() throws Exception {
            CountDownLatch half = new CountDownLatch(1);
            CountDownLatch goOn = new CountDownLatch(1);
            List<CompletableFuture<List<UUID>>> loads = new ArrayList<>();
            store.beforeCommit = () -> {
                store.beforeNextSegment = () -> {
                    half.countDown();
                    await(goOn);
                };
                loads.add(CompletableFuture.supplyAsync(() -> list(broker), OWN_THREAD));
                await(half);
            };

            assertThat(write(broker, finish(2))).containsExactly(new WriteOutcome.Done(true));
            goOn.countDown();
            assertThat(loads).hasSize(1);
            loads.get(0).get(10, TimeUnit.SECONDS);

            assertThat(lookup(broker, 0, 15)).contains(id(2));
        }

        @Test
        void showsACommitWhoseResponseWasLostDuringALoad() throws Exception {
            CountDownLatch half = new CountDownLatch(1);
            CountDownLatch goOn = new CountDownLatch(1);
            store.beforeNextSegment = () -> {
                half.countDown();
                await(goOn);
            };
            Thread writer = Thread.currentThread();
            List<CompletableFuture<List<UUID>>> loads = new ArrayList<>();
            boolean[] decided = new boolean[1];
            store.beforeRead = () -> {
                if (Thread.currentThread() == writer) {
                    if (decided[0]) {
                        loads.add(CompletableFuture.supplyAsync(() -> list(broker), OWN_THREAD));
                        await(half);
                        // The delayed commit now reaches the store.
                        write(otherBroker, finish(2));
                    }
                    decided[0] = true;
                }
            };
            store.fates.add(Fate.LOST_ON_THE_WAY);
            assertThat(write(broker, finish(2))).containsExactly(new WriteOutcome.Done(true));
            goOn.countDown();
            assertThat(loads).hasSize(1);
            loads.get(0).get(10, TimeUnit.SECONDS);

            assertThat(lookup(broker, 0, 15)).contains(id(2));
        }

        @Test
        void isReloadedAfterIndexingAnotherBrokersCommitFails() throws Exception {
            LeaderEpochs epochs = LeaderEpochs.of(0, 20L);
            list(broker);
            write(otherBroker, new MetadataEvent.AddSegment(Segments.segment(3, 20, 29, epochs)));
            failsBecauseOf(epochs, () -> {
                broker.onBecomeLeader(Set.of(PARTITION));
                list(broker);
            });

            assertThat(list(broker)).containsExactly(id(1), id(2), id(3));
            assertThat(lookup(broker, 0, 5)).contains(id(1));
        }

        @Test
        void isReloadedAfterIndexingItsOwnCommitFails() throws Exception {
            LeaderEpochs epochs = LeaderEpochs.of(0, 20L);
            list(broker);
            failsBecauseOf(
                    epochs, () -> write(broker, new MetadataEvent.AddSegment(Segments.segment(3, 20, 29, epochs))));

            assertThat(list(broker)).containsExactly(id(1), id(2), id(3));
            write(broker, finish(2));
            assertThat(list(broker)).containsExactly(id(1), id(2), id(3));
            assertThat(lookup(broker, 0, 5)).contains(id(1));
        }

        /** Simulates an OutOfMemoryError while an index is built: every access to the epochs fails meanwhile. */
        private void failsBecauseOf(LeaderEpochs epochs, Runnable action) throws ReflectiveOperationException {
            Field field = LeaderEpochs.class.getDeclaredField("epochs");
            field.setAccessible(true);
            Object right = field.get(epochs);
            field.set(epochs, new int[0]);
            assertThat(catchThrowable(action::run)).isInstanceOf(ArrayIndexOutOfBoundsException.class);
            field.set(epochs, right);
        }

        @Test
        void isServedFromTheCacheWhenOnlyACopyStartHasAnUnknownOutcome() {
            list(broker);
            store.fates.add(Fate.ANSWER_LOST);
            store.beforeCommit = () -> store.beforeRead = () -> store.down = true;
            assertThatThrownBy(() -> broker.writer()
                            .write(PARTITION, TOPIC, List.of(add(7, 70, 79)), Deadline.in(Duration.ofMillis(50))))
                    .isInstanceOf(StoreException.class);

            assertThat(lookup(broker, 0, 5)).contains(id(1));
        }

        @Test
        void showsACopyStartWhoseResponseWasLost() {
            list(broker);
            store.fates.add(Fate.ANSWER_LOST);

            assertThat(write(broker, add(7, 70, 79))).hasOnlyElementsOfType(WriteOutcome.Done.class);
            assertThat(list(broker)).containsExactly(id(1), id(2), id(7));
        }

        @Test
        void isNotServedFromTheCacheWhenACopyFinishHasAnUnknownOutcome() {
            list(broker);
            store.fates.add(Fate.ANSWER_LOST);
            store.beforeCommit = () -> store.beforeRead = () -> store.down = true;
            assertThatThrownBy(() -> broker.writer()
                            .write(
                                    PARTITION,
                                    TOPIC,
                                    List.of(add(7, 70, 79), finish(7)),
                                    Deadline.in(Duration.ofMillis(50))))
                    .isInstanceOf(StoreException.class);

            assertUnanswered(broker);
        }

        @Test
        void addsASegmentWithoutReadingAndStillDetectsItsTombstone() {
            write(
                    broker,
                    finish(2),
                    to(2, SegmentState.DELETE_SEGMENT_STARTED),
                    to(2, SegmentState.DELETE_SEGMENT_FINISHED));
            list(broker);

            assertThat(requestsDuring(() ->
                            assertThat(write(broker, add(7, 70, 79))).containsExactly(new WriteOutcome.Done(true))))
                    .containsExactly("commit of 1");
            assertThat(requestsDuring(() -> assertThat(write(broker, add(2, 10, 19)))
                            .doesNotHaveAnyElementsOfTypes(WriteOutcome.Done.class)))
                    .containsExactly("commit of 1", "ById of 1");
            assertThat(list(broker)).containsExactly(id(1), id(7));
        }
    }

    @Nested
    class UnledPartition {

        @Test
        void isServedFromTheStoreWithoutAFullLoad() {
            write(otherBroker, add(1, 0, 9), finish(1));

            assertThat(requestsDuring(() -> {
                        assertThat(lookup(broker, 0, 5)).contains(id(1));
                        assertThat(broker.highestOffset(PARTITION, 0)).contains(9L);
                        assertThat(broker.nextWithTxnIndex(PARTITION, 0, 0, SegmentRecord::segmentId))
                                .contains(id(1));
                    }))
                    .containsExactly("Holding", "SummaryOnly", "WithTxnIndex");
        }

        @Test
        void isLookedUpWithoutReadingFailedUploads() {
            write(otherBroker, add(1, 0, 9), add(2, 0, 9), add(3, 0, 9), finish(3));
            store.beforeNextSegment = () -> {
                throw new AssertionError("more than one segment was read");
            };

            assertThat(lookup(broker, 0, 5)).contains(id(3));
        }

        /** "No segment" would make a consumer skip the records, or begin again. */
        @Test
        void failsALookupIfATieredSegmentsRecordIsLost() {
            write(otherBroker, add(1, 0, 9), finish(1), add(2, 10, 19), finish(2), add(3, 20, 29), finish(3));
            store.lost = Set.of(id(2));

            assertThat(lookup(broker, 0, 5)).contains(id(1));
            assertThatThrownBy(() -> lookup(broker, 0, 15)).isInstanceOf(StoreException.Corrupt.class);
            assertThatThrownBy(() -> broker.nextWithTxnIndex(PARTITION, 0, 10, SegmentRecord::segmentId))
                    .as("the lost segment may abort a transaction")
                    .isInstanceOf(StoreException.Corrupt.class);
            assertThat(requestsDuring(() -> assertThat(lookup(broker, 0, 30)).isEmpty()))
                    .containsExactly("Holding");
        }

        @Test
        void findsASegmentInTheFullLoadThatTheFirstReadHasMissed() {
            write(otherBroker, add(1, 0, 9), finish(1));
            store.beforeRead = () -> store.lost = store.asked.contains("All") ? Set.of() : Set.of(id(1));

            assertThat(lookup(broker, 0, 5)).contains(id(1));
        }

        @Test
        void failsALookupOfTheHighestOffsetIfItsRecordIsLost() {
            write(otherBroker, add(1, 0, 9), finish(1), add(2, 10, 19), finish(2));
            store.lost = Set.of(id(2));

            assertThatThrownBy(() -> lookup(broker, 0, 19)).isInstanceOf(StoreException.Corrupt.class);
        }

        @Test
        void showsAnotherBrokersCommitAtOnceEvenWhenCached() {
            write(otherBroker, add(1, 0, 9), finish(1));
            list(broker);

            write(otherBroker, add(2, 10, 19), finish(2));

            assertThat(requestsDuring(() -> assertThat(lookup(broker, 0, 15)).contains(id(2))))
                    .containsExactly("ChangedSince", "All");
        }

        @ParameterizedTest
        @ValueSource(booleans = {false, true})
        void isNeverServedWhileTheStoreIsDown(boolean held) {
            write(broker, add(1, 0, 9), finish(1));
            if (held) {
                list(broker);
            }
            store.down = true;

            assertUnanswered(broker);
        }

        @Test
        void findsADistantTransactionIndexInFewPages() {
            List<MetadataEvent> events = new ArrayList<>();
            for (int i = 0; i < 300; i++) {
                events.add(add(i, i * 10L, i * 10L + 9, Map.of(i < 299 ? 0 : 1, i * 10L)));
                events.add(finish(i));
            }
            write(broker, events.toArray(new MetadataEvent[0]));

            assertThat(requestsDuring(
                            () -> assertThat(broker.nextWithTxnIndex(PARTITION, 1, 0, SegmentRecord::segmentId))
                                    .contains(id(299))))
                    .hasSize(5)
                    .containsOnly("WithTxnIndex");
            assertThat(broker.nextWithTxnIndex(PARTITION, 2, 0, SegmentRecord::segmentId))
                    .isEmpty();
        }

        @Test
        void stopsSearchingForATransactionIndexWhereTheEpochEnds() {
            List<MetadataEvent> events = new ArrayList<>();
            for (int i = 0; i < 1_000; i++) {
                int epoch = i < 10 ? 0 : 2;
                events.add(add(i, i * 10L, i * 10L + 9, Map.of(epoch, i * 10L)));
                events.add(finish(i));
            }
            write(broker, events.toArray(new MetadataEvent[0]));

            assertThat(requestsDuring(() -> {
                        assertThat(broker.nextWithTxnIndex(PARTITION, 0, 95, SegmentRecord::segmentId))
                                .contains(id(9));
                        assertThat(broker.nextWithTxnIndex(PARTITION, 0, 100, SegmentRecord::segmentId))
                                .isEmpty();
                        assertThat(broker.nextWithTxnIndex(PARTITION, 1, 100, SegmentRecord::segmentId))
                                .isEmpty();
                        assertThat(broker.nextWithTxnIndex(PARTITION, 2, 100, SegmentRecord::segmentId))
                                .contains(id(10));
                    }))
                    .hasSize(4)
                    .containsOnly("WithTxnIndex");
        }
    }

    @Nested
    class Write {

        @Test
        void isAppliedOnceWhetherTheRequestOrTheResponseIsLost() {
            for (Fate fate : Fate.values()) {
                for (boolean held : new boolean[] {false, true}) {
                    PartitionKey key = new PartitionKey("cluster-" + fate, new UUID(7, 7), held ? 1 : 0);
                    if (held) {
                        broker.onBecomeLeader(Set.of(key));
                        broker.list(key, Function.identity());
                    }
                    broker.writer().write(key, TOPIC, List.of(add(1, 0, 9)), Deadline.in(Duration.ofSeconds(5)));
                    store.fates.add(fate);

                    assertThat(broker.writer()
                                    .write(key, TOPIC, List.of(finish(1)), Deadline.in(Duration.ofSeconds(5))))
                            .hasOnlyElementsOfType(WriteOutcome.Done.class);

                    assertThat(store.fates).isEmpty();
                    assertThat(broker.lookupOr(key, 0, 5, Optional::empty).map(SegmentRecord::version))
                            .contains(2L);
                    assertThat(store.reference
                                    .read(key, new Selection.SummaryOnly(), segment -> {})
                                    .withStamp(0))
                            .isEqualTo(summary(2, 1, 9, Map.of(0, 9L)));
                }
            }
        }

        @ParameterizedTest
        @ValueSource(booleans = {false, true})
        void confirmsSeveralSegmentTransitionsAfterALostResponse(boolean held) {
            if (held) {
                broker.onBecomeLeader(Set.of(PARTITION));
                list(broker);
            }
            store.fates.add(Fate.ANSWER_LOST);

            assertThat(write(broker, add(1, 0, 9), finish(1))).hasOnlyElementsOfType(WriteOutcome.Done.class);

            assertThat(store.fates).isEmpty();
            assertThat(list(broker)).containsExactly(id(1));
            assertThat(broker.lookupOr(PARTITION, 0, 5, Optional::empty).map(SegmentRecord::version))
                    .contains(2L);
        }

        @Test
        void confirmsSeveralPartitionDeletionStepsAfterALostResponse() {
            store.fates.add(Fate.ANSWER_LOST);

            assertThat(write(
                            broker,
                            deletePartition(PartitionDeletion.DELETE_PARTITION_MARKED),
                            deletePartition(PartitionDeletion.DELETE_PARTITION_STARTED)))
                    .containsExactly(new WriteOutcome.Done(true), new WriteOutcome.Done(true));
            assertThat(store.fates).isEmpty();
        }

        private static MetadataEvent deletePartition(PartitionDeletion state) {
            return new MetadataEvent.DeletePartition(state, 1, 1);
        }

        @Test
        void isValidatedAgainAfterAVersionConflict() {
            write(broker, add(1, 0, 9));
            broker.onBecomeLeader(Set.of(PARTITION));
            list(broker);
            store.beforeCommit = () -> {
                store.beforeCommit = () -> {};
                write(otherBroker, to(1, SegmentState.DELETE_SEGMENT_STARTED));
            };

            assertThat(write(broker, finish(1))).hasOnlyElementsOfType(WriteOutcome.Refused.class);
            assertThat(lookup(broker, 0, 5)).isEmpty();
        }

        @Test
        void isValidatedAgainstTheStoreBeforeAStaleCacheRefusesIt() {
            broker.onBecomeLeader(Set.of(PARTITION));
            list(broker);
            write(otherBroker, add(1, 0, 9));

            assertThat(write(broker, finish(1))).containsExactly(new WriteOutcome.Done(true));
            assertThat(lookup(broker, 0, 5)).contains(id(1));
        }

        @Test
        void groupsManyEventsIntoFewCommitsInOrder() {
            List<MetadataEvent> events = new ArrayList<>();
            for (int i = 0; i < 150; i++) {
                events.add(add(i, 0, 9));
                events.add(finish(i));
            }

            assertThat(requestsDuring(() -> write(broker, events.toArray(new MetadataEvent[0]))))
                    .containsExactly(
                            "ById of 0", "commit of 50", "ById of 0", "commit of 50", "ById of 0", "commit of 50");
            assertThat(lookup(broker, 0, 5)).contains(id(149));
        }

        @Test
        void readsANewSegmentsRecordOnlyAfterAConflict() {
            write(otherBroker, add(1, 0, 9), finish(1));

            assertThat(requestsDuring(() -> assertThat(write(broker, add(1, 0, 9), add(2, 10, 19)))
                            .satisfiesExactly(
                                    outcome -> assertThat(outcome).isInstanceOf(WriteOutcome.Refused.class),
                                    outcome -> assertThat(outcome).isEqualTo(new WriteOutcome.Done(true)))))
                    .containsExactly("ById of 0", "commit of 2", "ById of 2", "commit of 1");

            deletion(1).forEach(event -> write(otherBroker, event));
            assertThat(write(broker, add(1, 0, 9), finish(1))).hasOnlyElementsOfType(WriteOutcome.Refused.class);
        }

        @Test
        void readsTheStoredSegmentWhenItsAddIsRefused() {
            write(otherBroker, add(1, 0, 9), finish(1), deletePartition(PartitionDeletion.DELETE_PARTITION_MARKED));
            write(otherBroker, deletePartition(PartitionDeletion.DELETE_PARTITION_STARTED));
            write(otherBroker, deletePartition(PartitionDeletion.DELETE_PARTITION_FINISHED));

            assertThat(write(broker, add(1, 0, 9), to(1, SegmentState.DELETE_SEGMENT_STARTED)))
                    .satisfiesExactly(
                            outcome -> assertThat(outcome).isInstanceOf(WriteOutcome.Refused.class),
                            outcome -> assertThat(outcome).isEqualTo(new WriteOutcome.Done(true)));
        }

        @Test
        void readsOnlyTheSegmentsThatItUpdates() {
            write(otherBroker, add(1, 0, 9));

            assertThat(requestsDuring(() -> assertThat(write(broker, add(2, 10, 19), finish(1), finish(2)))
                            .containsOnly(new WriteOutcome.Done(true))))
                    .containsExactly("ById of 1", "commit of 2");
        }

        @Test
        void neverResurrectsADeletedSegment() {
            write(broker, add(1, 0, 9), finish(1));
            deletion(1).forEach(event -> write(broker, event));
            broker.onBecomeLeader(Set.of(PARTITION));
            list(broker);

            assertThat(write(broker, add(1, 0, 9))).hasOnlyElementsOfType(WriteOutcome.Refused.class);
            assertThat(write(broker, to(1, SegmentState.DELETE_SEGMENT_STARTED)))
                    .hasOnlyElementsOfType(WriteOutcome.Ignored.class);
            assertThat(list(broker)).isEmpty();
            assertThat(broker.highestOffset(PARTITION, 0)).contains(9L);
        }

        @Test
        void failsAtItsDeadline() {
            store.down = true;

            assertThatThrownBy(() -> broker.writer()
                            .write(PARTITION, TOPIC, List.of(add(1, 0, 9)), Deadline.in(Duration.ofMillis(80))))
                    .isInstanceOf(StoreException.Unavailable.class);
        }
    }

    @Nested
    class HighestOffsets {

        @Test
        void coverEachEpochToItsEndAndSurviveDeletion() {
            write(broker, add(1, 0, 100, Map.of(0, 0L, 1, 50L, 2, 80L)));
            assertThat(broker.highestOffset(PARTITION, 2)).isEmpty();

            write(broker, finish(1));
            deletion(1).forEach(event -> write(broker, event));

            assertThat(broker.highestOffset(PARTITION, 0)).contains(49L);
            assertThat(broker.highestOffset(PARTITION, 1)).contains(79L);
            assertThat(broker.highestOffset(PARTITION, 2)).contains(100L);
            assertThat(broker.highestOffset(PARTITION, 3)).isEmpty();
        }

        /** Otherwise a leader would never upload these offsets again after tiering has been turned back on. */
        @Test
        void areWithdrawnWithTheLastSegmentOfATopicWhoseTieringEnds() {
            write(broker, add(1, 0, 9), finish(1), to(1, SegmentState.DELETE_SEGMENT_STARTED));

            write(
                    broker,
                    new MetadataEvent.UpdateSegment(
                            id(1),
                            SegmentState.DELETE_SEGMENT_FINISHED,
                            null,
                            1,
                            7_000,
                            StateChangeReason.TOPIC_DELETION));

            assertThat(broker.highestOffsets(PARTITION)).isEmpty();
        }

        @Test
        void areNeverLowered() {
            write(broker, add(1, 0, 100), finish(1), add(2, 0, 50), finish(2));

            assertThat(broker.highestOffset(PARTITION, 0)).contains(100L);
        }
    }

    @Nested
    class DeletionOfAPartition {

        @ParameterizedTest
        @ValueSource(booleans = {false, true})
        void failsReadsOnlyOnceItHasFinished(boolean led) {
            write(broker, add(1, 0, 9), finish(1));
            if (led) {
                broker.onBecomeLeader(Set.of(PARTITION));
                list(broker);
            }
            write(broker, new MetadataEvent.DeletePartition(PartitionDeletion.DELETE_PARTITION_MARKED, 1, 1_000));
            write(broker, new MetadataEvent.DeletePartition(PartitionDeletion.DELETE_PARTITION_STARTED, 1, 1_000));
            assertThat(lookup(broker, 0, 5)).contains(id(1));

            write(broker, new MetadataEvent.DeletePartition(PartitionDeletion.DELETE_PARTITION_FINISHED, 1, 1_000));

            assertThatThrownBy(() -> lookup(broker, 0, 5)).isInstanceOf(CatalogueException.PartitionDeleted.class);
            assertThatThrownBy(() -> list(broker)).isInstanceOf(CatalogueException.PartitionDeleted.class);
            assertThat(write(broker, add(2, 10, 19))).hasOnlyElementsOfType(WriteOutcome.Refused.class);
        }

        @ParameterizedTest
        @EnumSource(names = {"DELETE_PARTITION_STARTED", "DELETE_PARTITION_FINISHED"})
        void cannotSkipAState(PartitionDeletion skipping) {
            assertThat(write(broker, new MetadataEvent.DeletePartition(skipping, 1, 1_000)))
                    .hasOnlyElementsOfType(WriteOutcome.Refused.class);
        }
    }

    @Test
    void fiftyReadersLoadAPartitionOnce() throws Exception {
        write(broker, add(1, 0, 9), finish(1));
        broker.onBecomeLeader(Set.of(PARTITION));
        CountDownLatch loading = new CountDownLatch(1);
        CountDownLatch go = new CountDownLatch(1);
        store.beforeRead = () -> {
            loading.countDown();
            try {
                assertThat(go.await(10, TimeUnit.SECONDS)).isTrue();
            } catch (InterruptedException e) {
                throw new IllegalStateException(e);
            }
        };
        store.asked.clear();
        ExecutorService readers = Executors.newFixedThreadPool(50);
        try {
            List<Future<List<UUID>>> lists = new ArrayList<>();
            for (int i = 0; i < 50; i++) {
                lists.add(readers.submit(() -> list(broker)));
            }
            assertThat(loading.await(10, TimeUnit.SECONDS)).isTrue();
            go.countDown();
            for (Future<List<UUID>> each : lists) {
                assertThat(each.get(10, TimeUnit.SECONDS)).containsExactly(id(1));
            }
        } finally {
            readers.shutdownNow();
        }
        assertThat(store.asked).containsExactly("All");
    }

    @Test
    void aReaderTimesOutWaitingForAnotherReader() throws Exception {
        write(broker, add(1, 0, 9), finish(1));
        SegmentCatalogue impatient = catalogue(
                store,
                new CatalogueSettings(1_000, Duration.ZERO, Duration.ZERO, Duration.ZERO, Duration.ofMillis(50)));
        CountDownLatch reading = new CountDownLatch(1);
        CountDownLatch go = new CountDownLatch(1);
        store.beforeRead = () -> {
            reading.countDown();
            try {
                assertThat(go.await(10, TimeUnit.SECONDS)).isTrue();
            } catch (InterruptedException e) {
                throw new IllegalStateException(e);
            }
        };
        CompletableFuture<List<UUID>> slow = CompletableFuture.supplyAsync(() -> list(impatient), OWN_THREAD);
        assertThat(reading.await(10, TimeUnit.SECONDS)).isTrue();

        assertThatThrownBy(() -> list(impatient)).isInstanceOf(CatalogueException.TimedOut.class);

        go.countDown();
        assertThat(slow.get(10, TimeUnit.SECONDS)).containsExactly(id(1));
    }

    @Test
    void theCacheStaysWithinItsLimit() {
        SegmentCatalogue small =
                catalogue(store, new CatalogueSettings(1_000, LONG, Duration.ZERO, LONG, Duration.ofSeconds(10)));
        for (int partition = 0; partition < 20; partition++) {
            PartitionKey key = new PartitionKey("c", new UUID(9, 9), partition);
            small.onBecomeLeader(Set.of(key));
            List<MetadataEvent> events = new ArrayList<>();
            for (int i = 0; i < 300; i++) {
                events.add(add(i, i * 10L, i * 10L + 9));
            }
            small.writer().write(key, TOPIC, events, Deadline.in(Duration.ofSeconds(10)));
            Iterator<SegmentRecord> all = small.list(key, Function.identity());
            int seen = 0;
            for (; all.hasNext(); all.next()) {
                seen++;
            }
            assertThat(seen).isEqualTo(300);
            assertThat(small.cachedSegments()).isLessThanOrEqualTo(1_000);
        }
    }

    @Test
    void theCacheStaysWithinItsLimitWhileAPartitionGrows() {
        SegmentCatalogue small = strict();

        write(small, IntStream.range(0, 2_000).mapToObj(i -> add(i, i, i)).toArray(MetadataEvent[]::new));

        assertThat(small.cachedSegments()).isLessThanOrEqualTo(STRICT.maxCachedSegments());
    }

    private static void await(CountDownLatch latch) {
        try {
            assertThat(latch.await(10, TimeUnit.SECONDS)).isTrue();
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    private void assertUnanswered(SegmentCatalogue catalogue) {
        assertThatThrownBy(() -> lookup(catalogue, 0, 5)).isInstanceOf(StoreException.Unavailable.class);
        assertThatThrownBy(() -> list(catalogue)).isInstanceOf(StoreException.Unavailable.class);
        assertThatThrownBy(() -> catalogue.list(PARTITION, 0, Function.identity()))
                .isInstanceOf(StoreException.Unavailable.class);
        assertThatThrownBy(() -> catalogue.highestOffset(PARTITION, 0)).isInstanceOf(StoreException.Unavailable.class);
        assertThatThrownBy(() -> catalogue.nextWithTxnIndex(PARTITION, 0, 0, Function.identity()))
                .isInstanceOf(StoreException.Unavailable.class);
        assertThatThrownBy(() -> catalogue.sizeInBytes(PARTITION, 0)).isInstanceOf(StoreException.Unavailable.class);
    }

    private static PartitionSummary summary(long version, long live, long span, Map<Integer, Long> highest) {
        return new PartitionSummary(version, TOPIC, live, span, PartitionDeletion.NONE, new TreeMap<>(highest));
    }
}
