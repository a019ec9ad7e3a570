package dev.shelfmark.catalogue;

import static dev.shelfmark.catalogue.Segments.PARTITION;
import static dev.shelfmark.catalogue.Segments.TOPIC;
import static dev.shelfmark.catalogue.Segments.id;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.catalogue.ReadCircuitBreaker.ReadPolicy;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.memory.InMemoryCatalogueStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Lists and lookups of many led partitions, on a store that reads versions in batches. */
class BatchedVersionCheckTest {

    private static final Duration LONG = Duration.ofHours(1);
    private static final CatalogueSettings PATIENT =
            new CatalogueSettings(1_000_000, LONG, Duration.ZERO, LONG, Duration.ofSeconds(10));
    private static final List<PartitionKey> PARTITIONS = IntStream.range(0, 5)
            .mapToObj(i -> new PartitionKey(PARTITION.clusterId(), PARTITION.topicId(), i))
            .toList();

    private final InMemoryCatalogueStore.Database database = WatchedStore.database();
    private final WatchedStore.OfVersions store = new WatchedStore.OfVersions(database, LONG);
    private final SegmentCatalogue broker = catalogue(store);
    private final SegmentCatalogue otherBroker = catalogue(new WatchedStore(database, LONG));

    private static SegmentCatalogue catalogue(WatchedStore store) {
        return new SegmentCatalogue(store, PATIENT, CatalogueListener.NONE, Runnable::run);
    }

    private static void add(SegmentCatalogue catalogue, PartitionKey key, int number) {
        catalogue
                .writer()
                .write(key, TOPIC, List.of(Segments.add(number, number, number)), Deadline.in(Duration.ofSeconds(5)));
    }

    private List<UUID> list(PartitionKey key) {
        List<UUID> ids = new ArrayList<>();
        broker.list(key, SegmentRecord::segmentId).forEachRemaining(ids::add);
        return ids;
    }

    private List<String> requestsOfListingAll() {
        store.asked.clear();
        PARTITIONS.forEach(this::list);
        return List.copyOf(store.asked);
    }

    /** After a re-election, a broker trusts nothing that it read before. */
    private void reelect() {
        broker.onBecomeLeader(Set.copyOf(PARTITIONS));
    }

    @BeforeEach
    void fill() {
        PARTITIONS.forEach(key -> add(otherBroker, key, 1));
        reelect();
        assertThat(requestsOfListingAll()).filteredOn("All"::equals).hasSize(5);
        assertThat(requestsOfListingAll()).isEmpty();
        reelect();
    }

    @Test
    void oneRequestConfirmsAllLedPartitions() {
        assertThat(requestsOfListingAll()).containsExactly("versions of 5");
        assertThat(requestsOfListingAll()).isEmpty();
    }

    @Test
    void onlyChangedPartitionsAreReloaded() {
        add(otherBroker, PARTITIONS.get(3), 2);

        assertThat(requestsOfListingAll()).containsExactly("versions of 5", "ChangedSince", "All");
        assertThat(list(PARTITIONS.get(3))).containsExactly(id(1), id(2));
    }

    @Test
    void anotherThreadCanReloadAPartitionThatTheCheckHasFoundChanged() {
        add(otherBroker, PARTITIONS.get(3), 2);
        list(PARTITIONS.get(0));

        assertThat(CompletableFuture.supplyAsync(() -> list(PARTITIONS.get(3)), task -> new Thread(task).start())
                        .join())
                .containsExactly(id(1), id(2));
    }

    @Test
    void aCommitAfterTheBatchedCheckIsSeenAtTheNextCheck() {
        list(PARTITIONS.get(0));
        add(otherBroker, PARTITIONS.get(3), 2);
        reelect();

        assertThat(list(PARTITIONS.get(3))).containsExactly(id(1), id(2));
    }

    @Test
    void aPartitionThatIsNoLongerLedLeavesTheBatch() {
        broker.onBecomeFollower(Set.of(PARTITIONS.get(4)));

        store.asked.clear();
        list(PARTITIONS.get(0));
        assertThat(store.asked).containsExactly("versions of 4");
    }

    @Test
    void aReadFailsWhenTheStoreIsDownAndTheCacheIsUnconfirmed() {
        broker.onBecomeFollower(Set.copyOf(PARTITIONS));
        PARTITIONS.forEach(this::list);
        reelect();
        store.down = true;

        assertThatThrownBy(() -> list(PARTITIONS.get(0))).isInstanceOf(StoreException.Unavailable.class);
    }

    @Test
    void lookupsShareTheCheckAndSeeChanges() {
        otherBroker.writer().write(PARTITIONS.get(3), TOPIC, List.of(Segments.finish(1)), Deadline.in(LONG));
        store.asked.clear();

        assertThat(PARTITIONS.stream()
                        .filter(key -> broker.lookupOr(key, 0, 1, Optional::empty)
                                .map(SegmentRecord::segmentId)
                                .isPresent()))
                .containsExactly(PARTITIONS.get(3));
        assertThat(store.asked).containsExactly("versions of 5", "ChangedSince", "All");
    }

    @ParameterizedTest
    @ValueSource(ints = {5_000, 10_000})
    void batchesThatCannotKeepUpAreNotRepeatedForEachPartition(int partitions) {
        Duration batchTime = LONG.dividedBy(4);
        AtomicLong now = new AtomicLong();
        SegmentCatalogue leader = new SegmentCatalogue(
                new BoundedReads(
                        store,
                        CheckedServer.unconditional(),
                        Runnable::run,
                        () -> new ReadPolicy(LONG, Duration.ZERO, false),
                        now::get),
                PartitionGuard.NONE,
                PATIENT,
                CatalogueListener.NONE,
                Runnable::run);
        List<PartitionKey> led = IntStream.range(0, partitions)
                .mapToObj(i -> new PartitionKey(PARTITION.clusterId(), PARTITION.topicId(), i))
                .toList();
        leader.onBecomeLeader(Set.copyOf(led));
        led.forEach(key -> leader.sizeInBytes(key, 0));
        now.addAndGet(2 * LONG.toNanos());
        AtomicInteger batches = new AtomicInteger();
        store.beforeVersions = () -> {
            batches.incrementAndGet();
            now.addAndGet(batchTime.toNanos());
        };

        led.forEach(key -> leader.sizeInBytes(key, 0));

        assertThat(batches).hasValue(3);

        store.beforeVersions = batches::incrementAndGet;
        now.addAndGet(Duration.ofMinutes(1).toNanos());
        leader.onBecomeLeader(Set.copyOf(led));
        batches.set(0);
        led.forEach(key -> leader.sizeInBytes(key, 0));

        assertThat(batches).as("after the pause, on a fast store").hasValue(partitions / 1_000);
    }

    @Test
    void aLatencySensitiveReaderChecksOnlyItsPartitionAfterAFailedBatch() {
        ReadPolicy hurried = new ReadPolicy(Duration.ofMillis(500), Duration.ZERO, true);
        SegmentCatalogue reader = new SegmentCatalogue(
                new BoundedReads(store, CheckedServer.unconditional(), Runnable::run, () -> hurried),
                PartitionGuard.NONE,
                PATIENT,
                CatalogueListener.NONE,
                unused -> {});
        PARTITIONS.forEach(key -> reader.sizeInBytes(key, 0));
        reader.onBecomeLeader(Set.copyOf(PARTITIONS));
        store.asked.clear();

        store.down = true;
        assertThatThrownBy(() -> reader.sizeInBytes(PARTITIONS.get(0), 0))
                .isInstanceOf(StoreException.Unavailable.class);
        store.down = false;
        assertThat(reader.sizeInBytes(PARTITIONS.get(0), 0)).isPositive();
        assertThat(store.asked).containsExactly("versions of 5", "ChangedSince");
    }
}
