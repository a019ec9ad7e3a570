package dev.shelfmark.dynamodb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.MapperFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import dev.shelfmark.dynamodb.connection.DynamoDbStoreConfig;
import dev.shelfmark.dynamodb.schema.TableLayout;
import dev.shelfmark.dynamodb.schema.TableSchema;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import software.amazon.awssdk.core.SdkRequest;
import software.amazon.awssdk.core.interceptor.Context;
import software.amazon.awssdk.core.interceptor.ExecutionAttributes;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;
import software.amazon.awssdk.services.dynamodb.DynamoDbClient;
import software.amazon.awssdk.services.dynamodb.model.AttributeDefinition;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;
import software.amazon.awssdk.services.dynamodb.model.BillingMode;
import software.amazon.awssdk.services.dynamodb.model.CreateTableRequest;
import software.amazon.awssdk.services.dynamodb.model.DescribeTableRequest;
import software.amazon.awssdk.services.dynamodb.model.GetItemRequest;
import software.amazon.awssdk.services.dynamodb.model.KeySchemaElement;
import software.amazon.awssdk.services.dynamodb.model.KeyType;
import software.amazon.awssdk.services.dynamodb.model.ProjectionType;
import software.amazon.awssdk.services.dynamodb.model.ScalarAttributeType;
import software.amazon.awssdk.services.dynamodb.model.TableDescription;

/** Creating, verifying, upgrading and refusing a table. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(240)
@Tag("dynamodb")
final class DynamoDbAdministrationTest {

    @AutoClose
    private final DynamoDbFixture dynamoDb = new DynamoDbFixture();

    private final DynamoDbClient client = dynamoDb.client();

    @Test
    void createsTheTable() {
        String table = newTable();
        StoreAdministration administration = dynamoDb.administration(Map.of(DynamoDbStoreConfig.TABLE, table));
        assertThat(administration.schema().current()).isZero();
        assertThat(administration.schema().pending()).isNotEmpty();

        List<String> done = administration.migrate();

        assertThat(done.get(0)).startsWith("created table " + table + " in eu-central-1");
        assertThat(String.join("\n", done)).contains("enabled removal of deleted segments");
        assertThat(String.join("\n", administration.privileges()))
                .contains("IAM policy for the broker:", "IAM policy for the auditor:", "IAM policy for the owner:")
                .contains("table/" + table + "/index/*");
        TableDescription description =
                client.describeTable(request -> request.tableName(table)).table();
        assertThat(description.deletionProtectionEnabled()).isTrue();
        assertThat(description.billingModeSummary().billingMode()).isEqualTo(BillingMode.PAY_PER_REQUEST);
        assertThat(client.describeTimeToLive(request -> request.tableName(table))
                        .timeToLiveDescription()
                        .attributeName())
                .isEqualTo("expiresAt");
        assertThat(administration.schema().current()).isEqualTo(3);
        assertThat(administration.schema().pending()).isEmpty();
        assertThat(administration.migrate()).as("nothing is left to do").isEmpty();
    }

    @Test
    void anAuditorSeesThatDeletionProtectionIsPending() {
        String table = newTable();
        StoreAdministration administration = dynamoDb.administration(Map.of(DynamoDbStoreConfig.TABLE, table));
        administration.migrate();
        client.updateTable(request -> request.tableName(table).deletionProtectionEnabled(false));

        assertThat(administration.pendingUpgrade()).containsExactly("enable deletion protection");
        administration.migrate();
        assertThat(administration.pendingUpgrade()).isEmpty();
    }

    @Test
    void finishesAnInterruptedMigration() {
        Map<String, String> settings = Map.of(DynamoDbStoreConfig.TABLE, newTable());
        ScriptedAnswers answers = new ScriptedAnswers();
        answers.fail("DescribeTimeToLive", 400, "AccessDeniedException");
        assertThatThrownBy(() -> dynamoDb.administration(settings, answers).migrate())
                .isInstanceOf(StoreException.AccessDenied.class)
                .hasMessageContaining("describe-time-to-live");

        StoreAdministration administration = dynamoDb.administration(settings);
        String left = "removal of deleted segments by time to live";
        assertThat(administration.schema().pending()).containsExactly("enable " + left);
        assertThat(administration.whyNothingIsPurged()).isPresent();
        assertThat(administration.migrate()).contains("enabled " + left);
        assertThat(administration.whyNothingIsPurged()).isEmpty();
        assertThat(administration.migrate()).isEmpty();
    }

    /** AWS prepares the backups of a new table for some seconds, and refuses to change them meanwhile. */
    @Test
    void waitsUntilANewTableHasBackups() {
        ScriptedAnswers answers = new ScriptedAnswers();
        answers.fail("DescribeContinuousBackups", 400, "TableNotFoundException");
        answers.answer("DescribeContinuousBackups", "{\"ContinuousBackupsDescription\":{}}");
        for (int i = 0; i < 3; i++) {
            answers.fail("UpdateContinuousBackups", 400, "ContinuousBackupsUnavailableException");
        }
        answers.answer("UpdateContinuousBackups", "{\"ContinuousBackupsDescription\":{}}");
        Map<String, String> settings =
                Map.of(DynamoDbStoreConfig.TABLE, newTable(), DynamoDbStoreConfig.MAX_ATTEMPTS, "2");

        assertThat(dynamoDb.administration(settings, answers).migrate()).contains("enabled point-in-time recovery");
    }

    /** DynamoDB refuses to enable what is enabled already, also if that was done by an attempt without an answer. */
    @Test
    void aSettingIsEnabledDespiteALostResponse() {
        ScriptedAnswers answers = new ScriptedAnswers();
        answers.fail("UpdateTimeToLive", 500, "InternalServerError");
        answers.fail("UpdateTimeToLive", 400, "ValidationException");

        assertThat(dynamoDb.administration(Map.of(DynamoDbStoreConfig.TABLE, newTable()), answers)
                        .migrate())
                .contains("enabled removal of deleted segments by time to live");
    }

    /** The page's table has a key and tags, and may have provisioned units. It also shows what a restored table lacks. */
    @Test
    void theTableOfTheDocumentationIsAcceptedAndCompleted() throws IOException {
        String json = Files.readString(Path.of("..", "docs", "reference", "dynamodb-table.json"));
        CreateTableRequest documented = JsonMapper.builder()
                .enable(MapperFeature.ACCEPT_CASE_INSENSITIVE_PROPERTIES)
                .build()
                .readValue(json, CreateTableRequest.serializableBuilderClass())
                .build();
        String table = newTable();
        client.createTable(documented.toBuilder()
                .tableName(table)
                .billingMode("PROVISIONED")
                .provisionedThroughput(units -> units.readCapacityUnits(25L).writeCapacityUnits(25L))
                .build());

        StoreAdministration administration = dynamoDb.administration(Map.of(DynamoDbStoreConfig.TABLE, table));
        assertThat(administration.schema().pending()).contains("enable deletion protection");
        assertThat(administration.migrate()).contains("enabled deletion protection");
        assertThat(administration.schema().pending()).isEmpty();
        TableDescription description =
                client.describeTable(request -> request.tableName(table)).table();
        assertThat(description.deletionProtectionEnabled()).isTrue();
        assertThat(description.provisionedThroughput())
                .as("unchanged")
                .satisfies(units -> assertThat(units.writeCapacityUnits()).isEqualTo(25));
    }

    @Test
    void concurrentMigrationsAllSucceed() throws Exception {
        String table = newTable();
        ExecutorService executor = Executors.newFixedThreadPool(4);
        try {
            List<Future<List<String>>> runs = new ArrayList<>();
            for (int i = 0; i < 4; i++) {
                StoreAdministration administration = dynamoDb.administration(Map.of(DynamoDbStoreConfig.TABLE, table));
                runs.add(executor.submit(administration::migrate));
            }
            for (Future<List<String>> run : runs) {
                run.get();
            }
        } finally {
            executor.shutdownNow();
        }
        assertThat(dynamoDb.administration(Map.of(DynamoDbStoreConfig.TABLE, table))
                        .schema()
                        .pending())
                .isEmpty();
    }

    @Test
    void aTableOfAnotherLayoutIsRefused() {
        String table = newTable();
        client.createTable(request -> request.tableName(table)
                .billingMode(BillingMode.PAY_PER_REQUEST)
                .attributeDefinitions(AttributeDefinition.builder()
                        .attributeName("id")
                        .attributeType(ScalarAttributeType.S)
                        .build())
                .keySchema(KeySchemaElement.builder()
                        .attributeName("id")
                        .keyType(KeyType.HASH)
                        .build()));
        Map<String, String> settings = Map.of(DynamoDbStoreConfig.TABLE, table);

        assertThatThrownBy(() -> dynamoDb.administration(settings).migrate())
                .isInstanceOf(StoreException.SchemaMismatch.class);
        CatalogueStore store = dynamoDb.store(dynamoDb.context(StoreListener.NONE, settings));
        assertThatThrownBy(store::verify)
                .isInstanceOf(StoreException.SchemaMismatch.class)
                .hasMessageContainingAll(table, "does not match the schema");
    }

    /** An attribute that an index omits would be read as absent. */
    @ParameterizedTest
    @EnumSource(names = {"KEYS_ONLY", "INCLUDE"})
    void aTableWithPartialProjectionsIsRefused(ProjectionType held) {
        String table = newTable();
        Map<String, String> settings = Map.of(DynamoDbStoreConfig.TABLE, table);
        CreateTableRequest right = TableLayout.create(table);
        client.createTable(right.toBuilder()
                .localSecondaryIndexes(right.localSecondaryIndexes().stream()
                        .map(index -> index.toBuilder()
                                .projection(projection -> projection
                                        .projectionType(held)
                                        .nonKeyAttributes(
                                                held == ProjectionType.INCLUDE ? List.of("startOffset") : null))
                                .build())
                        .toList())
                .build());

        StoreAdministration administration = dynamoDb.administration(settings);
        assertThatThrownBy(administration::schema).isInstanceOf(StoreException.SchemaMismatch.class);
        assertThatThrownBy(administration::migrate).isInstanceOf(StoreException.SchemaMismatch.class);
    }

    /** Strings sort differently from numbers, so versions would be out of order. */
    @Test
    void aTableWithOtherKeyTypesIsRefused() {
        String table = newTable();
        Map<String, String> settings = Map.of(DynamoDbStoreConfig.TABLE, table);
        CreateTableRequest right = TableLayout.create(table);
        client.createTable(right.toBuilder()
                .attributeDefinitions(right.attributeDefinitions().stream()
                        .map(key -> key.toBuilder()
                                .attributeType(ScalarAttributeType.S)
                                .build())
                        .toList())
                .build());

        StoreAdministration administration = dynamoDb.administration(settings);
        assertThatThrownBy(administration::schema).isInstanceOf(StoreException.SchemaMismatch.class);
        assertThatThrownBy(administration::migrate).isInstanceOf(StoreException.SchemaMismatch.class);
    }

    /** Expired items would stay, and others might be removed. */
    @Test
    void aTableWithAnotherTtlAttributeIsRefused() {
        String table = newTable();
        Map<String, String> settings = Map.of(DynamoDbStoreConfig.TABLE, table);
        client.createTable(TableLayout.create(table));
        client.updateTimeToLive(request -> request.tableName(table)
                .timeToLiveSpecification(ttl -> ttl.enabled(true).attributeName("startOffset")));

        StoreAdministration administration = dynamoDb.administration(settings);
        assertThatThrownBy(administration::migrate)
                .isInstanceOf(StoreException.SchemaMismatch.class)
                .hasMessageContaining("startOffset")
                .hasMessageContaining("expiresAt");
        assertThatThrownBy(administration::schema).isInstanceOf(StoreException.SchemaMismatch.class);
    }

    @Test
    void aMissingTableIsRefused() {
        CatalogueStore store =
                dynamoDb.store(dynamoDb.context(StoreListener.NONE, Map.of(DynamoDbStoreConfig.TABLE, newTable())));

        assertThatThrownBy(store::verify)
                .isInstanceOf(StoreException.SchemaMismatch.class)
                .hasMessageContaining("shelfmark upgrade-schema");
        assertThatThrownBy(() -> store.cluster("c")).isInstanceOf(StoreException.SchemaMismatch.class);
    }

    @Test
    void aTableThatIsBeingCreatedIsWaitedFor() {
        String table = newTable();
        ScriptedAnswers answers = new ScriptedAnswers();
        CatalogueStore store =
                dynamoDb.store(dynamoDb.context(StoreListener.NONE, Map.of(DynamoDbStoreConfig.TABLE, table)), answers);
        answers.fail("GetItem", 400, "ResourceNotFoundException");
        answers.answer("DescribeTable", "{\"Table\":{\"TableName\":\"" + table + "\",\"TableStatus\":\"CREATING\"}}");

        assertThatThrownBy(store::verify)
                .isInstanceOf(StoreException.Unavailable.class)
                .hasMessageContaining("CREATING");
    }

    @Test
    void aTableThatIsBeingUpdatedIsUsedAtOnce() {
        ScriptedAnswers answers = new ScriptedAnswers();
        answers.answer("DescribeTable", "{\"Table\":{\"TableArn\":\"arn:of:it\",\"TableStatus\":\"UPDATING\"}}");

        assertThat(dynamoDb.store(StoreListener.NONE, answers).administration().privileges())
                .anyMatch(line -> line.contains("arn:of:it"));
    }

    @Test
    void aDisabledKeyIsADenialRatherThanAWrongLayout() {
        ScriptedAnswers answers = new ScriptedAnswers();
        answers.fail("GetItem", "ValidationException", "KMS key disabled error: the key is disabled");

        assertThatThrownBy(dynamoDb.store(StoreListener.NONE, answers)::verify)
                .isInstanceOf(StoreException.AccessDenied.class)
                .hasMessageContainingAll("KMS key disabled", "the table's key");
    }

    /** DynamoDB allows no calls about the time to live or about backups across accounts. */
    @Test
    void onlyATableOfAnotherAccountMayHideItsSettings() {
        String table = newTable();
        dynamoDb.administration(Map.of(DynamoDbStoreConfig.TABLE, table)).migrate();
        String arn = "arn:aws:dynamodb:eu-central-1:123456789012:table/" + table;
        ScriptedAnswers answers = new ScriptedAnswers();
        ExecutionInterceptor byName = new ExecutionInterceptor() {
            @Override
            public SdkRequest modifyRequest(Context.ModifyRequest context, ExecutionAttributes attributes) {
                // The emulator knows no ARNs.
                if (context.request() instanceof DescribeTableRequest describe) {
                    return describe.toBuilder().tableName(table).build();
                }
                return context.request() instanceof GetItemRequest get
                        ? get.toBuilder().tableName(table).build()
                        : context.request();
            }
        };
        StoreAdministration foreign = dynamoDb.store(
                        dynamoDb.context(StoreListener.NONE, Map.of(DynamoDbStoreConfig.TABLE, arn)), answers, byName)
                .administration();

        answers.fail("DescribeTimeToLive", 400, "AccessDeniedException");
        answers.fail("DescribeContinuousBackups", 400, "AccessDeniedException");
        assertThat(foreign.schema().pending()).isEmpty();

        answers.fail("DescribeTimeToLive", 400, "AccessDeniedException");
        assertThatThrownBy(dynamoDb.store(
                                dynamoDb.context(StoreListener.NONE, Map.of(DynamoDbStoreConfig.TABLE, table)), answers)
                        .administration()::schema)
                .isInstanceOf(StoreException.AccessDenied.class);
    }

    @Test
    void aNewerLayoutIsRefusedUnlessItNamesThisBuild() {
        String table = newTable();
        StoreAdministration administration = dynamoDb.administration(Map.of(DynamoDbStoreConfig.TABLE, table));
        administration.migrate();
        CatalogueStore store =
                dynamoDb.store(dynamoDb.context(StoreListener.NONE, Map.of(DynamoDbStoreConfig.TABLE, table)));
        store.verify();

        client.putItem(request ->
                request.tableName(table).item(new TableSchema(4, 3).toItem().attributes()));
        store.verify();
        assertThat(administration.schema().current()).isEqualTo(4);
        assertThatThrownBy(administration::migrate)
                .isInstanceOf(StoreException.SchemaMismatch.class)
                .hasMessageContaining("newer build");

        client.putItem(request ->
                request.tableName(table).item(new TableSchema(4, 4).toItem().attributes()));
        assertThatThrownBy(store::verify)
                .isInstanceOf(StoreException.SchemaMismatch.class)
                .hasMessageContaining("upgrade Shelfmark");
        assertThatThrownBy(() -> administration.putCluster(
                        new ClusterRecord("c", ClusterState.RECOVERING, 1, Instant.EPOCH, "me", "")))
                .hasMessageContaining("upgrade Shelfmark");
    }

    @Test
    void anOlderVersionIsRefusedAndNotUpgraded() {
        String table = newTable();
        StoreAdministration administration = dynamoDb.administration(Map.of(DynamoDbStoreConfig.TABLE, table));
        administration.migrate();
        client.putItem(request ->
                request.tableName(table).item(new TableSchema(2, 2).toItem().attributes()));
        CatalogueStore store =
                dynamoDb.store(dynamoDb.context(StoreListener.NONE, Map.of(DynamoDbStoreConfig.TABLE, table)));

        for (Runnable use : List.<Runnable>of(administration::migrate, administration::schema, store::verify)) {
            assertThatThrownBy(use::run)
                    .isInstanceOf(StoreException.SchemaMismatch.class)
                    .hasMessageContaining("which this build does not know");
        }
    }

    @Test
    void verifyingChangesNothing() {
        String table = newTable();
        dynamoDb.administration(Map.of(DynamoDbStoreConfig.TABLE, table)).migrate();
        CatalogueStore store =
                dynamoDb.store(dynamoDb.context(StoreListener.NONE, Map.of(DynamoDbStoreConfig.TABLE, table)));
        store.verify();

        assertThat(client.scan(request -> request.tableName(table)).items())
                .extracting(item -> item.get("sk"))
                .containsExactly(AttributeValue.fromS("schema"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"GetItem", "BatchGetItem", "Query", "TransactWriteItems"})
    void verifyDetectsAMissingPermission(String operation) {
        String table = newTable();
        dynamoDb.administration(Map.of(DynamoDbStoreConfig.TABLE, table)).migrate();
        ScriptedAnswers answers = new ScriptedAnswers();
        answers.fail(operation, 400, "AccessDeniedException");
        CatalogueStore store =
                dynamoDb.store(dynamoDb.context(StoreListener.NONE, Map.of(DynamoDbStoreConfig.TABLE, table)), answers);

        assertThatThrownBy(store::verify).isInstanceOf(StoreException.AccessDenied.class);
    }

    /** Only creating a table may take as long as a migration. */
    @Test
    void aTimeoutWhileWaitingForATableNamesItsSetting() {
        StoreAdministration administration = dynamoDb.administration(
                Map.of(DynamoDbStoreConfig.TABLE, newTable(), DynamoDbStoreConfig.CALL_TIMEOUT, "5000"));

        assertThatThrownBy(administration::privileges)
                .isInstanceOf(StoreException.Unavailable.class)
                .hasMessageContaining("dynamodb.call.timeout.ms");
    }

    private static String newTable() {
        return "administration-" + UUID.randomUUID();
    }
}
