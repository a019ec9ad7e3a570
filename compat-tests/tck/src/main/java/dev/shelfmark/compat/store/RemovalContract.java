package dev.shelfmark.compat.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.store.PartitionCommit;
import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.StateChange;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.admin.BulkLoader;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.store.admin.LoadClaim;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.store.cluster.BrokerRecord;
import dev.shelfmark.store.cluster.BrokerRegistration;
import dev.shelfmark.store.cluster.BrokerStatus;
import dev.shelfmark.store.cluster.ClusterState;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** Forgetting a broker, removing a summary and deleting a cluster. */
@DisplayName("Removal: forgetting a broker, removing a summary or deleting a cluster affects no other")
public abstract class RemovalContract extends StoreContract {

    private static final BrokerRegistration PRESENT =
            BrokerRegistration.running("1@host", "").withQuestion("2@host");

    private void broker(String clusterId, int id) {
        store().initCatalogueId(clusterId, "first");
        store().heartbeat(ClustersContract.beat(clusterId, id, 1, null));
        store().putBrokerRecord(clusterId, new BrokerRecord(id, 5, BrokerStatus.NONE));
        store().putRegistration(clusterId, id, PRESENT);
    }

    @Test
    @DisplayName("A forgotten broker loses its heartbeat and registration, and keeps its counter")
    void forgetsABroker() {
        StoreAdministration administration = administration();
        String clusterId = newCluster();
        String other = newCluster();
        broker(clusterId, 1);
        broker(clusterId, 2);
        broker(other, 1);

        administration.forgetBroker(clusterId, 1);
        administration.forgetBroker(clusterId, 1);

        assertThat(administration.heartbeats(clusterId))
                .extracting(BrokerHeartbeat::brokerId)
                .containsExactly(2);
        assertThat(store().coordination(clusterId).orElseThrow().brokers())
                .containsExactly(
                        new BrokerRecord(1, 5, BrokerStatus.NONE), new BrokerRecord(2, 5, BrokerStatus.NONE, PRESENT));
        assertThat(administration.heartbeats(other)).hasSize(1);
        assertThat(store().coordination(other).orElseThrow().brokers())
                .extracting(BrokerRecord::registration)
                .containsExactly(PRESENT);
    }

    @Test
    @DisplayName("A deleted cluster leaves nothing, also after an interruption, and other clusters stay as they are")
    void deletesACluster() {
        StoreAdministration administration = administration();
        TestPartition gone = newPartition();
        TestPartition living = newPartition();
        String clusterId = gone.key().clusterId();
        fill(administration, gone);
        fill(administration, living);
        TestPartition.of(store(), clusterId).put(Segments.started(0, 0));
        List<Object> before = everything(administration, living);

        assertThatThrownBy(() -> administration.deleteCluster(clusterId, partitions -> {
                    throw new IllegalStateException("killed");
                }))
                .hasMessage("killed");
        assertThat(administration.cluster(clusterId)).isPresent();
        administration.deleteCluster(clusterId, partitions -> {});

        assertThat(everything(administration, gone))
                .isEqualTo(everything(administration, TestPartition.of(store(), newClusterId())));
        assertThat(everything(administration, living)).isEqualTo(before);
    }

    @Test
    @DisplayName("A removed summary leaves a partition that was never written, and its neighbour stays")
    void removesASummary() {
        StoreAdministration administration = administration();
        String clusterId = newCluster();
        TestPartition gone = TestPartition.of(store(), clusterId);
        TestPartition neighbour = new TestPartition(
                store(),
                new PartitionKey(clusterId, gone.key().topicId(), gone.key().partition() + 1));
        neighbour.apply(neighbour.next(Map.of(0, 9L)));
        gone.apply(gone.next(Map.of(0, 9L, 200, 19L)));
        PartitionSummary summary = gone.summary();
        StateChange marked = new StateChange.OfPartition(
                summary.version() + 1, PartitionDeletion.NONE, PartitionDeletion.DELETE_PARTITION_MARKED, 1, 1);
        gone.apply(new PartitionCommit(
                summary.version(), summary.with(marked.version(), new TreeMap<>()), List.of(), List.of(marked)));
        PartitionSummary kept = neighbour.summary();

        assertThat(administration.removeSummary(gone.key(), marked.version())).isTrue();

        assertThat(administration.removeSummary(gone.key(), marked.version())).isFalse();
        assertThat(gone.summary()).isEqualTo(PartitionSummary.NEW);
        assertThat(neighbour.summary()).isEqualTo(kept);
        try (CatalogueListing listing = harness().listing(StoreListener.NONE)) {
            assertThat(listing.partitions(clusterId)).containsExactly(ListedPartition.of(neighbour.key(), kept));
            assertThat(listing.history(gone.key())).isEmpty();
        }
        gone.apply(gone.next(Map.of(1, 5L)));
        assertThat(gone.summary().highestOffsets()).isEqualTo(Map.of(1, 5L));
    }

    @Test
    @DisplayName(
            "A summary stays if it has a higher or a lower version, or if its partition has any record of a segment")
    void keepsASummary() {
        StoreAdministration administration = administration();
        TestPartition changed = newPartition();
        changed.apply(changed.next(Map.of(0, 9L)));
        changed.apply(changed.next(Map.of(0, 19L)));
        long version = changed.summary().version();

        assertThat(administration.removeSummary(changed.key(), version - 1)).isFalse();
        assertThat(administration.removeSummary(changed.key(), version + 1)).isFalse();
        assertThat(changed.summary().highestOffsets()).isEqualTo(Map.of(0, 19L));
        for (SegmentRecord row : List.of(Segments.started(0, 9), Segments.deleted(0, 9))) {
            TestPartition withRow = newPartition();
            withRow.put(row);
            PartitionSummary summary = withRow.summary();

            assertThat(administration.removeSummary(withRow.key(), summary.version()))
                    .as("with a row in %s", row.state())
                    .isFalse();
            assertThat(withRow.summary()).isEqualTo(summary);
        }
    }

    private void fill(StoreAdministration administration, TestPartition partition) {
        String clusterId = partition.key().clusterId();
        broker(clusterId, 1);
        partition.commit(partition.next(Map.of(0, 0L), Segments.started(0, 0)));
        partition.put(Segments.finished(120));
        LoadClaim claim = administration.claimLoad(clusterId, ClusterState.READY, "test", Duration.ofMinutes(1));
        try (BulkLoader loader = ((LoadClaim.Granted) claim).loader()) {
            assertThat(loader.setPosition(0, new BulkLoader.ImportPosition("topic", 7)))
                    .isEqualTo(BulkLoader.LoadResult.LOADED);
        }
    }

    private List<Object> everything(StoreAdministration administration, TestPartition partition) {
        String clusterId = partition.key().clusterId();
        try (CatalogueListing listing = harness().listing(StoreListener.NONE)) {
            return List.of(
                    administration.cluster(clusterId),
                    administration.heartbeats(clusterId),
                    administration.coordination(clusterId),
                    administration.importPositions(clusterId),
                    partition.summary(),
                    listing.partitions(clusterId, null, 10).items(),
                    listing.segments(partition.key(), CatalogueListing.Kept.LIVE, null, 200)
                            .items(),
                    listing.history(partition.key(), null, 200).items());
        }
    }
}
