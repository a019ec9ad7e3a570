package dev.shelfmark.dynamodb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import dev.shelfmark.dynamodb.items.Item;
import dev.shelfmark.dynamodb.items.ItemKeys;
import dev.shelfmark.dynamodb.items.SummaryItem;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.CatalogueListing.Found;
import dev.shelfmark.store.admin.CatalogueListing.Kept;
import dev.shelfmark.store.admin.CatalogueListing.Unreadable;
import dev.shelfmark.store.admin.PartitionScan;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import software.amazon.awssdk.core.interceptor.Context;
import software.amazon.awssdk.core.interceptor.ExecutionAttributes;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;

/** A listing reads partitions in parallel, and reports unreadable items and continues. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("dynamodb")
final class DynamoDbListingTest {

    @AutoClose
    private final DynamoDbFixture dynamoDb = new DynamoDbFixture();

    @BeforeAll
    void createTable() {
        dynamoDb.administration(Map.of()).migrate();
    }

    private void spoil(String pk, String sk, String attribute, String value) {
        dynamoDb.client()
                .updateItem(request -> request.tableName(dynamoDb.table())
                        .key(ItemKeys.of(pk, sk))
                        .updateExpression("SET #attribute = :value")
                        .expressionAttributeNames(Map.of("#attribute", attribute))
                        .expressionAttributeValues(Map.of(":value", AttributeValue.fromS(value))));
    }

    @ParameterizedTest
    @ValueSource(ints = {16, 48})
    void aScanSendsSixteenRequestsAtOnceAndFourForEachPartition(int partitions) {
        CatalogueStore store = dynamoDb.store(StoreListener.NONE);
        List<PartitionKey> keys = IntStream.range(0, partitions)
                .mapToObj(number -> new PartitionKey("wide", new UUID(2, partitions), number))
                .toList();
        keys.forEach(key -> store.commit(key, Commits.commit(0, 0, Map.of())));
        CountDownLatch waiting = new CountDownLatch(16);
        AtomicInteger requests = new AtomicInteger();
        CatalogueListing listing = dynamoDb.listing(new ExecutionInterceptor() {
            @Override
            public void beforeExecution(Context.BeforeExecution context, ExecutionAttributes attributes) {
                requests.incrementAndGet();
                waiting.countDown();
                assertThat(assertDoesNotThrow(() -> waiting.await(20, TimeUnit.SECONDS)))
                        .isTrue();
            }
        });

        new PartitionScan(listing, () -> {})
                .readAll(
                        keys,
                        partition -> assertThat(partition.summary().version()).isPositive());

        assertThat(requests)
                .as("the segments, two for the summary, and the registry item")
                .hasValue(4 * partitions);
    }

    @Test
    void aSegmentWithAnUnknownStateIsListedAsUnreadable() {
        CatalogueStore store = dynamoDb.store(StoreListener.NONE);
        PartitionKey key = Commits.partition();
        SegmentRecord spoiled = Commits.segment(1, 0, SegmentState.COPY_SEGMENT_FINISHED, 1);
        SegmentRecord sound = Commits.segment(2, 100, SegmentState.COPY_SEGMENT_FINISHED, 2);
        SegmentRecord gone = Commits.segment(3, 200, SegmentState.DELETE_SEGMENT_FINISHED, 3);
        store.commit(key, Commits.commit(0, 3, Map.of(), spoiled, sound, gone));
        spoil(ItemKeys.partition(key), ItemKeys.segment(spoiled.segmentId()), "state", "DRAINING");
        spoil(ItemKeys.partition(key), ItemKeys.segment(gone.segmentId()), "state", "DRAINED");
        CatalogueListing listing = dynamoDb.listing();

        assertThat(listing.segments(key, Kept.LIVE, null, 10).items())
                .hasSize(2)
                .satisfies(
                        item -> assertThat(item).isInstanceOfSatisfying(Unreadable.class, row -> {
                            assertThat(row.id()).isEqualTo(TextualId.of(spoiled.segmentId()));
                            assertThat(row.reason()).contains("DRAINING");
                        }),
                        org.assertj.core.data.Index.atIndex(0))
                .contains(new Found<>(sound), org.assertj.core.data.Index.atIndex(1));
        assertThat(listing.segments(key, Kept.DELETED, null, 10).items())
                .singleElement()
                .isInstanceOf(Unreadable.class);
    }

    @Test
    void aPartitionWithALostOrDamagedSummaryIsListedAsUnreadable() {
        CatalogueStore store = dynamoDb.store(StoreListener.NONE);
        String clusterId = "cluster-" + UUID.randomUUID();
        PartitionKey sound = new PartitionKey(clusterId, new UUID(1, 1), 0);
        PartitionKey lost = new PartitionKey(clusterId, new UUID(1, 2), 0);
        PartitionKey spoiled = new PartitionKey(clusterId, new UUID(1, 3), 0);
        for (PartitionKey key : new PartitionKey[] {sound, lost, spoiled}) {
            store.commit(key, Commits.commit(0, 1, Map.of()));
        }
        dynamoDb.client()
                .deleteItem(request -> request.tableName(dynamoDb.table())
                        .key(ItemKeys.of(ItemKeys.partition(lost), ItemKeys.SUMMARY)));
        spoil(ItemKeys.partition(spoiled), ItemKeys.SUMMARY, "deletion", "MAYBE");

        assertThat(dynamoDb.listing().partitions(clusterId, null, 10).items())
                .hasSize(3)
                .filteredOn(Unreadable.class::isInstance)
                .extracting(item -> ((Unreadable<?>) item).reason())
                .satisfiesExactlyInAnyOrder(
                        reason -> assertThat(reason).contains("no partition summary"),
                        reason -> assertThat(reason).contains("MAYBE"));
    }

    @Test
    void onlyItemsThatStopABrokerAreDiscarded() {
        CatalogueStore store = dynamoDb.store(StoreListener.NONE);
        PartitionKey key = Commits.partition();
        String pk = ItemKeys.partition(key);
        store.commit(key, Commits.commit(0, 1, Map.of(1, 9L, 100, 19L)));
        spoil(pk, ItemKeys.SUMMARY, "currentVersion", "one");
        spoil(pk, ItemKeys.highest(0), "1", "nine");
        for (String foreign : new String[] {"A note", "SEGMENT#no id", "a harmless note"}) {
            spoil(pk, foreign, "text", "hello");
        }

        dynamoDb.administration(Map.of()).discardUnreadable(key);

        assertThat(dynamoDb.listing().summary(key).highestOffsets()).isEqualTo(Map.of(100, 19L));
        assertThat(dynamoDb.listing().segments(key, Kept.DELETED)).isEmpty();
        assertThat(dynamoDb.client()
                        .getItem(request -> request.tableName(dynamoDb.table()).key(ItemKeys.of(pk, "a harmless note")))
                        .hasItem())
                .isTrue();
    }

    @Test
    void aCopyOfASummaryIsNotMistakenForTheSummary() {
        CatalogueStore store = dynamoDb.store(StoreListener.NONE);
        PartitionKey key = Commits.partition();
        store.commit(key, Commits.commit(0, 1, Map.of()));
        Item copy = SummaryItem.NEW.toItem(ItemKeys.partition(key)).with(ItemKeys.SK, "#SUMMARY.bak");
        dynamoDb.client().putItem(request -> request.tableName(dynamoDb.table()).item(copy.attributes()));

        assertThat(dynamoDb.listing().summary(key).version()).isEqualTo(1);
    }
}
