package dev.shelfmark.compat.broker.repair;

import java.net.URI;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.dynamodb.DynamoDbClient;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;
import software.amazon.awssdk.services.dynamodb.model.BillingMode;
import software.amazon.awssdk.services.dynamodb.model.LocalSecondaryIndex;
import software.amazon.awssdk.services.dynamodb.model.PutRequest;
import software.amazon.awssdk.services.dynamodb.model.TableDescription;
import software.amazon.awssdk.services.dynamodb.model.WriteRequest;

/**
 * A backup of a DynamoDB table, restored as AWS does it: into a new table with the same keys, indexes and items, but without the other
 * settings. Emulators offer no backups.
 */
final class TableBackup implements AutoCloseable {

    private static final int BATCH = 25;

    private final DynamoDbClient client;
    private final TableDescription table;
    private final List<WriteRequest> items = new ArrayList<>();

    private TableBackup(DynamoDbClient client, String table) {
        this.client = client;
        this.table = client.describeTable(request -> request.tableName(table)).table();
        client.scanPaginator(request -> request.tableName(table).consistentRead(true))
                .items()
                .forEach(item -> items.add(WriteRequest.builder()
                        .putRequest(PutRequest.builder().item(item).build())
                        .build()));
        // A real restore is atomic. Brokers ignore a table without its schema item, so that comes last.
        items.sort(Comparator.comparing(TableBackup::ofSchema));
    }

    /** Backs up the table that these settings of the store name. */
    static TableBackup of(Map<String, String> settings) {
        return new TableBackup(client(settings), settings.getOrDefault("dynamodb.table", ""));
    }

    /** Deletes the table that these settings of the store name. */
    static void delete(Map<String, String> settings) {
        try (DynamoDbClient client = client(settings)) {
            String table = settings.getOrDefault("dynamodb.table", "");
            client.updateTable(request -> request.tableName(table).deletionProtectionEnabled(false));
            client.deleteTable(request -> request.tableName(table));
        }
    }

    /** Creates the table, which must not exist. */
    void restore() {
        client.createTable(request -> request.tableName(table.tableName())
                .keySchema(table.keySchema())
                .attributeDefinitions(table.attributeDefinitions())
                .localSecondaryIndexes(table.localSecondaryIndexes().stream()
                        .map(index -> LocalSecondaryIndex.builder()
                                .indexName(index.indexName())
                                .keySchema(index.keySchema())
                                .projection(index.projection())
                                .build())
                        .toList())
                .billingMode(BillingMode.PAY_PER_REQUEST));
        client.waiter().waitUntilTableExists(request -> request.tableName(table.tableName()));
        for (int from = 0; from < items.size(); from += BATCH) {
            List<WriteRequest> batch = items.subList(from, Math.min(from + BATCH, items.size()));
            client.batchWriteItem(request -> request.requestItems(Map.of(table.tableName(), batch)));
        }
    }

    private static boolean ofSchema(WriteRequest item) {
        return AttributeValue.fromS("shelfmark").equals(item.putRequest().item().get("pk"));
    }

    private static DynamoDbClient client(Map<String, String> settings) {
        return DynamoDbClient.builder()
                .region(Region.EU_CENTRAL_1)
                .endpointOverride(URI.create(settings.getOrDefault("dynamodb.endpoint", "")))
                .credentialsProvider(StaticCredentialsProvider.create(AwsBasicCredentials.create(
                        settings.getOrDefault("dynamodb.credentials.access.key.id", ""), "of-no-worth")))
                .build();
    }

    @Override
    public void close() {
        client.close();
    }
}
