package dev.shelfmark.dynamodb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.catalogue.CatalogueListener;
import dev.shelfmark.catalogue.CatalogueSettings;
import dev.shelfmark.catalogue.SegmentCatalogue;
import dev.shelfmark.dynamodb.items.ItemKeys;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.CommitResult;
import dev.shelfmark.store.PartitionCommit;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.StoreListener;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import software.amazon.awssdk.core.interceptor.Context;
import software.amazon.awssdk.core.interceptor.ExecutionAttributes;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;
import software.amazon.awssdk.services.dynamodb.DynamoDbClient;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;

/**
 * Reads of a partly visible commit, as DynamoDB shows it during a transaction. Emulators apply transactions in one
 * step, so the tests revert single items.
 */
@Tag("dynamodb")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(240)
final class DynamoDbWholeVersionsTest {

    private static final SegmentRecord STARTED = Commits.segment(1, 0, SegmentState.COPY_SEGMENT_STARTED, 1);
    private static final SegmentRecord FINISHED = Commits.segment(1, 0, SegmentState.COPY_SEGMENT_FINISHED, 2);
    private static final SegmentRecord DELETED = Commits.segment(1, 0, SegmentState.DELETE_SEGMENT_FINISHED, 3);

    @AutoClose
    private final DynamoDbFixture dynamoDb = new DynamoDbFixture();

    private DynamoDbClient client;
    private CatalogueStore store;

    @BeforeAll
    void open() {
        dynamoDb.administration(Map.of()).migrate();
        client = dynamoDb.client();
        store = dynamoDb.store(StoreListener.NONE);
    }

    static Stream<Selection> selectionsOfSegments() {
        return Stream.of(
                new Selection.All(),
                new Selection.ChangedSince(0),
                new Selection.ChangedSince(1),
                new Selection.ById(Set.of(STARTED.segmentId())),
                new Selection.Holding(50),
                new Selection.WithTxnIndex(0, 10, null));
    }

    static Stream<Selection> selectionsWithAllHighestOffsets() {
        return Stream.concat(
                Stream.of(new Selection.SummaryOnly()),
                selectionsOfSegments().filter(selection -> !(selection instanceof Selection.ChangedSince)));
    }

    @ParameterizedTest
    @MethodSource("selectionsOfSegments")
    void aNewSummaryWithAnOldSegmentIsNotReturned(Selection selection) {
        PartitionKey key = started();
        String segment = ItemKeys.segment(STARTED.segmentId());
        Map<String, AttributeValue> old = item(key, segment);
        commit(key, Commits.commit(1, 1, Map.of(4, 49L, 5, 99L), FINISHED));
        Map<String, AttributeValue> fresh = item(key, segment);

        put(old);
        assertNoAnswer(key, selection);
        assertThat(read(storePutting(fresh), key, selection)).containsExactly(FINISHED);
    }

    @Test
    void aReaderAtTheOldSummarysVersionSeesNoChangeUntilTheNewSummaryAppears() {
        PartitionKey key = started();
        Selection changes = new Selection.ChangedSince(1);
        Map<String, AttributeValue> old = item(key, ItemKeys.SUMMARY);
        commit(key, Commits.commit(1, 1, Map.of(4, 49L, 5, 99L), FINISHED));
        Map<String, AttributeValue> fresh = item(key, ItemKeys.SUMMARY);
        CatalogueStore reader = dynamoDb.store(StoreListener.NONE);
        List<SegmentRecord> seen = new ArrayList<>();

        put(old);
        PartitionSummary summary = reader.read(key, changes, seen::add);
        assertThat(summary.version()).isEqualTo(1);
        assertThat(summary.highestOffsets()).isEmpty();
        assertThat(seen).isEmpty();

        put(fresh);
        assertThat(read(reader, key, changes)).containsExactly(FINISHED);
    }

    static Stream<Selection> selectionsThatIncludeTheFirstVersion() {
        return selectionsOfSegments().filter(selection -> !selection.equals(new Selection.ChangedSince(1)));
    }

    @ParameterizedTest
    @MethodSource("selectionsThatIncludeTheFirstVersion")
    void anOldSummaryWithANewSegmentIsNotReturned(Selection selection) {
        PartitionKey key = started();
        Map<String, AttributeValue> old = item(key, ItemKeys.SUMMARY);
        commit(key, Commits.commit(1, 1, Map.of(4, 49L, 5, 99L), FINISHED));
        Map<String, AttributeValue> fresh = item(key, ItemKeys.SUMMARY);

        put(old);
        assertNoAnswer(key, selection);
        assertThat(read(storePutting(fresh), key, selection)).containsExactly(FINISHED);
    }

    @ParameterizedTest
    @MethodSource("selectionsOfSegments")
    void aNewSummaryWithASegmentNotYetDeletedIsNotReturned(Selection selection) {
        PartitionKey key = started();
        commit(key, Commits.commit(1, 1, Map.of(), FINISHED));
        String segment = ItemKeys.segment(STARTED.segmentId());
        Map<String, AttributeValue> old = item(key, segment);
        commit(key, Commits.commit(2, 0, Map.of(), DELETED));
        Map<String, AttributeValue> fresh = item(key, segment);

        put(old);

        assertNoAnswer(key, selection);
        boolean deletedToo = selection instanceof Selection.ChangedSince || selection instanceof Selection.ById;
        assertThat(read(storePutting(fresh), key, selection))
                .filteredOn(seen -> deletedToo || seen.state().live())
                .isEqualTo(deletedToo ? List.of(DELETED) : List.of());
    }

    @ParameterizedTest
    @MethodSource("selectionsOfSegments")
    void aPurgedSegmentDoesNotFailARead(Selection selection) {
        PartitionKey key = started();
        commit(key, Commits.commit(1, 1, Map.of(), FINISHED));
        commit(key, Commits.commit(2, 0, Map.of(), DELETED));
        client.deleteItem(request -> request.tableName(dynamoDb.table())
                .key(ItemKeys.of(ItemKeys.partition(key), ItemKeys.segment(STARTED.segmentId()))));

        CatalogueStore reader = dynamoDb.store(StoreListener.NONE);
        assertThat(read(reader, key, selection)).isEmpty();
        assertThat(reader.read(key, selection, unused -> {}).version()).isEqualTo(3);
    }

    @ParameterizedTest
    @MethodSource("selectionsWithAllHighestOffsets")
    void aNewSummaryWithOldHighestOffsetsIsNotReturned(Selection selection) {
        PartitionKey key = started();
        commit(key, Commits.commit(1, 1, Map.of(4, 49L), FINISHED));
        Map<String, AttributeValue> old = item(key, ItemKeys.highest(0));
        commit(key, Commits.commit(2, 1, Map.of(4, 60L, 5, 99L)));
        Map<String, AttributeValue> fresh = item(key, ItemKeys.highest(0));

        put(old);
        assertNoAnswer(key, selection);
        PartitionSummary summary = storePutting(fresh).read(key, selection, unused -> {});
        assertThat(summary.highestOffsets()).isEqualTo(Map.of(4, 60L, 5, 99L));
    }

    /** The two epochs have an item each, so the newer item is once the first and once the last. */
    @ParameterizedTest
    @ValueSource(ints = {4, 100})
    void anOldSummaryWithANewHighestOffsetIsNotReturned(int epoch) {
        PartitionKey key = started();
        commit(key, Commits.commit(1, 1, Map.of(4, 49L, 100, 99L), FINISHED));
        Map<String, AttributeValue> old = item(key, ItemKeys.SUMMARY);
        commit(key, Commits.commit(2, 1, Map.of(epoch, 200L)));
        put(old);

        assertNoAnswer(key, new Selection.SummaryOnly());
    }

    @ParameterizedTest
    @MethodSource("selectionsWithAllHighestOffsets")
    void aWithdrawalThatAppearsAfterItsSummaryIsNotMissed(Selection selection) {
        PartitionKey key = started();
        commit(key, Commits.commit(1, 1, Map.of(4, 49L), FINISHED));
        Map<String, AttributeValue> old = item(key, ItemKeys.highest(0));
        commit(key, Commits.commit(2, 1, Map.of(4, PartitionSummary.WITHDRAWN)));
        Map<String, AttributeValue> fresh = item(key, ItemKeys.highest(0));
        put(old);
        ScriptedAnswers answers = new ScriptedAnswers();
        answers.before(() -> answers.before(() -> put(fresh)));

        PartitionSummary summary = dynamoDb.store(StoreListener.NONE, answers).read(key, selection, unused -> {});

        assertThat(summary.highestOffsets()).isEmpty();
    }

    @ParameterizedTest
    @MethodSource("selectionsOfSegments")
    void aSegmentThatAppearsBetweenTheSelectionAndItsCheckIsNotMissed(Selection selection) {
        PartitionKey key = started();
        for (SegmentRecord next : List.of(FINISHED, DELETED)) {
            String segment = ItemKeys.segment(STARTED.segmentId());
            Map<String, AttributeValue> old = item(key, segment);
            commit(key, Commits.commit(next.version() - 1, next.state().live() ? 1 : 0, Map.of(), next));
            Map<String, AttributeValue> fresh = item(key, segment);
            put(old);
            ScriptedAnswers answers = new ScriptedAnswers();
            answers.before(() -> answers.before(() -> answers.before(() -> put(fresh))));

            assertThat(read(dynamoDb.store(StoreListener.NONE, answers), key, selection))
                    .filteredOn(seen -> seen.state().live())
                    .isEqualTo(next.state().live() ? List.of(next) : List.of());
        }
    }

    @Test
    void leftoverItemsExposeALostSummary() {
        PartitionKey key = started();
        commit(key, Commits.commit(1, 1, Map.of(4, 49L, 5, 99L), FINISHED));
        client.deleteItem(request ->
                request.tableName(dynamoDb.table()).key(ItemKeys.of(ItemKeys.partition(key), ItemKeys.SUMMARY)));
        SegmentCatalogue withoutCheckpoint =
                new SegmentCatalogue(store, CatalogueSettings.defaults(), CatalogueListener.NONE, Runnable::run);

        assertThatThrownBy(() -> withoutCheckpoint.list(key, segment -> segment))
                .hasMessageContaining("no partition summary");
        assertThatThrownBy(() -> withoutCheckpoint.lookupOr(key, 4, 5, Optional::empty))
                .hasMessageContaining("no partition summary");
    }

    @Test
    void anAuditGetsTheSummaryOfAPartitionThatCommitsWithoutAPause() {
        PartitionKey key = started();
        commit(key, Commits.commit(1, 1, Map.of(4, 49L), FINISHED));
        AtomicLong version = new AtomicLong(2);
        ExecutionInterceptor commitBeforeEachRequest = new ExecutionInterceptor() {
            @Override
            public void beforeExecution(Context.BeforeExecution context, ExecutionAttributes attributes) {
                long last = version.getAndIncrement();
                commit(
                        key,
                        Commits.commit(
                                last,
                                1,
                                Map.of(),
                                FINISHED.toBuilder().version(last + 1).build()));
            }
        };

        PartitionSummary summary = dynamoDb.listing(commitBeforeEachRequest).summary(key);

        assertThat(summary.version()).isBetween(3L, version.get());
        assertThat(summary.highestOffsets()).isEqualTo(Map.of(4, 49L));
    }

    @Test
    void aLoadIncludesAConcurrentCommit() {
        PartitionKey key = started();
        ScriptedAnswers answers = new ScriptedAnswers();
        CatalogueStore reader = dynamoDb.store(StoreListener.NONE, answers);
        // Between the summary and the segments, and again between the segments and the changes.
        answers.before(() -> answers.before(() -> {
            commit(key, Commits.commit(1, 1, Map.of(4, 49L), FINISHED));
            answers.before(() -> commit(key, Commits.commit(2, 0, Map.of(), DELETED)));
        }));

        Map<UUID, SegmentRecord> loaded = new HashMap<>();
        PartitionSummary summary = reader.read(key, new Selection.All(), segment -> {
            if (segment.state().live()) {
                loaded.put(segment.segmentId(), segment);
            } else {
                loaded.remove(segment.segmentId());
            }
        });

        assertThat(summary.version()).isEqualTo(3);
        assertThat(summary.liveSegments()).isZero();
        assertThat(summary.highestOffsets()).isEqualTo(Map.of(4, 49L));
        assertThat(loaded).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void theChangesMatchTheirSummaryWhicheverRequestACommitPrecedes(int request) {
        PartitionKey key = started();
        commit(key, Commits.commit(1, 1, Map.of(4, 49L), FINISHED));
        AtomicLong requests = new AtomicLong();
        CatalogueStore reader = dynamoDb.store(StoreListener.NONE, new ExecutionInterceptor() {
            @Override
            public void beforeExecution(Context.BeforeExecution context, ExecutionAttributes attributes) {
                if (requests.incrementAndGet() == request) {
                    commit(key, Commits.commit(2, 0, Map.of(4, PartitionSummary.WITHDRAWN), DELETED));
                }
            }
        });
        List<SegmentRecord> changes = new ArrayList<>();

        PartitionSummary summary = reader.read(key, new Selection.ChangedSince(1), changes::add);

        assertThat(summary.version()).isEqualTo(3);
        assertThat(summary.storedOffsets()).isEqualTo(Map.of(4, PartitionSummary.WITHDRAWN));
        assertThat(changes).endsWith(DELETED);
    }

    @Test
    void highestOffsetsOfVeryManyEpochsFitIntoOneCommit() {
        PartitionKey key = started();
        TreeMap<Integer, Long> highest = new TreeMap<>();
        for (int epoch = 0; epoch < 10_000; epoch++) {
            highest.put(epoch, 10L * epoch + 9);
        }
        commit(key, Commits.commit(1, 1, highest, FINISHED));
        commit(key, Commits.commit(2, 1, Map.of(9_999, 100_000L)));
        highest.put(9_999, 100_000L);

        assertThat(store.read(key, new Selection.SummaryOnly(), unused -> {}).highestOffsets())
                .isEqualTo(highest);
        assertThat(store.read(key, new Selection.ChangedSince(1), unused -> {}).highestOffsets())
                .isEqualTo(highest);
        assertThat(store.read(key, new Selection.All(), unused -> {}).highestOffsets())
                .isEqualTo(highest);
    }

    private PartitionKey started() {
        PartitionKey key = Commits.partition();
        commit(key, Commits.commit(0, 1, Map.of(), STARTED));
        return key;
    }

    /** Returns a store that sees this item only after its third request. */
    private CatalogueStore storePutting(Map<String, AttributeValue> item) {
        ScriptedAnswers answers = new ScriptedAnswers();
        answers.before(() ->
                answers.before(() -> answers.before(() -> answers.before(() -> answers.before(() -> put(item))))));
        return dynamoDb.store(StoreListener.NONE, answers);
    }

    /** Reads through another store, because the one that made the commit knows that it is complete. */
    private void assertNoAnswer(PartitionKey key, Selection selection) {
        CatalogueStore reader = dynamoDb.store(StoreListener.NONE);
        assertThatThrownBy(() -> reader.read(key, selection, unused -> {}))
                .isInstanceOf(StoreException.Unavailable.class)
                .hasMessageContaining("only partly visible");
    }

    private static List<SegmentRecord> read(CatalogueStore store, PartitionKey key, Selection selection) {
        Map<UUID, SegmentRecord> last = new HashMap<>();
        store.read(key, selection, segment -> last.put(segment.segmentId(), segment));
        return List.copyOf(last.values());
    }

    private void commit(PartitionKey key, PartitionCommit commit) {
        assertThat(store.commit(key, commit)).isEqualTo(new CommitResult.Committed());
    }

    private Map<String, AttributeValue> item(PartitionKey key, String sortKey) {
        return client.getItem(request -> request.tableName(dynamoDb.table())
                        .key(ItemKeys.of(ItemKeys.partition(key), sortKey))
                        .consistentRead(true))
                .item();
    }

    private void put(Map<String, AttributeValue> item) {
        client.putItem(request -> request.tableName(dynamoDb.table()).item(item));
    }
}
