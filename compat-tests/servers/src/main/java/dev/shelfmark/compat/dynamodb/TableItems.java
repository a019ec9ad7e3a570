package dev.shelfmark.compat.dynamodb;

import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import software.amazon.awssdk.services.dynamodb.DynamoDbClient;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;

/** The items of a table at one moment, with which a test can imitate a backup that has only part of a transaction. */
public final class TableItems {

    private final DynamoDbClient client;
    private final String table;
    private final Map<String, Map<String, AttributeValue>> items = new HashMap<>();

    /** Reads the items whose partition key contains the cluster's id. */
    TableItems(DynamoDbClient client, String table, String clusterId) {
        this.client = client;
        this.table = table;
        client.scanPaginator(request -> request.tableName(table)
                        .consistentRead(true)
                        .filterExpression("contains(pk, :cluster)")
                        .expressionAttributeValues(Map.of(":cluster", AttributeValue.fromS(clusterId))))
                .items()
                .forEach(item ->
                        items.put(key(item, "pk").s() + " " + key(item, "sk").s(), item));
    }

    private static AttributeValue key(Map<String, AttributeValue> item, String name) {
        return Objects.requireNonNull(item.get(name));
    }

    /** Returns the names of the items that were written since an earlier moment, in order. */
    public Set<String> writtenSince(TableItems earlier) {
        Set<String> names = new TreeSet<>(items.keySet());
        names.removeIf(name -> Objects.equals(items.get(name), earlier.items.get(name)));
        return names;
    }

    /** Puts an item back to how it was at an earlier moment, or deletes it if it did not exist then. */
    public void revert(String name, TableItems earlier) {
        Map<String, AttributeValue> before = earlier.items.get(name);
        Map<String, AttributeValue> now = Objects.requireNonNull(items.get(name));
        if (before == null) {
            client.deleteItem(
                    request -> request.tableName(table).key(Map.of("pk", key(now, "pk"), "sk", key(now, "sk"))));
        } else {
            client.putItem(request -> request.tableName(table).item(before));
        }
    }
}
