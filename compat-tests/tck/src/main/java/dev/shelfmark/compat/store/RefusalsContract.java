package dev.shelfmark.compat.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.compat.harness.CorruptibleHarness;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionCommit;
import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.store.admin.PartitionScan;
import dev.shelfmark.store.admin.SegmentCriteria;
import dev.shelfmark.store.admin.SegmentSearch;
import dev.shelfmark.store.admin.SegmentSum;
import dev.shelfmark.store.admin.Subtotal;
import dev.shelfmark.store.admin.TopicPattern;
import dev.shelfmark.store.cluster.BrokerRecord;
import dev.shelfmark.store.cluster.BrokerRegistration;
import dev.shelfmark.store.cluster.BrokerStatus;
import dev.shelfmark.store.cluster.Refusal;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Failures that need an operator are distinct from transient ones. Requires a {@link CorruptibleHarness}. */
@DisplayName("Refusals: a missing schema, missing privileges and corrupt records each have their own exception")
public abstract class RefusalsContract extends StoreContract {

    private CorruptibleHarness corruptible() {
        if (harness() instanceof CorruptibleHarness corruptible) {
            return corruptible;
        }
        throw new AssertionError("this contract needs a CorruptibleHarness, not " + harness());
    }

    @Test
    @DisplayName("Without a schema, every call throws SchemaMismatch")
    void withoutSchema() {
        CatalogueStore store = closeLater(corruptible().openWithoutSchema());
        assertEveryCallThrows(StoreException.SchemaMismatch.class, store);
    }

    @Test
    @DisplayName("Without privileges, every call throws AccessDenied, and no message or cause contains the secret")
    void withoutRights() {
        String secret = "s3cr3t-" + UUID.randomUUID();
        CatalogueStore store = closeLater(corruptible().openWithoutRights(secret));
        for (Throwable failure : assertEveryCallThrows(StoreException.AccessDenied.class, store)) {
            assertThat(Utils.stackTrace(failure)).doesNotContain(secret);
        }
    }

    @Test
    @DisplayName("Reading a cluster with an unknown state throws Corrupt")
    void unknownClusterState() {
        assertThat(store().cluster(cluster)).isPresent();
        corruptible().corruptClusterState(cluster);
        assertThatThrownBy(() -> store().cluster(cluster)).isInstanceOf(StoreException.Corrupt.class);
    }

    @Test
    @DisplayName("A set leaves out the partitions with a corrupt segment or summary, and has the others")
    void corruptMembersOfASet() {
        TestPartition badSegment = TestPartition.of(store(), cluster);
        TestPartition badSummary = TestPartition.of(store(), cluster);
        Map<PartitionKey, Selection.InSet> selections = new LinkedHashMap<>();
        for (TestPartition member : List.of(badSegment, badSummary, partition)) {
            member.put(Segments.finished(0, 9));
            selections.put(member.key(), new Selection.All());
        }
        corruptible()
                .corruptSegmentState(badSegment.key(), badSegment.all().get(0).segmentId());
        corruptible().corruptSummary(badSummary.key());

        assertThat(TestPartition.readSet(store(), selections))
                .isEqualTo(Map.of(partition.key(), partition.read(new Selection.All())));
    }

    @Test
    @DisplayName("A scan shows the intact rows of a partition that a set leaves out")
    void aScanShowsWhatASetLeavesOut() {
        SegmentRecord corrupted = partition.putOne(Segments.finished(0, 9));
        SegmentRecord sound = partition.putOne(Segments.finished(10, 19));
        corruptible().corruptSegmentState(partition.key(), corrupted.segmentId());

        assertThat(TestPartition.readSet(store(), Map.of(partition.key(), new Selection.All())))
                .isEmpty();
        List<SegmentRecord> intact = new ArrayList<>();
        List<String> damaged = new ArrayList<>();
        new PartitionScan(listing(), () -> {})
                .readLive(
                        List.of(partition.key()),
                        scanned -> scanned.segments(CatalogueListing.Kept.LIVE)
                                .onUnreadable(row -> damaged.add(row.id()))
                                .forEach(intact::add));
        assertThat(intact).containsExactly(sound);
        assertThat(damaged).containsExactly(TextualId.of(corrupted.segmentId()));
    }

    @Test
    @DisplayName("A segment's unknown state is Corrupt in a read and Unreadable in a listing; the rest is readable")
    void unknownSegmentState() {
        SegmentRecord corrupted = partition.putOne(Segments.finished(0, 9));
        SegmentRecord sound = partition.putOne(Segments.finished(10, 19));
        corruptible().corruptSegmentState(partition.key(), corrupted.segmentId());
        assertThatThrownBy(partition::all).isInstanceOf(StoreException.Corrupt.class);
        assertThatThrownBy(() -> partition.read(new Selection.ById(Set.of(corrupted.segmentId()))))
                .isInstanceOf(StoreException.Corrupt.class);
        assertThatThrownBy(() -> partition.read(new Selection.ChangedSince(0)))
                .isInstanceOf(StoreException.Corrupt.class);
        assertThat(partition.select(new Selection.ById(Set.of(sound.segmentId()))))
                .containsExactly(sound);
        assertThat(partition.summary().version()).isEqualTo(2);

        CatalogueListing listing = listing();
        CatalogueListing.Page<SegmentRecord> first =
                listing.segments(partition.key(), CatalogueListing.Kept.LIVE, null, 1);
        assertThat(first.items())
                .singleElement()
                .isInstanceOfSatisfying(
                        CatalogueListing.Unreadable.class,
                        row -> assertThat(row.id()).isEqualTo(TextualId.of(corrupted.segmentId())));
        assertThat(listing.segments(partition.key(), CatalogueListing.Kept.LIVE, first.next(), 1)
                        .items())
                .containsExactly(new CatalogueListing.Found<>(sound));
    }

    @Test
    @DisplayName("Totals name a segment whose state is unknown, and count the others")
    void totalsWithAnUnknownSegmentState() {
        SegmentRecord corrupted = partition.putOne(Segments.finished(0, 9));
        SegmentRecord sound = partition.putOne(Segments.finished(10, 19));
        corruptible().corruptSegmentState(partition.key(), corrupted.segmentId());
        SegmentCriteria finished = SegmentCriteria.inStates(Set.of(SegmentState.COPY_SEGMENT_FINISHED));

        Subtotal total = listing()
                .totals(List.of(ListedPartition.of(partition.key(), partition.summary())), finished, 0, null)
                .get(0);

        assertThat(total.sum()).isEqualTo(SegmentSum.of(sound, 0));
        assertThat(total.unreadable())
                .extracting(CatalogueListing.Unreadable::id)
                .containsExactly(TextualId.of(corrupted.segmentId()));
    }

    @Test
    @DisplayName("A search for any state returns a segment whose state is unknown")
    void searchWithAnUnknownSegmentState() {
        SegmentRecord corrupted = partition.putOne(Segments.finished(0, 9));
        corruptible().corruptSegmentState(partition.key(), corrupted.segmentId());

        for (SegmentState state : List.of(SegmentState.COPY_SEGMENT_STARTED, SegmentState.COPY_SEGMENT_FINISHED)) {
            SegmentSearch search = new SegmentSearch(SegmentCriteria.inStates(Set.of(state)), Long.MIN_VALUE, null);
            assertThat(listing()
                            .search(List.of(partition.key()), CatalogueListing.Kept.LIVE, search, null)
                            .pages()
                            .get(0)
                            .items())
                    .singleElement()
                    .isInstanceOf(CatalogueListing.Unreadable.class);
        }
    }

    @Test
    @DisplayName("A listing of a topic's partitions returns the one whose summary cannot be read")
    void unreadablePartitionOfATopic() {
        partition.putOne(Segments.finished(0, 9));
        corruptible().corruptSummary(partition.key());

        assertThat(listing()
                        .partitions(cluster, new TopicPattern(TestPartition.TOPIC), null, 10)
                        .items())
                .singleElement()
                .isInstanceOf(CatalogueListing.Unreadable.class);
    }

    @Test
    @DisplayName("Discarding what is unreadable makes a partition readable, and keeps the rest")
    void discardUnreadable() {
        SegmentRecord corrupted = partition.putOne(Segments.finished(0, 9));
        SegmentRecord sound = partition.putOne(Segments.finished(10, 19));
        PartitionSummary summary = partition.summary();
        administration().discardUnreadable(partition.key());
        assertThat(partition.summary()).isEqualTo(summary);

        corruptible().corruptSegmentState(partition.key(), corrupted.segmentId());
        corruptible().corruptSummary(partition.key());
        assertThatThrownBy(partition::summary).isInstanceOf(StoreException.Corrupt.class);
        administration().discardUnreadable(partition.key());

        assertThat(listing().segments(partition.key(), CatalogueListing.Kept.LIVE))
                .containsExactly(sound);
        assertThat(partition.summary().topicName()).isEqualTo(summary.topicName());
        assertThat(partition.summary().highestOffsets()).isEqualTo(summary.highestOffsets());
    }

    @ParameterizedTest
    @EnumSource(PartitionDeletion.class)
    @DisplayName("Discarding an unreadable segment keeps the state of its partition's deletion")
    void discardingKeepsTheDeletion(PartitionDeletion deletion) {
        SegmentRecord corrupted = partition.putOne(Segments.finished(0, 9));
        PartitionSummary summary = partition.summary();
        PartitionSummary next = new PartitionSummary(
                summary.version() + 1, summary.topicName(), 1, summary.maxOffsetSpan(), deletion, new TreeMap<>());
        partition.apply(new PartitionCommit(summary.version(), next, List.of(), List.of()));
        corruptible().corruptSegmentState(partition.key(), corrupted.segmentId());

        administration().discardUnreadable(partition.key());

        assertThat(partition.summary().deletion()).isEqualTo(deletion);
    }

    @Test
    @DisplayName("A broker's unreadable status or registration is Corrupt and named; discarding it keeps all else")
    void unreadableBrokerRecord() {
        BrokerStatus closed = BrokerStatus.of("id")
                .withPause(new Refusal(Refusal.Kind.OLDER_CATALOGUE, "id", Set.of(), "it is older"));
        BrokerRegistration running = BrokerRegistration.running("process", "directory");
        store().initCatalogueId(cluster, "id");
        for (int broker = 1; broker <= 3; broker++) {
            store().putBrokerRecord(cluster, new BrokerRecord(broker, 7, closed));
            store().putRegistration(cluster, broker, running);
        }

        corruptible().corruptRegistration(cluster, 3);
        assertThatThrownBy(() -> store().coordination(cluster))
                .isInstanceOf(StoreException.Corrupt.class)
                .hasMessageContainingAll("broker 3", cluster, "shelfmark repair");
        corruptible().corruptStatus(cluster, 2);
        assertThatThrownBy(() -> store().coordination(cluster))
                .isInstanceOf(StoreException.Corrupt.class)
                .hasMessageContainingAll("broker 2", cluster, "shelfmark repair");

        administration().discardUnreadableCoordination(cluster);

        assertThat(store().coordination(cluster).orElseThrow().brokers())
                .containsExactly(
                        new BrokerRecord(1, 7, closed, running),
                        new BrokerRecord(2, 7, BrokerStatus.NONE, running),
                        new BrokerRecord(3, 7, closed, BrokerRegistration.NONE));
    }
}
