package dev.shelfmark.catalogue;

import static dev.shelfmark.catalogue.Segments.PARTITION;
import static dev.shelfmark.catalogue.Segments.TOPIC;
import static dev.shelfmark.catalogue.Segments.id;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import dev.shelfmark.catalogue.ReadCircuitBreaker.ReadPolicy;
import dev.shelfmark.catalogue.rules.MetadataEvent;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.memory.InMemoryCatalogueStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What the first reads of many partitions cost, and that a set changes no answer. */
class SetReaderTest {

    private static final Duration LONG = Duration.ofHours(1);
    private static final ReadPolicy TASK = new ReadPolicy(LONG, Duration.ZERO, false);
    private static final ReadPolicy CONSUMER = new ReadPolicy(Duration.ofMillis(500), LONG, true);

    private final InMemoryCatalogueStore.Database database = WatchedStore.database();
    private final WatchedStore.OfSets store = new WatchedStore.OfSets(database, LONG);
    private final CheckedServer checkedServer = CheckedServer.unconditional();
    private final ThreadLocal<ReadPolicy> caller = ThreadLocal.withInitial(() -> TASK);
    private final List<Runnable> background = new ArrayList<>();
    private final SegmentCatalogue otherBroker = new SegmentCatalogue(
            new WatchedStore(database, LONG), CatalogueSettings.defaults(), CatalogueListener.NONE, Runnable::run);

    private SegmentCatalogue broker = catalogue(1_000_000, PartitionGuard.NONE);

    private SegmentCatalogue catalogue(long maxCachedSegments, PartitionGuard guard) {
        return new SegmentCatalogue(
                new BoundedReads(store, checkedServer, Runnable::run, caller::get),
                guard,
                new CatalogueSettings(maxCachedSegments, LONG, Duration.ZERO, LONG, LONG),
                CatalogueListener.NONE,
                background::add);
    }

    private static PartitionKey key(int number) {
        return new PartitionKey(PARTITION.clusterId(), PARTITION.topicId(), number);
    }

    /** Segment n holds the offset n. */
    private static void upload(SegmentCatalogue through, PartitionKey key, int first, int count) {
        List<MetadataEvent> events = new ArrayList<>();
        for (int number = first; number < first + count; number++) {
            events.addAll(List.of(Segments.add(number, number, number), Segments.finish(number)));
        }
        through.writer().write(key, TOPIC, events, Deadline.in(LONG));
    }

    private Set<PartitionKey> fill(int partitions, int segments) {
        Set<PartitionKey> keys = new LinkedHashSet<>();
        IntStream.range(0, partitions).mapToObj(SetReaderTest::key).forEach(keys::add);
        keys.forEach(key -> upload(otherBroker, key, 0, segments));
        return keys;
    }

    private List<UUID> list(PartitionKey key) {
        List<UUID> ids = new ArrayList<>();
        broker.list(key, SegmentRecord::segmentId).forEachRemaining(ids::add);
        return ids;
    }

    private boolean isFoundByConsumer(PartitionKey key) {
        caller.set(CONSUMER);
        try {
            return broker.lookupOr(key, 0, 0, Optional::empty)
                    .map(SegmentRecord::segmentId)
                    .isPresent();
        } finally {
            caller.remove();
        }
    }

    /** Runs an action once, when the segments of a set have been read and are not in the cache yet. */
    private void duringTheLoad(Runnable action) {
        AtomicBoolean hasRun = new AtomicBoolean();
        store.afterSet = () -> {
            if (store.asked.get(store.asked.size() - 1).startsWith("All of") && !hasRun.getAndSet(true)) {
                action.run();
            }
        };
    }

    @ParameterizedTest
    @CsvSource({"100, 2", "10000, 30"})
    void theTasksOfAllLedPartitionsShareAFewRequests(int partitions, int maxRequests) throws Exception {
        Set<PartitionKey> led = fill(partitions, 10);
        broker.onBecomeLeader(led);

        ExecutorService tasks = Executors.newFixedThreadPool(10);
        try {
            for (Future<List<UUID>> listed : tasks.invokeAll(led.stream()
                    .<Callable<List<UUID>>>map(key -> () -> list(key))
                    .toList())) {
                assertThat(listed.get()).hasSize(10);
            }
        } finally {
            tasks.shutdownNow();
        }

        assertThat(store.asked).hasSizeLessThanOrEqualTo(maxRequests);
    }

    @ParameterizedTest
    @CsvSource({"100, 2", "2500, 6"})
    void theFirstPollsOfFollowersShareAFewRequests(int partitions, int requests) {
        Set<PartitionKey> followed = fill(partitions, 1);
        broker.onBecomeFollower(followed);

        followed.forEach(key -> assertThat(broker.pollHighestOffsets(key)).isEqualTo(Map.of(0, 0L)));

        assertThat(store.asked).hasSize(requests);
        assertThat(broker.cachedSegments()).isZero();
    }

    @Test
    void aTakeoverLoadsInSetsAndUsesNothingThatTheFollowerHasRead() {
        Set<PartitionKey> partitions = fill(3, 1);
        broker.onBecomeFollower(partitions);
        broker.pollHighestOffsets(key(0));
        upload(otherBroker, key(1), 1, 1);
        store.asked.clear();

        broker.onBecomeLeader(partitions);

        assertThat(broker.pollHighestOffsets(key(1))).isEqualTo(Map.of(0, 1L));
        partitions.forEach(this::list);
        assertThat(store.asked).containsExactly("SummaryOnly of 3", "All of 3");
    }

    @Test
    void aLookupReadsForItselfAndLeavesTheSetsToTheBackground() {
        Set<PartitionKey> led = fill(3, 1);
        broker.onBecomeLeader(led);

        assertThat(isFoundByConsumer(key(0))).isTrue();
        assertThat(store.asked).containsExactly("Holding");

        background.remove(0).run();
        assertThat(led).allMatch(this::isFoundByConsumer);
        assertThat(store.asked).containsExactly("Holding", "SummaryOnly of 3", "All of 3");
    }

    @Test
    void aConsumerIsAnsweredWhileASetWithItsPartitionIsUnderWay() {
        broker.onBecomeLeader(fill(3, 1));
        FutureTask<Boolean> consumer = new FutureTask<>(() -> {
            boolean isFound = isFoundByConsumer(key(1));
            caller.set(CONSUMER);
            return isFound && list(key(2)).size() == 1;
        });
        duringTheLoad(() -> {
            new Thread(consumer).start();
            assertThat(assertDoesNotThrow(() -> consumer.get(1, TimeUnit.MINUTES)))
                    .isTrue();
        });

        list(key(0));

        assertThat(store.asked).containsExactly("SummaryOnly of 3", "All of 3", "Holding", "All");
    }

    @Test
    void aCallerThatMustNotWaitLoadsItsPartitionAlone() {
        broker.onBecomeLeader(fill(3, 1));
        caller.set(CONSUMER);

        assertThat(list(key(0))).hasSize(1);

        assertThat(store.asked).containsExactly("All");
    }

    @Test
    void setsStopAtTheLimitOfTheCache() {
        broker = catalogue(100, PartitionGuard.NONE);
        broker.onBecomeLeader(fill(10, 22));

        isFoundByConsumer(key(0));
        background.remove(0).run();

        assertThat(store.asked).containsExactly("Holding", "SummaryOnly of 10", "All of 3");
        assertThat(broker.cachedSegments()).isEqualTo(66);
        assertThat(list(key(9))).hasSize(22);
    }

    @Test
    void aLargePartitionIsLoadedAlone() {
        broker.onBecomeLeader(fill(3, 1));
        upload(otherBroker, key(0), 1, SetReader.MAX_SEGMENTS);

        assertThat(list(key(0))).hasSize(SetReader.MAX_SEGMENTS + 1);

        assertThat(store.asked).containsExactly("SummaryOnly of 3", "All of 2", "All");
    }

    @Test
    void aPartitionThatLacksASegmentIsRefusedAndTheOthersAreLoaded() {
        broker.onBecomeLeader(fill(3, 1));
        upload(otherBroker, key(1), 1, 1);
        store.lost = Set.of(id(1));

        assertThat(list(key(0))).hasSize(1);

        assertThat(broker.damagedPartitions()).containsExactly(key(1));
        assertThatThrownBy(() -> list(key(1))).isInstanceOf(StoreException.Corrupt.class);
        assertThat(list(key(2))).hasSize(1);
        assertThat(store.asked).containsExactly("SummaryOnly of 3", "All of 3", "All");
    }

    @Test
    void theGuardJudgesEachPartitionOfASet() {
        broker = catalogue(1_000, new PartitionGuard() {
            @Override
            public Check beforeRead(PartitionKey key) {
                return new Check() {
                    @Override
                    public void requireComplete(PartitionSummary summary) {
                        if (key.equals(key(1))) {
                            throw new StoreException.Unavailable("behind", null);
                        }
                    }
                };
            }
        });
        broker.onBecomeLeader(fill(2, 1));

        assertThat(list(key(0))).hasSize(1);

        assertThatThrownBy(() -> list(key(1))).hasMessage("behind");
    }

    @Test
    void aCommitDuringTheLoadShows() {
        broker.onBecomeLeader(fill(2, 1));
        duringTheLoad(() -> upload(broker, key(1), 1, 1));

        list(key(0));

        assertThat(list(key(1))).hasSize(2);
    }

    /** The set is read between the write's own read and its commit, so only the commit can tell that the set is outdated. */
    @Test
    void aCommitThatWasPreparedBeforeTheLoadShows() {
        broker.onBecomeLeader(fill(3, 1));
        CompletableFuture<Boolean> prepared = new CompletableFuture<>();
        CompletableFuture<Boolean> read = new CompletableFuture<>();
        store.beforeCommit = () -> {
            prepared.complete(true);
            read.orTimeout(10, TimeUnit.SECONDS).join();
        };
        CompletableFuture<Void> upload =
                CompletableFuture.runAsync(() -> upload(broker, key(1), 1, 1), task -> new Thread(task).start());
        prepared.orTimeout(10, TimeUnit.SECONDS).join();
        duringTheLoad(() -> {
            read.complete(true);
            upload.orTimeout(10, TimeUnit.SECONDS).join();
        });

        list(key(0));

        assertThat(list(key(1))).containsExactly(id(0), id(1));
    }

    @Test
    void aLoadThatBeganBeforeTheLastLeaderChangeIsCheckedAgain() {
        broker.onBecomeLeader(fill(2, 1));
        duringTheLoad(() -> {
            upload(otherBroker, key(1), 1, 1);
            broker.onBecomeLeader(Set.of(key(1)));
        });

        list(key(0));

        assertThat(list(key(1))).hasSize(2);
    }

    @Test
    void aSetIsDroppedIfTheTrustEndsDuringItAndSetsBeginAgainAfterTheFailover() {
        broker.onBecomeLeader(fill(3, 1));
        duringTheLoad(checkedServer::revoke);

        assertThatThrownBy(() -> list(key(0))).isInstanceOf(StoreException.Unavailable.class);
        assertThat(broker.cachedSegments()).isZero();

        broker.invalidateCache();
        checkedServer.accept(0);
        broker.onStoreAvailable();
        list(key(0));
        assertThat(broker.cachedSegments()).isEqualTo(3);
    }

    @Test
    void aFirstPollUsesNothingFromBeforeAFailoverEvenIfTheNextSetFails() {
        broker.onBecomeFollower(fill(2, 1));
        broker.pollHighestOffsets(key(0));
        store.reference = new WatchedStore(WatchedStore.database(), LONG).reference;
        broker.invalidateCache();
        store.down = true;
        assertThatThrownBy(() -> broker.pollHighestOffsets(key(0))).isInstanceOf(StoreException.Unavailable.class);
        store.down = false;

        assertThat(broker.pollHighestOffsets(key(1))).isEmpty();
    }

    @Test
    void afterAFailedSetPartitionsAreLoadedAlone() {
        broker.onBecomeLeader(fill(3, 1));
        store.down = true;
        assertThatThrownBy(() -> list(key(0))).isInstanceOf(StoreException.Unavailable.class);
        store.down = false;

        assertThat(list(key(1))).hasSize(1);

        assertThat(store.asked).containsExactly("SummaryOnly of 3", "All");
    }

    @Test
    void aFailedLookupFailsNoTask() {
        broker.onBecomeLeader(fill(3, 1));
        store.down = true;
        assertThatThrownBy(() -> isFoundByConsumer(key(0))).isInstanceOf(StoreException.Unavailable.class);
        store.down = false;

        assertThat(list(key(1))).hasSize(1);
    }

    /** The guard writes these segments to the journal, which could not replay one that was left out. */
    @Test
    void theSegmentsThatAFirstPollHasPrefetchedAreKnownOnlyFromTheOffsetThatTheGuardAskedFor() {
        broker = catalogue(1_000, new PartitionGuard() {
            @Override
            public Optional<Long> firstOffsetNeededAfterPoll(PartitionKey key, PartitionSummary summary) {
                return Optional.of(5L);
            }
        });
        broker.onBecomeFollower(fill(3, 10));
        broker.pollHighestOffsets(key(1));

        KnownSegments known = broker.knownSegments(key(1)).orElseThrow();

        assertThat(known.covers(new Selection.Overlapping(4, 9))).isFalse();
        assertThat(known.covers(new Selection.Overlapping(5, 9))).isTrue();
        assertThat(idsIn(known, 5, 7)).containsExactly(id(5), id(6), id(7));
        assertThat(broker.knownSegments(key(1))).isEmpty();
    }

    @Test
    void theSegmentsOfALedPartitionAreKnownOnlyWhileTheCacheIsCurrent() {
        Set<PartitionKey> led = fill(3, 10);
        broker.onBecomeLeader(led);
        list(key(1));

        assertThat(idsIn(broker.knownSegments(key(1)).orElseThrow(), 0, 1)).containsExactly(id(0), id(1));

        broker.onBecomeLeader(led);
        assertThat(broker.knownSegments(key(1))).isEmpty();
    }

    private static List<UUID> idsIn(KnownSegments known, long firstOffset, long lastOffset) {
        List<UUID> ids = new ArrayList<>();
        PartitionSummary summary =
                known.read(new Selection.Overlapping(firstOffset, lastOffset), row -> ids.add(row.segmentId()));
        assertThat(summary.liveSegments()).isEqualTo(10);
        return ids;
    }
}
