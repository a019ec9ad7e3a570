package dev.shelfmark.dynamodb.schema;

import dev.shelfmark.dynamodb.connection.Call;
import dev.shelfmark.dynamodb.connection.DynamoDbTable;
import dev.shelfmark.dynamodb.items.ItemKeys;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.StoreException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;

/**
 * The version of the table's layout, from its schema item. If older builds can use a layout, the item names the oldest
 * of them. Brokers of both builds can then run during a rolling upgrade.
 *
 * <pre>
 * pk             "shelfmark"
 * sk             "schema"
 * schemaVersion  1
 * oldestBuild    1    builds whose own version is lower must not use the table
 * </pre>
 */
public record TableSchema(int version, int oldestBuild) {

    /** The layout version of this build. */
    public static final int SUPPORTED = 1;

    /** The oldest layout that this build can work with. */
    static final int OLDEST_SUPPORTED = 1;

    public static final TableSchema CURRENT = new TableSchema(SUPPORTED, 1);

    static final String SCHEMA_VERSION = "schemaVersion";
    private static final String OLDEST_BUILD = "oldestBuild";

    public static Optional<TableSchema> read(DynamoDbTable table, Deadline deadline) {
        return table.get(Call.reading("schema", "schema version", deadline), ItemKeys.SHELFMARK, ItemKeys.SCHEMA)
                .map(item -> new TableSchema(item.integer(SCHEMA_VERSION), item.integer(OLDEST_BUILD)));
    }

    /** Throws if the table is missing or empty, or has a layout that this build cannot use. */
    public static void require(DynamoDbTable table, Deadline deadline) {
        read(table, deadline)
                .orElseThrow(() -> new StoreException.SchemaMismatch(
                        "DynamoDB table " + table.name()
                                + " holds no Shelfmark catalogue; run 'shelfmark upgrade-schema', or check"
                                + " dynamodb.table and dynamodb.region",
                        null))
                .ensureUsable(table.name());
    }

    public Map<String, AttributeValue> toItem() {
        Map<String, AttributeValue> item = new HashMap<>(ItemKeys.of(ItemKeys.SHELFMARK, ItemKeys.SCHEMA));
        item.put(SCHEMA_VERSION, AttributeValue.fromN(Integer.toString(version)));
        item.put(OLDEST_BUILD, AttributeValue.fromN(Integer.toString(oldestBuild)));
        return item;
    }

    private void ensureUsable(String table) {
        if (oldestBuild > SUPPORTED) {
            throw new StoreException.SchemaMismatch(
                    "DynamoDB table " + table + " is of schema version " + version + ", which this build (version "
                            + SUPPORTED + ") can't work with; upgrade Shelfmark",
                    null);
        }
        if (version < OLDEST_SUPPORTED) {
            throw new StoreException.SchemaMismatch(
                    "DynamoDB table " + table + " is of schema version " + version + "; run 'shelfmark upgrade-schema'",
                    null);
        }
    }
}
