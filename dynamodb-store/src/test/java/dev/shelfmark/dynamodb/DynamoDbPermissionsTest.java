package dev.shelfmark.dynamodb;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.shelfmark.dynamodb.connection.DynamoDbStoreConfig;
import dev.shelfmark.dynamodb.items.ItemKeys;
import dev.shelfmark.dynamodb.schema.AccessPolicy;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.admin.BulkLoader;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.LoadClaim;
import dev.shelfmark.store.admin.PartitionLoad;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.store.cluster.BrokerRecord;
import dev.shelfmark.store.cluster.BrokerRegistration;
import dev.shelfmark.store.cluster.BrokerStatus;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import software.amazon.awssdk.core.SdkRequest;
import software.amazon.awssdk.core.interceptor.Context;
import software.amazon.awssdk.core.interceptor.ExecutionAttributes;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;
import software.amazon.awssdk.core.interceptor.SdkExecutionAttribute;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;
import software.amazon.awssdk.services.dynamodb.model.BatchGetItemRequest;
import software.amazon.awssdk.services.dynamodb.model.GetItemRequest;
import software.amazon.awssdk.services.dynamodb.model.QueryRequest;
import software.amazon.awssdk.services.dynamodb.model.TransactWriteItem;
import software.amazon.awssdk.services.dynamodb.model.TransactWriteItemsRequest;

/** Compares the IAM policies with the calls that the store makes. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("dynamodb")
final class DynamoDbPermissionsTest {

    @AutoClose
    private final DynamoDbFixture dynamoDb = new DynamoDbFixture();

    @BeforeAll
    void createTable() {
        dynamoDb.administration(Map.of()).migrate();
    }

    @Test
    void aBrokerCallsWhatItsPolicyAllows() {
        CalledOperations called = new CalledOperations();
        CatalogueStore store = dynamoDb.store(StoreListener.NONE, called);
        asBroker(store, Commits.partition());

        assertThat(called.names).isEqualTo(allowed(AccessPolicy.BROKER));
    }

    /** As on PostgreSQL, a broker can change neither a cluster's state, nor the schema, nor an import. */
    @Test
    void aBrokerMayWriteOnlyTheKindsOfItemsThatItWrites() throws IOException {
        UsedPartitionKeys used = new UsedPartitionKeys();
        asBroker(dynamoDb.store(StoreListener.NONE, used), Commits.partition());

        List<String> writable = new ObjectMapper()
                .readTree(AccessPolicy.BROKER.json("table"))
                .at("/Statement/2/Condition/ForAllValues:StringLike/dynamodb:LeadingKeys")
                .valueStream()
                .map(JsonNode::asText)
                .toList();
        assertThat(used.written.stream().map(pk -> pk.replaceAll("#.*", "#*")).distinct())
                .containsExactlyInAnyOrderElementsOf(writable)
                .doesNotContain(ItemKeys.CLUSTERS, ItemKeys.SHELFMARK, ItemKeys.imports("*"));
    }

    /** Operators restrict a broker to its own cluster with the keys on that page. */
    @Test
    void aBrokerUsesOnlyTheDocumentedPartitionKeys() throws IOException {
        UsedPartitionKeys used = new UsedPartitionKeys();
        CatalogueStore store = dynamoDb.store(StoreListener.NONE, used);
        PartitionKey key = Commits.partition();
        asBroker(store, key);

        String page = Files.readString(Path.of("..", "docs", "guides", "dynamodb.md"));
        int begin = page.indexOf("`dynamodb:LeadingKeys`");
        String narrowing = page.substring(begin, page.indexOf("\n\n", begin));
        Set<String> named = Pattern.compile("`([^`]+)`")
                .matcher(narrowing.substring("`dynamodb:LeadingKeys`".length()))
                .results()
                .map(found -> found.group(1))
                .collect(Collectors.toSet());
        Set<String> kinds = used.keys.stream()
                .map(pk -> pk.replace(key.clusterId(), "<cluster id>").replaceAll("/.*", "/*"))
                .collect(Collectors.toSet());
        assertThat(kinds).isEqualTo(named);
    }

    private static void asBroker(CatalogueStore store, PartitionKey key) {
        store.verify();
        store.cluster(key.clusterId());
        store.commit(
                key,
                Commits.commit(0, 1, Map.of(1, 99L), Commits.segment(1, 0, SegmentState.COPY_SEGMENT_FINISHED, 1)));
        readEverything(store, key);
        store.purgeDeleted(key.clusterId(), 10);
        store.purgeHistory(10);
        store.initCatalogueId(key.clusterId(), "an id");
        store.coordination(key.clusterId());
        store.putBrokerRecord(key.clusterId(), new BrokerRecord(1, 1, BrokerStatus.NONE));
        store.putRegistration(key.clusterId(), 1, BrokerRegistration.stopped(""));
        store.heartbeat(new BrokerHeartbeat(
                key.clusterId(),
                1,
                "start",
                1,
                BrokerHeartbeat.Mode.BRIDGE,
                "1.0",
                null,
                0,
                Duration.ofSeconds(10),
                Instant.EPOCH,
                ""));
    }

    @Test
    void anAuditorCallsWhatItsPolicyAllows() {
        CalledOperations called = new CalledOperations();
        CatalogueStore store = dynamoDb.store(StoreListener.NONE, called);
        store.cluster("some cluster");
        readEverything(store, Commits.partition());
        StoreAdministration administration = dynamoDb.administration(Map.of(), called);
        administration.clusters();
        administration.whyNothingIsPurged();
        assertThat(administration.pendingUpgrade()).isEmpty();

        assertThat(allowed(AccessPolicy.AUDITOR)).containsAll(called.names);
    }

    @Test
    void aListingNeedsNoMoreThanAnAuditorsPolicy() {
        PartitionKey key = Commits.partition();
        dynamoDb.store(StoreListener.NONE)
                .commit(
                        key,
                        Commits.commit(0, 1, Map.of(), Commits.segment(1, 0, SegmentState.COPY_SEGMENT_FINISHED, 1)));
        CalledOperations called = new CalledOperations();
        CatalogueListing listing = dynamoDb.listing(called);
        listing.verify();
        listing.clusters();
        assertThat(listing.partitions(key.clusterId(), null, 10).items()).isNotEmpty();
        for (CatalogueListing.Kept kept : CatalogueListing.Kept.values()) {
            listing.segments(key, kept, null, 10);
        }

        assertThat(called.names)
                .as("a missing table is described as well")
                .isEqualTo(without(allowed(AccessPolicy.AUDITOR), "DescribeTable", "DescribeTimeToLive"));
    }

    @Test
    void anOwnerCallsWhatItsPolicyAllows() {
        CalledOperations called = new CalledOperations();
        String table = "permissions-" + UUID.randomUUID();
        StoreAdministration administration = dynamoDb.administration(Map.of(DynamoDbStoreConfig.TABLE, table), called);
        administration.migrate();
        dynamoDb.client().updateTable(request -> request.tableName(table).deletionProtectionEnabled(false));
        administration.migrate();
        administration.schema();
        administration.putCluster(new ClusterRecord("c", ClusterState.IMPORTING, 1, Instant.EPOCH, "test", ""));
        administration.cluster("c");
        administration.clusters();
        administration.heartbeats("c");

        try (BulkLoader loader = ((LoadClaim.Granted)
                        administration.claimLoad("c", ClusterState.IMPORTING, "test", Duration.ofMinutes(1)))
                .loader()) {
            loader.empty();
            loader.positions();
            loader.load(List.of(load()));
            loader.setPosition(1, new BulkLoader.ImportPosition("topic", 1));
            loader.setPosition(1, new BulkLoader.ImportPosition("topic", 2));
        }

        Set<String> asBroker = Set.of("BatchGetItem");
        Set<String> notOffered = Set.of("UpdateContinuousBackups");
        assertThat(allowed(AccessPolicy.OWNER)).containsAll(called.names);
        assertThat(called.names)
                .containsAll(without(
                        without(allowed(AccessPolicy.OWNER), asBroker.toArray(String[]::new)),
                        notOffered.toArray(String[]::new)));
    }

    /**
     * The operations that a policy allows. Its statement with a condition stands for transactions, and so does {@code
     * ConditionCheckItem}, which is no operation of its own.
     */
    private static Set<String> allowed(AccessPolicy policy) {
        String json = policy.json("table")
                .replaceAll("\"Action\".*\n.*\n.*EnclosingOperation.*", "dynamodb:TransactWriteItems")
                .replace("ConditionCheckItem", "TransactWriteItems");
        return Pattern.compile("dynamodb:(\\w+)")
                .matcher(json)
                .results()
                .map(found -> found.group(1))
                .collect(Collectors.toSet());
    }

    private static PartitionLoad load() {
        PartitionSummary summary = Commits.commit(0, 1, Map.of()).summary();
        return new PartitionLoad(
                new PartitionKey("c", new UUID(1, 1), 0),
                0,
                summary,
                List.of(Commits.segment(1, 0, SegmentState.COPY_SEGMENT_FINISHED, 1)),
                List.of(),
                Set.of(),
                1,
                1L);
    }

    private static void readEverything(CatalogueStore store, PartitionKey key) {
        for (Selection selection : List.of(
                new Selection.SummaryOnly(),
                new Selection.All(),
                new Selection.ChangedSince(0),
                new Selection.ById(Set.of(new UUID(7, 1))),
                new Selection.Holding(1),
                new Selection.WithTxnIndex(1, 1, null))) {
            store.read(key, selection, unused -> {});
        }
    }

    private static Set<String> without(Set<String> names, String... less) {
        Set<String> rest = new java.util.HashSet<>(names);
        rest.removeAll(List.of(less));
        return rest;
    }

    private static final class CalledOperations implements ExecutionInterceptor {

        final Set<String> names = ConcurrentHashMap.newKeySet();

        @Override
        public void beforeTransmission(Context.BeforeTransmission context, ExecutionAttributes attributes) {
            names.add(attributes.getAttribute(SdkExecutionAttribute.OPERATION_NAME));
        }
    }

    /** The partition keys of every item and query that is sent. */
    private static final class UsedPartitionKeys implements ExecutionInterceptor {

        final Set<String> keys = ConcurrentHashMap.newKeySet();
        final Set<String> written = ConcurrentHashMap.newKeySet();

        @Override
        public void beforeTransmission(Context.BeforeTransmission context, ExecutionAttributes attributes) {
            SdkRequest request = context.request();
            if (request instanceof GetItemRequest get) {
                add(get.key());
            } else if (request instanceof QueryRequest query) {
                add(query.expressionAttributeValues(), ":pk");
            } else if (request instanceof BatchGetItemRequest batch) {
                batch.requestItems().values().forEach(table -> table.keys().forEach(this::add));
            } else if (request instanceof TransactWriteItemsRequest transaction) {
                for (TransactWriteItem action : transaction.transactItems()) {
                    Map<String, AttributeValue> key = action.put() != null
                            ? action.put().item()
                            : action.update().key();
                    add(key);
                    written.add(Objects.requireNonNull(key.get(ItemKeys.PK)).s());
                }
            }
        }

        private void add(Map<String, AttributeValue> key) {
            add(key, ItemKeys.PK);
        }

        private void add(Map<String, AttributeValue> values, String name) {
            keys.add(Objects.requireNonNull(values.get(name)).s());
        }
    }
}
