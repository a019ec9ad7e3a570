package dev.shelfmark.dynamodb;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.store.Segments;
import dev.shelfmark.compat.store.TestPartition;
import dev.shelfmark.compat.store.UntidyPartition;
import dev.shelfmark.dynamodb.connection.DynamoDbTable;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.StoreContext;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.admin.TopicPattern;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.store.cluster.BrokerRecord;
import dev.shelfmark.store.cluster.BrokerRegistration;
import dev.shelfmark.store.cluster.BrokerStatus;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import software.amazon.awssdk.core.SdkRequest;
import software.amazon.awssdk.core.interceptor.Context;
import software.amazon.awssdk.core.interceptor.ExecutionAttributes;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;
import software.amazon.awssdk.services.dynamodb.model.QueryRequest;

/**
 * DynamoDB ends a page after a megabyte, whatever the query's limit, and before it applies the filter. Few tests write
 * that much, so here every page ends after at most three items.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("dynamodb")
final class ShortPagesTest {

    @AutoClose
    private final DynamoDbFixture dynamoDb = new DynamoDbFixture();

    private final StoreContext settings = dynamoDb.context(StoreListener.NONE, Map.of());

    @AutoClose
    private final DynamoDbTable table = new DynamoDbTable(settings, new ExecutionInterceptor() {
        private final AtomicInteger queries = new AtomicInteger();

        @Override
        public SdkRequest modifyRequest(Context.ModifyRequest context, ExecutionAttributes attributes) {
            if (context.request() instanceof QueryRequest query) {
                int most = 1 + queries.getAndIncrement() % 3;
                return query.toBuilder()
                        .limit(Math.min(most, Objects.requireNonNullElse(query.limit(), most)))
                        .build();
            }
            return context.request();
        }
    });

    private final CatalogueStore store = newStore();
    private final StoreAdministration administration = store.administration();

    /** A new store has yet to find out whether a partition's last commit is fully visible. */
    private CatalogueStore newStore() {
        return new DynamoDbCatalogueStore(table, settings.retention());
    }

    @BeforeAll
    void createTable() {
        administration.migrate();
    }

    @Test
    void selectionsAndListingsAreComplete() {
        for (UntidyPartition partition : UntidyPartition.write(store, "untidy", 2)) {
            partition.assertSelections(this::newStore);
            partition.assertListings(store.listing());
            partition.assertExcerpts(store.listing());
        }
    }

    @Test
    void noClusterAndNoBrokerIsLeftOut() {
        List<Integer> numbers = IntStream.range(0, 7).boxed().toList();
        store.initCatalogueId("cluster-0", "catalogue");
        for (int number : numbers) {
            administration.putCluster(
                    new ClusterRecord("cluster-" + number, ClusterState.READY, 1, Instant.EPOCH, "test", ""));
            store.putBrokerRecord("cluster-0", new BrokerRecord(number, 1, BrokerStatus.NONE));
            store.putRegistration("cluster-0", number, BrokerRegistration.stopped("disk"));
            store.heartbeat(new BrokerHeartbeat(
                    "cluster-0",
                    number,
                    "process",
                    1,
                    BrokerHeartbeat.Mode.CATALOGUE,
                    "1.0",
                    ClusterState.READY,
                    1,
                    Duration.ofMinutes(1),
                    Instant.EPOCH,
                    ""));
        }

        assertThat(administration.clusters()).hasSameSizeAs(numbers);
        assertThat(administration.heartbeats("cluster-0"))
                .map(BrokerHeartbeat::brokerId)
                .isEqualTo(numbers);
        assertThat(store.coordination("cluster-0").orElseThrow().brokers())
                .containsExactlyElementsOf(numbers.stream()
                        .map(id -> new BrokerRecord(id, 1, BrokerStatus.NONE, BrokerRegistration.stopped("disk")))
                        .toList());
    }

    @Test
    void aClusterIsListedAndDeletedCompletely() {
        administration.putCluster(new ClusterRecord("gone", ClusterState.RECOVERING, 1, Instant.EPOCH, "test", ""));
        List<PartitionKey> keys = IntStream.range(0, 8)
                .mapToObj(number -> new PartitionKey("gone", new UUID(1, number / 4), number))
                .toList();
        keys.forEach(key -> new TestPartition(store, key).put(Segments.finished(5)));

        assertThat(store.listing().partitions("gone")).map(ListedPartition::key).containsExactlyElementsOf(keys);
        assertThat(store.listing().partitions("gone", new TopicPattern(TextualId.of(new UUID(1, 1)))))
                .map(ListedPartition::key)
                .containsExactlyElementsOf(keys.subList(4, 8));

        administration.deleteCluster("gone", partitions -> {});

        assertThat(store.listing().partitions("gone")).isEmpty();
        assertThat(keys).allSatisfy(key -> {
            assertThat(store.listing().segments(key, CatalogueListing.Kept.LIVE))
                    .isEmpty();
            assertThat(store.listing().history(key)).isEmpty();
        });
    }
}
