package dev.shelfmark.dynamodb.schema;

import dev.shelfmark.dynamodb.connection.Call;
import dev.shelfmark.dynamodb.connection.DynamoDbTable;
import dev.shelfmark.dynamodb.items.Item;
import dev.shelfmark.dynamodb.items.ItemKeys;
import dev.shelfmark.dynamodb.items.ItemKeys.Index;
import dev.shelfmark.dynamodb.items.Query;
import dev.shelfmark.dynamodb.items.Write;
import dev.shelfmark.store.StoreException;
import java.util.List;
import java.util.Optional;

/**
 * The version of the table's layout, as stored in the schema item. The item also says which builds can still use the
 * layout, so that old and new brokers can run side by side during a rolling upgrade.
 *
 * <pre>
 * pk             "shelfmark"
 * sk             "schema"
 * schemaVersion  3
 * oldestBuild    3    builds whose own version is lower must not use the table
 * </pre>
 */
public record TableSchema(int version, int oldestBuild) {

    /** The layout version of this build. */
    public static final int SUPPORTED = 3;

    /** The oldest layout version that this build can work with. */
    private static final int OLDEST = 3;

    /** The schema item that this build writes. */
    public static final TableSchema CURRENT = new TableSchema(SUPPORTED, 3);

    private static final String SCHEMA_VERSION = "schemaVersion";
    private static final String OLDEST_BUILD = "oldestBuild";

    static Optional<TableSchema> read(Call call) {
        return call.get(ItemKeys.SHELFMARK, ItemKeys.SCHEMA)
                .map(item -> new TableSchema(item.integer(SCHEMA_VERSION), item.integer(OLDEST_BUILD)));
    }

    /**
     * Returns the table's schema item. Throws if the table is missing or empty, or has a layout that this build cannot
     * use.
     */
    public static TableSchema require(DynamoDbTable table) {
        return require(table.reading("schema", "schema version"));
    }

    /**
     * Like {@link #require(DynamoDbTable)}, but also verifies that the caller has a broker's permissions, without
     * changing anything.
     */
    public static TableSchema requireWritable(DynamoDbTable table) {
        Call call = table.reading("verify", "check of permissions");
        TableSchema found = require(table.reading("schema", "schema version", call.deadline()));
        call.batch(List.of(ItemKeys.of(ItemKeys.SHELFMARK, ItemKeys.SCHEMA)));
        call.first(1, new Query(ItemKeys.SHELFMARK).index(Index.LIVE));
        probeWrites(call);
        return found;
    }

    /**
     * Tests the permission for both kinds of action that commits use, put and update. Nothing is written, because the
     * conditions always fail, but DynamoDB checks the permissions first.
     */
    private static void probeWrites(Call call) {
        Write put = Write.put(Item.of(ItemKeys.PROBE, "probe-put"));
        Write update = Write.update(Item.of(ItemKeys.PROBE, "probe-update").with("probe", true));
        call.transaction(put.onlyIf("attribute_exists(pk)"), update.onlyIf("attribute_exists(pk)"));
    }

    private static TableSchema require(Call call) {
        DynamoDbTable table = call.table();
        TableSchema found = read(call).orElse(null);
        if (found == null) {
            throw table.mismatch(
                    "holds no Shelfmark catalogue; run 'shelfmark upgrade-schema', or check dynamodb.table and dynamodb.region");
        } else if (found.oldestBuild > SUPPORTED) {
            throw table.mismatch("has schema version " + found.version + ", which this build (version " + SUPPORTED
                    + ") cannot work with; upgrade Shelfmark");
        }
        requireUpgradable(found.version, table);
        return found;
    }

    /** Throws {@link StoreException.SchemaMismatch} for a layout that this build can neither use nor upgrade. */
    public static void requireUpgradable(DynamoDbTable table) {
        read(table.reading("schema", "schema version")).ifPresent(found -> requireUpgradable(found.version, table));
    }

    static void requireUpgradable(int version, DynamoDbTable table) {
        if (version > 0 && version < OLDEST) {
            throw table.mismatch("is at schema version " + version
                    + ", which this build does not know: use the Shelfmark that created it");
        }
    }

    public Item toItem() {
        return Item.of(ItemKeys.SHELFMARK, ItemKeys.SCHEMA)
                .with(SCHEMA_VERSION, version)
                .with(OLDEST_BUILD, oldestBuild);
    }
}
