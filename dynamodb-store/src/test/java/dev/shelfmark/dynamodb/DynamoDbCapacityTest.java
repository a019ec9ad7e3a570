package dev.shelfmark.dynamodb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.CommitResult;
import dev.shelfmark.store.PartitionCommit;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.Retention;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StoreContext;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.Excerpt;
import dev.shelfmark.store.admin.PartitionScan;
import dev.shelfmark.store.cluster.BrokerRecord;
import dev.shelfmark.store.cluster.BrokerRegistration;
import dev.shelfmark.store.cluster.BrokerStatus;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The capacity units of each operation. docs/guides/dynamodb.md computes the monthly bill from them. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("dynamodb")
final class DynamoDbCapacityTest {

    @AutoClose
    private final DynamoDbFixture dynamoDb = new DynamoDbFixture();

    private final Meter meter = new Meter();
    private CatalogueStore store;

    @BeforeAll
    void open() {
        dynamoDb.administration(Map.of()).migrate();
        store = dynamoDb.store(meter);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aSegmentsLifecycleConsumesTheExpectedUnits(boolean keepsHistory) {
        StoreContext context = dynamoDb.context(meter, Map.of());
        CatalogueStore store = dynamoDb.store(
                keepsHistory
                        ? context
                        : new StoreContext(
                                context.config(),
                                new Retention(context.retention().deletedSegments(), Duration.ZERO),
                                context.applicationName(),
                                meter));
        PartitionKey key = Commits.partition();
        double history = keepsHistory ? 2 : 0;

        commit(store, key, Commits.commit(0, 1, Map.of(), Commits.segment(1, 0, SegmentState.COPY_SEGMENT_STARTED, 1)));
        assertThat(meter.take())
                .as("the partition's first: summary 2, registry 2, segment 2, two index entries 2; history 2")
                .isEqualTo(new Cost(1, 0, 8 + history));

        commit(
                store,
                key,
                Commits.commit(1, 2, Map.of(), Commits.segment(2, 100, SegmentState.COPY_SEGMENT_STARTED, 2)));
        assertThat(meter.take())
                .as("upload begins: summary 2, segment 2, two index entries 2; history 2")
                .isEqualTo(new Cost(1, 0, 6 + history));

        commit(
                store,
                key,
                Commits.commit(
                        2,
                        2,
                        Map.of(4, 149L, 5, 199L),
                        Commits.segment(2, 100, SegmentState.COPY_SEGMENT_FINISHED, 3)));
        assertThat(meter.take())
                .as(
                        "the partition's first upload ends: summary 2, segment 2, highest offsets 2; moved in changes 2, new"
                                + " in it 1, three more entries 3; history 2")
                .isEqualTo(new Cost(1, 0, 12 + history));

        commit(
                store,
                key,
                Commits.commit(3, 2, Map.of(), Commits.segment(2, 100, SegmentState.DELETE_SEGMENT_STARTED, 4)));
        assertThat(meter.take())
                .as("deletion begins: summary 2, segment 2; moved in changes 2, three more entries 3; history 2")
                .isEqualTo(new Cost(1, 0, 9 + history));

        commit(
                store,
                key,
                Commits.commit(4, 1, Map.of(), Commits.segment(2, 100, SegmentState.DELETE_SEGMENT_FINISHED, 5)));
        assertThat(meter.take())
                .as("deletion ends: summary 2, segment 2; moved in changes 2, taken out of live 1; history 2")
                .isEqualTo(new Cost(1, 0, 7 + history));

        commit(
                store,
                key,
                Commits.commit(5, 1, Map.of(5, 299L), Commits.segment(1, 0, SegmentState.COPY_SEGMENT_FINISHED, 6)));
        assertThat(meter.take())
                .as("upload ends: summary 2, segment 2, highest offsets 2; both moved in changes 4, three more entries"
                        + " 3; history 2")
                .isEqualTo(new Cost(1, 0, 13 + history));
    }

    @Test
    void sixChangesOfOneCommitAreOneKilobyteOfHistory() {
        SegmentRecord[] six = new SegmentRecord[6];
        for (int i = 0; i < 6; i++) {
            six[i] = Commits.segment(i, 100L * i, SegmentState.COPY_SEGMENT_STARTED, i + 1);
        }
        commit(Commits.partition(), Commits.commit(0, 6, Map.of(), six));
        assertThat(meter.take())
                .as("summary 2, registry 2, six segments 12, their index entries 12, history 2")
                .isEqualTo(new Cost(1, 0, 30));
    }

    @Test
    void readsConsumeTheExpectedUnits() {
        PartitionKey key = Commits.partition();
        fill(key, 96);
        meter.take();

        assertThat(read(key, new Selection.ChangedSince(96))).isEmpty();
        assertThat(meter.take()).as("nothing changed: the summary alone").isEqualTo(new Cost(1, 1, 0));

        commit(
                key,
                Commits.commit(96, 97, Map.of(), Commits.segment(97, 9_600, SegmentState.COPY_SEGMENT_STARTED, 97)));
        meter.take();
        assertThat(read(key, new Selection.ChangedSince(96))).hasSize(1);
        assertThat(meter.take()).as("one change: the summary and one entry").isEqualTo(new Cost(2, 2, 0));

        assertThat(read(key, new Selection.All())).hasSize(97);
        Cost load = meter.take();
        assertThat(load.requests()).as("summary, segments, changes").isEqualTo(3);
        assertThat(load.readUnits())
                .as("97 segments of some 600 bytes, at 4 KB a unit")
                .isBetween(10.0, 20.0);

        assertThat(read(key, new Selection.Holding(4_250))).hasSize(1);
        assertThat(meter.take()).as("summary, segments, changes").isEqualTo(new Cost(3, 3, 0));

        assertThat(read(key, new Selection.SummaryOnly())).isEmpty();
        assertThat(meter.take()).as("summary with highest offsets").isEqualTo(new Cost(1, 1, 0));

        SegmentRecord finished = Commits.segment(97, 9_600, SegmentState.COPY_SEGMENT_FINISHED, 98);
        commit(key, Commits.commit(97, 97, Map.of(0, 9_699L), finished));
        meter.take();
        assertThat(read(key, new Selection.ChangedSince(97))).hasSize(1);
        assertThat(meter.take()).as("summary, changes, highest offsets").isEqualTo(new Cost(3, 3, 0));
    }

    @Test
    void aLookupCostsTheSameHoweverLargeThePartition() {
        PartitionKey small = Commits.partition();
        fill(small, 10);
        PartitionKey large = Commits.partition();
        fill(large, 2_000);
        meter.take();

        for (Selection selection : List.of(
                new Selection.Holding(450), new Selection.WithTxnIndex(450, 1, null), new Selection.SummaryOnly())) {
            List<SegmentRecord> ofSmall = read(small, selection);
            Cost costOfSmall = meter.take();
            List<SegmentRecord> ofLarge = read(large, selection);
            assertThat(ofLarge).hasSameSizeAs(ofSmall);
            assertThat(meter.take().requests()).as(selection.toString()).isEqualTo(costOfSmall.requests());
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {30, 3_000})
    void anExcerptCostsFiveUnitsAndAScanReadsEachRowOnce(int segments) {
        PartitionKey key = Commits.partition();
        fill(key, segments);
        // A broker commits one segment at a time, and a reader has to see all of the last commit.
        int next = segments + 1;
        SegmentRecord last = Commits.segment(next, 100L * segments, SegmentState.COPY_SEGMENT_FINISHED, next);
        commit(key, Commits.commit(segments, next, Map.of(5, last.endOffset()), last));
        CatalogueListing listing = dynamoDb.store(meter).listing();
        meter.take();

        Excerpt excerpt = listing.excerpts(List.of(new Excerpt.Request(key, 0, last.startOffset())))
                .get(0)
                .orElseThrow();

        assertThat(excerpt.segments()).hasSize(12).contains(last);
        assertThat(meter.take())
                .as("two for the summary, both ends, the changes")
                .isEqualTo(new Cost(5, 5, 0));

        List<SegmentRecord> scanned = new ArrayList<>();
        new PartitionScan(listing, () -> {}).readAll(List.of(key), partition -> {
            partition.allSegments().forEach(pages -> pages.forEach(scanned::add));
            assertThat(partition.summary().liveSegments()).isEqualTo(scanned.size());
        });
        assertThat(meter.take().readUnits()).isLessThanOrEqualTo(4 + 0.15 * segments);
    }

    @ParameterizedTest
    @ValueSource(ints = {30, 1_200})
    void anExcerptOfLeftoversCostsAsLittle(int segments) {
        PartitionKey key = Commits.partition();
        fill(key, segments, SegmentState.DELETE_SEGMENT_STARTED);
        int next = segments + 1;
        SegmentRecord last = Commits.segment(next, 100L * segments, SegmentState.DELETE_SEGMENT_STARTED, next);
        commit(key, Commits.commit(segments, next, Map.of(), last));
        CatalogueListing listing = dynamoDb.store(meter).listing();
        meter.take();

        assertThat(listing.excerpts(List.of(Excerpt.Request.ofLeftovers(key))).get(0))
                .hasValueSatisfying(excerpt -> assertThat(excerpt.segments()).hasSize(12));
        assertThat(meter.take().readUnits()).isLessThanOrEqualTo(5);
    }

    @Test
    void theRequestsOfASetRunInParallel() {
        CyclicBarrier together = new CyclicBarrier(16);
        CatalogueStore meeting = dynamoDb.store(new StoreListener() {
            @Override
            public void requested(String operation, long rows, long nanos) {
                assertDoesNotThrow(() -> together.await(1, TimeUnit.MINUTES));
            }

            @Override
            public void retried(String operation, String reason) {}
        });
        Map<PartitionKey, Selection.InSet> summaries = Stream.generate(Commits::partition)
                .limit(together.getParties())
                .collect(Collectors.toMap(key -> key, key -> new Selection.SummaryOnly()));

        assertThat(meeting.readSet(summaries, (key, segment) -> {})).hasSameSizeAs(summaries);
    }

    @Test
    void aSetLeavesHalfOfFewConnectionsToLookupsAndCommits() {
        Set<Thread> readers = ConcurrentHashMap.newKeySet();
        StoreListener listener = new StoreListener() {
            @Override
            public void requested(String operation, long rows, long nanos) {
                readers.add(Thread.currentThread());
            }

            @Override
            public void retried(String operation, String reason) {}
        };
        CatalogueStore limited = dynamoDb.store(dynamoDb.context(listener, Map.of("dynamodb.max.connections", "4")));
        Map<PartitionKey, Selection.InSet> summaries = Stream.generate(Commits::partition)
                .limit(8)
                .collect(Collectors.toMap(key -> key, key -> new Selection.SummaryOnly()));

        assertThat(limited.readSet(summaries, (key, segment) -> {})).hasSameSizeAs(summaries);
        assertThat(readers).hasSizeLessThanOrEqualTo(2);
    }

    @ParameterizedTest
    @ValueSource(ints = {8, 48})
    void aPollReadsOneUnitForSixteenBrokers(int brokers) {
        String cluster = TextualId.of(UUID.randomUUID());
        String catalogue = TextualId.of(UUID.randomUUID());
        store.initCatalogueId(cluster, catalogue);
        for (int id = 0; id < brokers; id++) {
            store.putBrokerRecord(cluster, new BrokerRecord(id, 1_000_000, BrokerStatus.NONE.about(catalogue)));
            String process = "4711@kafka-" + id + ".kafka.svc/" + UUID.randomUUID();
            store.putRegistration(cluster, id, BrokerRegistration.running(process, catalogue));
        }
        meter.take();

        assertThat(store.coordination(cluster).orElseThrow().brokers()).hasSize(brokers);
        Cost poll = meter.take();
        assertThat(poll.requests()).isEqualTo(1);
        assertThat(poll.readUnits()).isBetween(brokers / 16.0, brokers / 16.0 + 2);
    }

    private void fill(PartitionKey key, int segments) {
        fill(key, segments, SegmentState.COPY_SEGMENT_FINISHED);
    }

    private void fill(PartitionKey key, int segments, SegmentState state) {
        int version = 0;
        while (version < segments) {
            int size = Math.min(store.maxSegmentsPerCommit(), segments - version);
            SegmentRecord[] records = new SegmentRecord[size];
            for (int i = 0; i < size; i++) {
                int next = version + i + 1;
                records[i] = Commits.segment(next, 100L * (next - 1), state, next);
            }
            commit(key, Commits.commit(version, version + size, Map.of(5, 100L * (version + size) - 1), records));
            version += size;
        }
    }

    private void commit(PartitionKey key, PartitionCommit commit) {
        commit(store, key, commit);
    }

    private static void commit(CatalogueStore store, PartitionKey key, PartitionCommit commit) {
        assertThat(store.commit(key, commit)).isEqualTo(new CommitResult.Committed());
    }

    private List<SegmentRecord> read(PartitionKey key, Selection selection) {
        List<SegmentRecord> segments = new ArrayList<>();
        PartitionSummary summary = store.read(key, selection, segments::add);
        assertThat(summary.version()).isPositive();
        return segments.stream().distinct().toList();
    }

    private record Cost(int requests, double readUnits, double writeUnits) {}

    private static final class Meter implements StoreListener {

        private Cost cost = new Cost(0, 0, 0);

        @Override
        public void requested(String operation, long rows, long nanos) {}

        @Override
        public void retried(String operation, String reason) {}

        @Override
        public void consumed(String operation, double readUnits, double writeUnits) {
            cost = new Cost(cost.requests + 1, cost.readUnits + readUnits, cost.writeUnits + writeUnits);
        }

        Cost take() {
            Cost taken = cost;
            cost = new Cost(0, 0, 0);
            return taken;
        }
    }
}
