package dev.shelfmark.compat.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.admin.BulkLoader;
import dev.shelfmark.store.admin.BulkLoader.ImportPosition;
import dev.shelfmark.store.admin.BulkLoader.LoadResult;
import dev.shelfmark.store.admin.CatalogueListing.Kept;
import dev.shelfmark.store.admin.LoadClaim;
import dev.shelfmark.store.admin.PartitionLoad;
import dev.shelfmark.store.cluster.ClusterState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** What a {@link BulkLoader} writes and when, and the progress that it stores for the next run of an import. */
@DisplayName("Loading: a killed import resumes each partition where it stopped")
public abstract class LoadingContract extends StoreContract {

    private static final int SOURCE = 3;

    private BulkLoader claim(String clusterId) {
        LoadClaim claim = administration().claimLoad(clusterId, ClusterState.IMPORTING, "test", Duration.ofMinutes(5));
        assertThat(claim).isInstanceOf(LoadClaim.Granted.class);
        return closeLater(((LoadClaim.Granted) claim).loader());
    }

    /** Returns the load of a partition's next version, which brings it up to an offset of the source. */
    private static PartitionLoad next(int source, PartitionKey key, long version, long nextOffset) {
        PartitionSummary summary =
                new PartitionSummary(version, TestPartition.TOPIC, 0, 0, PartitionDeletion.NONE, new TreeMap<>());
        return new PartitionLoad(key, version - 1, summary, List.of(), List.of(), Set.of(), source, nextOffset);
    }

    private static void load(BulkLoader loader, int source, PartitionKey key, long version, long nextOffset) {
        assertThat(loader.load(List.of(next(source, key, version, nextOffset)))).isEqualTo(LoadResult.LOADED);
    }

    private static void setPosition(BulkLoader loader, int source, long nextOffset) {
        assertThat(loader.setPosition(source, new ImportPosition("topic", nextOffset)))
                .isEqualTo(LoadResult.LOADED);
        assertThat(loader.positions()).containsEntry(source, new ImportPosition("topic", nextOffset));
    }

    @Test
    @DisplayName("Untidy partitions are loaded unchanged, also from beyond the source's offset 2^32")
    void untidyLoads() {
        String clusterId = newClusterId();
        setState(harness(), clusterId, ClusterState.IMPORTING, 1);
        BulkLoader loader = claim(clusterId);
        List<PartitionLoad> loads = new ArrayList<>();
        for (UntidyPartition original : UntidyPartition.write(store(), cluster, 4)) {
            List<SegmentRecord> rows = original.rows(Kept.LIVE).stream()
                    .limit(loader.maxSegmentsPerLoad())
                    .toList();
            PartitionKey key = new PartitionKey(clusterId, original.key().topicId(), loads.size());
            long nextOffset = (1L << 32) + loads.size();
            loads.add(new PartitionLoad(key, 0, original.summary(), rows, List.of(), Set.of(), SOURCE, nextOffset));
        }

        assertThat(loader.load(loads)).isEqualTo(LoadResult.LOADED);
        setPosition(loader, SOURCE, loads.get(1).nextOffset());

        for (PartitionLoad load : loads) {
            TestPartition.Snapshot read = new TestPartition(store(), load.key()).read(new Selection.All());
            assertThat(read.summary()).isEqualTo(load.summary());
            assertThat(read.segments()).containsExactlyInAnyOrderElementsOf(load.added());
        }
        assertThat(loader.progress(SOURCE))
                .isEqualTo(loads.stream()
                        .skip(2)
                        .collect(Collectors.toMap(PartitionLoad::key, PartitionLoad::nextOffset)));
    }

    @Test
    @DisplayName("A later load replaces and removes segments, and leaves the others alone")
    void laterLoad() {
        String clusterId = newClusterId();
        setState(harness(), clusterId, ClusterState.IMPORTING, 1);
        TestPartition partition = TestPartition.of(store(), clusterId);
        BulkLoader loader = claim(clusterId);
        SegmentRecord removed = at(1, Segments.started(0, 9));
        SegmentRecord kept = at(2, Segments.started(10, 19));
        SegmentRecord replaced = at(3, Segments.started(20, 29));
        SegmentRecord replacement = at(4, Segments.in(SegmentState.DELETE_SEGMENT_STARTED, replaced));
        PartitionLoad first = new PartitionLoad(
                partition.key(), 0, summary(3, 3), List.of(removed, kept, replaced), List.of(), Set.of(), SOURCE, 3);
        PartitionLoad second = new PartitionLoad(
                partition.key(),
                3,
                summary(5, 2),
                List.of(),
                List.of(replacement),
                Set.of(removed.segmentId()),
                SOURCE,
                5);
        assertThat(loader.empty()).isTrue();

        assertThat(loader.load(List.of(first))).isEqualTo(LoadResult.LOADED);
        assertThat(loader.load(List.of(second))).isEqualTo(LoadResult.LOADED);

        assertThat(loader.empty()).isFalse();
        assertThat(partition.all()).containsExactlyInAnyOrder(kept, replacement);
        assertThat(partition.select(new Selection.ById(Set.of(removed.segmentId()))))
                .isEmpty();
    }

    private static SegmentRecord at(long version, SegmentRecord segment) {
        return segment.toBuilder().version(version).build();
    }

    private static PartitionSummary summary(long version, long liveSegments) {
        return new PartitionSummary(
                version, TestPartition.TOPIC, liveSegments, 9, PartitionDeletion.NONE, new TreeMap<>());
    }

    @Test
    @DisplayName("One loader at a time may write, and only until the cluster's state changes")
    void claimAndState() {
        String clusterId = newClusterId();
        setState(harness(), clusterId, ClusterState.IMPORTING, 1);
        TestPartition partition = TestPartition.of(store(), clusterId);
        BulkLoader loader = claim(clusterId);
        assertThat(administration().claimLoad(clusterId, ClusterState.IMPORTING, "rival", Duration.ofMinutes(5)))
                .isInstanceOf(LoadClaim.Held.class);
        load(loader, SOURCE, partition.key(), 1, 10);

        setState(harness(), clusterId, ClusterState.READY, 2);

        assertThat(loader.load(List.of(next(SOURCE, partition.key(), 2, 20)))).isEqualTo(LoadResult.NOT_IMPORTING);
        assertThat(loader.setPosition(SOURCE, new ImportPosition("topic", 20))).isEqualTo(LoadResult.NOT_IMPORTING);
        assertThat(partition.summary().version()).isEqualTo(1);
        assertThat(loader.positions()).isEmpty();
    }

    @Test
    @DisplayName("A load for a lower or a higher version changes nothing, with or without a position")
    void wrongVersion() {
        String clusterId = newClusterId();
        setState(harness(), clusterId, ClusterState.IMPORTING, 1);
        PartitionKey key = new PartitionKey(clusterId, UUID.randomUUID(), 0);
        BulkLoader loader = claim(clusterId);
        for (long version = 1; version <= 3; version++) {
            load(loader, SOURCE, key, version, version);
        }

        for (long expected : new long[] {0, 1, 2, 4}) {
            List<PartitionLoad> loads = List.of(next(SOURCE, key, expected + 1, 50));
            assertThat(loader.load(loads)).as("expecting %s", expected).isEqualTo(LoadResult.VERSION_CONFLICT);
            assertThat(loader.loadAndSetPosition(loads, SOURCE, new ImportPosition("topic", 50)))
                    .as("expecting %s", expected)
                    .isEqualTo(LoadResult.VERSION_CONFLICT);
        }

        assertThat(new TestPartition(store(), key).summary().version()).isEqualTo(3);
        assertThat(loader.progress(SOURCE)).isEqualTo(Map.of(key, 3L));
        assertThat(loader.positions()).isEmpty();
        load(loader, SOURCE, key, 4, 50);
    }

    @Test
    @DisplayName("A highest offset that a load raises is among the changes since the version before")
    void raisedOffsetsAreChanges() {
        String clusterId = newClusterId();
        setState(harness(), clusterId, ClusterState.IMPORTING, 1);
        PartitionKey key = new PartitionKey(clusterId, UUID.randomUUID(), 0);
        BulkLoader loader = claim(clusterId);
        for (long version = 1; version <= 2; version++) {
            PartitionSummary summary = new PartitionSummary(
                    version,
                    TestPartition.TOPIC,
                    0,
                    0,
                    PartitionDeletion.NONE,
                    new TreeMap<>(Map.of(4, 100 * version)));
            PartitionLoad load =
                    new PartitionLoad(key, version - 1, summary, List.of(), List.of(), Set.of(), SOURCE, version);
            assertThat(loader.load(List.of(load))).isEqualTo(LoadResult.LOADED);
        }

        PartitionSummary changes = open().read(key, new Selection.ChangedSince(1), segment -> {});

        assertThat(changes.highestOffsets()).isEqualTo(Map.of(4, 200L));
    }

    @Test
    @DisplayName("A position removes only the progress records that it has reached")
    void positions() {
        String clusterId = newClusterId();
        setState(harness(), clusterId, ClusterState.IMPORTING, 1);
        PartitionKey near = new PartitionKey(clusterId, UUID.randomUUID(), 0);
        PartitionKey far = new PartitionKey(clusterId, UUID.randomUUID(), 1);
        PartitionKey other = new PartitionKey(clusterId, UUID.randomUUID(), 2);
        BulkLoader killed = claim(clusterId);
        load(killed, SOURCE, near, 1, 10);
        load(killed, SOURCE, far, 1, 9);
        load(killed, SOURCE, far, 2, 100);
        load(killed, SOURCE + 1, other, 1, 5);
        assertThat(killed.progress(SOURCE)).isEqualTo(Map.of(near, 10L, far, 100L));

        setPosition(killed, SOURCE, 10);
        assertThat(killed.progress(SOURCE)).isEqualTo(Map.of(far, 100L));
        killed.close();

        BulkLoader next = claim(clusterId);
        assertThat(next.positions()).isEqualTo(Map.of(SOURCE, new ImportPosition("topic", 10)));
        assertThat(administration().importPositions(clusterId)).isEqualTo(next.positions());
        assertThat(next.progress(SOURCE)).isEqualTo(Map.of(far, 100L));
        load(next, SOURCE, near, 2, 20);
        setPosition(next, SOURCE, 20);
        setPosition(next, SOURCE, 99);
        assertThat(next.progress(SOURCE)).isEqualTo(Map.of(far, 100L));
        load(next, SOURCE, far, 3, 120);
        assertThat(next.progress(SOURCE)).isEqualTo(Map.of(far, 120L));
        setPosition(next, SOURCE, 110);
        assertThat(next.progress(SOURCE)).isEqualTo(Map.of(far, 120L));
        setPosition(next, SOURCE, 120);
        assertThat(next.progress(SOURCE)).isEmpty();
        assertThat(next.progress(SOURCE + 1)).isEqualTo(Map.of(other, 5L));
    }

    @Test
    @DisplayName("Loads with a position leave only the progress records that it has not reached")
    void loadsWithPosition() {
        String clusterId = newClusterId();
        setState(harness(), clusterId, ClusterState.IMPORTING, 1);
        PartitionKey near = new PartitionKey(clusterId, UUID.randomUUID(), 0);
        PartitionKey far = new PartitionKey(clusterId, UUID.randomUUID(), 1);
        PartitionKey other = new PartitionKey(clusterId, UUID.randomUUID(), 2);
        BulkLoader loader = claim(clusterId);
        load(loader, SOURCE, near, 1, 4);

        List<PartitionLoad> loads =
                List.of(next(SOURCE, near, 2, 10), next(SOURCE, far, 1, 11), next(SOURCE + 1, other, 1, 5));
        assertThat(loader.loadAndSetPosition(loads, SOURCE, new ImportPosition("topic", 10)))
                .isEqualTo(LoadResult.LOADED);

        assertThat(loader.positions()).isEqualTo(Map.of(SOURCE, new ImportPosition("topic", 10)));
        assertThat(loader.progress(SOURCE)).isEqualTo(Map.of(far, 11L));
        assertThat(loader.progress(SOURCE + 1)).isEqualTo(Map.of(other, 5L));
        // Succeeds only on the version that the load above has written.
        load(loader, SOURCE, near, 3, 12);
    }

    @Test
    @DisplayName("A position moves without loads, but not after a load that was refused")
    void positionAfterRefusedLoad() {
        String clusterId = newClusterId();
        setState(harness(), clusterId, ClusterState.IMPORTING, 1);
        PartitionKey key = new PartitionKey(clusterId, UUID.randomUUID(), 0);
        BulkLoader loader = claim(clusterId);
        ImportPosition first = new ImportPosition("topic", 10);
        ImportPosition second = new ImportPosition("topic", 20);
        assertThat(loader.loadAndSetPosition(List.of(), SOURCE, first)).isEqualTo(LoadResult.LOADED);

        List<PartitionLoad> skipsAVersion = List.of(next(SOURCE, key, 2, 20));
        assertThat(loader.loadAndSetPosition(skipsAVersion, SOURCE, second)).isEqualTo(LoadResult.VERSION_CONFLICT);
        List<PartitionLoad> secondIsRefused = List.of(next(SOURCE, key, 1, 15), next(SOURCE, key, 3, 20));
        assertThat(loader.loadAndSetPosition(secondIsRefused, SOURCE, second)).isEqualTo(LoadResult.VERSION_CONFLICT);

        assertThat(loader.positions()).isEqualTo(Map.of(SOURCE, first));
    }
}
