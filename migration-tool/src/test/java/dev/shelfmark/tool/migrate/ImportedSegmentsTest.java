package dev.shelfmark.tool.migrate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.catalogue.rules.MetadataEvent.AddSegment;
import dev.shelfmark.catalogue.rules.PartitionUpdate;
import dev.shelfmark.store.BatchVersionReader;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.PartitionCommit;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.Retention;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.admin.PartitionLoad;
import dev.shelfmark.store.memory.InMemoryCatalogueStore;
import dev.shelfmark.tool.support.failure.CommandException;
import java.lang.reflect.Proxy;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ImportedSegmentsTest {

    private static final PartitionKey KEY = new PartitionKey("cluster", new UUID(1, 1), 0);

    private final AtomicInteger requests = new AtomicInteger();
    private final CatalogueStore store = new InMemoryCatalogueStore(
            new InMemoryCatalogueStore.Database(Clock.systemUTC()), Retention.NONE, new StoreListener() {
                @Override
                public void requested(String operation, long rows, long nanos) {
                    requests.incrementAndGet();
                }

                @Override
                public void retried(String operation, String reason) {}
            });
    private final ImportedSegments imported = new ImportedSegments(withBatchedVersions(store));

    /** The same store, which also tells the versions of many partitions at once, as PostgreSQL's does. */
    private static CatalogueStore withBatchedVersions(CatalogueStore store) {
        BatchVersionReader versions = (clusterId, keys) -> keys.stream()
                .map(key -> Map.entry(
                        key,
                        store.read(key, new Selection.SummaryOnly(), unused -> {})
                                .lastCommit()))
                .filter(commit -> commit.getValue().version() > 0)
                .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
        return (CatalogueStore) Proxy.newProxyInstance(
                CatalogueStore.class.getClassLoader(),
                new Class<?>[] {CatalogueStore.class, BatchVersionReader.class},
                (proxy, method, arguments) -> method.invoke(
                        method.getDeclaringClass() == BatchVersionReader.class ? versions : store, arguments));
    }

    private static UUID id(int number) {
        return new UUID(0, number);
    }

    private PartitionCommit commitThatAdds(int number) {
        PartitionUpdate update = new PartitionUpdate(imported.read(KEY, Set.of(), unused -> {}), unused -> null);
        update.apply(
                "orders",
                new AddSegment(SegmentRecord.builder(id(number), number, number, LeaderEpochs.of(0, number))
                        .build()));
        return update.commit().orElseThrow();
    }

    private static PartitionLoad load(PartitionCommit commit) {
        return new PartitionLoad(
                KEY, commit.expectedVersion(), commit.summary(), commit.segments(), List.of(), Set.of(), 0, 1);
    }

    /** Adds a segment to the store, and returns that change as a load. */
    private PartitionLoad add(int number) {
        PartitionCommit commit = commitThatAdds(number);
        store.commit(KEY, commit);
        return load(commit);
    }

    @ParameterizedTest
    @ValueSource(ints = {1_000, 10_000})
    void oneRequestFindsTheStoredSegmentAmongNewOnes(int named) {
        imported.record(List.of(add(named - 1)));
        imported.record(List.of());
        requests.set(0);

        List<SegmentRecord> found = new ArrayList<>();
        imported.read(
                KEY,
                IntStream.range(0, named).mapToObj(ImportedSegmentsTest::id).toList(),
                found::add);

        assertThat(found).extracting(SegmentRecord::segmentId).containsExactly(id(named - 1));
        assertThat(requests).hasValue(1);
    }

    @Test
    void newSegmentsAndThoseOfTheLastStepNeedNoRequest() {
        imported.record(List.of(add(1)));
        requests.set(0);

        List<SegmentRecord> found = new ArrayList<>();
        PartitionSummary summary = imported.read(KEY, Set.of(id(1), id(2)), found::add);

        assertThat(found).extracting(SegmentRecord::segmentId).containsExactly(id(1));
        assertThat(summary.version()).isEqualTo(1);
        assertThat(requests).hasValue(0);
    }

    /** A partition has events in two metadata partitions if their number was raised. */
    @Test
    void aPartitionThatIsNotWrittenYetIsNotEmptyForTheNextMetadataPartition() {
        imported.record(List.of(load(commitThatAdds(1))));
        imported.forgetPartitions();

        imported.findEmpty(KEY.clusterId(), Set.of(KEY));
        List<SegmentRecord> found = new ArrayList<>();
        PartitionSummary summary = imported.read(KEY, Set.of(id(1)), found::add);

        assertThat(found).extracting(SegmentRecord::segmentId).containsExactly(id(1));
        assertThat(summary.version()).isEqualTo(1);
    }

    @Test
    void aChangeBySomeoneElseIsRefused() {
        imported.record(List.of(add(1)));
        imported.record(List.of());
        add(2);

        assertThatThrownBy(() -> imported.read(KEY, Set.of(id(1)), unused -> {}))
                .isInstanceOf(CommandException.class)
                .hasMessageContaining("another process is changing");
    }
}
