package dev.shelfmark.dynamodb.load;

import dev.shelfmark.dynamodb.connection.Call;
import dev.shelfmark.dynamodb.connection.DynamoDbTable;
import dev.shelfmark.dynamodb.items.Item;
import dev.shelfmark.dynamodb.items.ItemKeys;
import dev.shelfmark.dynamodb.items.Query;
import dev.shelfmark.dynamodb.items.Write;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.admin.BulkLoader.ImportPosition;
import dev.shelfmark.store.admin.PartitionLoad;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Records how far an import has got, so that it can resume after a crash. Each partition of the metadata topic (a
 * <em>source</em>) has a position, below which all events are imported. A tiered partition that has been loaded
 * beyond the position also has a progress item. Readers ignore progress at or below the position, so advancing the
 * position makes older progress items obsolete with a single write. These items are deleted just before the next
 * position is written.
 *
 * <p>The key of a progress item includes the position that was current when the item was written. We only delete
 * items whose keys have an earlier position, and such keys are never written again. A loader that has lost its claim
 * therefore cannot delete its successor's progress.
 *
 * <pre>
 * pk  "import#lkc-1"   sk  "IMPORT_POSITION#3"
 *     sourceId, nextOffset 5000
 * pk  "import#lkc-1"   sk  "PROGRESS#3#0000000000000005000#AAAAAAAAAAAAAAAAAAAAAQ-0000000007"
 *     nextOffset 5017
 * </pre>
 */
public final class ImportProgress {

    private static final String SOURCE_ID = "sourceId";
    private static final String NEXT_OFFSET = "nextOffset";

    /** Appended to a prefix, this sorts after every key with that prefix. */
    private static final String LAST = "~";

    private final DynamoDbTable table;
    private final String clusterId;
    /** Caches the next offset of each source's position. */
    private final Map<Integer, Long> positionOffsets = new HashMap<>();

    public ImportProgress(DynamoDbTable table, String clusterId) {
        this.table = table;
        this.clusterId = clusterId;
    }

    /** Returns the positions by metadata partition. */
    public Map<Integer, ImportPosition> positions() {
        Map<Integer, ImportPosition> positions = new TreeMap<>();
        query(ItemKeys.IMPORT_POSITION_PREFIX, ItemKeys.IMPORT_POSITION_PREFIX + LAST, item -> {
            int source = item.parse(() -> Integer.parseInt(lastKeyPart(item)));
            positionOffsets.put(source, item.number(NEXT_OFFSET));
            positions.put(source, new ImportPosition(item.text(SOURCE_ID), item.number(NEXT_OFFSET)));
        });
        return positions;
    }

    Map<PartitionKey, Long> progress(int source) {
        Map<PartitionKey, Long> progress = new HashMap<>();
        long position = positionOffset(source);
        // The items sort by position, so a partition's latest load overwrites its earlier ones.
        query(ItemKeys.progress(source), ItemKeys.progress(source) + LAST, item -> {
            if (item.number(NEXT_OFFSET) > position) {
                PartitionKey key = item.parse(() -> ItemKeys.registered(clusterId, lastKeyPart(item)));
                progress.put(key, item.number(NEXT_OFFSET));
            }
        });
        return progress;
    }

    Write put(PartitionLoad load) {
        long position = positionOffset(load.source());
        return Write.put(item(ItemKeys.progress(load.source(), position) + ItemKeys.registered(load.key()))
                .with(NEXT_OFFSET, load.nextOffset()));
    }

    /**
     * Returns the action that writes a position. The action may fail, so we drop the cached offset and read the
     * stored one again later.
     */
    Write put(int source, ImportPosition position) {
        positionOffsets.remove(source);
        Item item = item(ItemKeys.importPosition(source)).with(SOURCE_ID, position.sourceId());
        return Write.put(item.with(NEXT_OFFSET, position.nextOffset()));
    }

    /**
     * Deletes the progress items that the current position has made obsolete. Call this before writing the next
     * position, so that a failure here leaves the position unchanged and the whole step can be repeated.
     */
    void sweep(int source) {
        List<String> forgotten = new ArrayList<>();
        long position = positionOffset(source);
        query(ItemKeys.progress(source), ItemKeys.progress(source, position), item -> {
            if (item.number(NEXT_OFFSET) <= position) {
                forgotten.add(item.sortKey());
            }
        });
        Call call = table.changing("import.sweep", "sweep of old progress of cluster " + clusterId);
        call.delete(ItemKeys.imports(clusterId), forgotten);
    }

    private long positionOffset(int source) {
        return positionOffsets.computeIfAbsent(
                source,
                unused -> reading()
                        .get(ItemKeys.imports(clusterId), ItemKeys.importPosition(source))
                        .map(item -> item.number(NEXT_OFFSET))
                        .orElse(0L));
    }

    private void query(String from, String to, Consumer<Item> items) {
        reading().query(new Query(ItemKeys.imports(clusterId)).where("sk BETWEEN ? AND ?", from, to), items);
    }

    private Call reading() {
        return table.reading("import.read", "import of cluster " + clusterId);
    }

    private static String lastKeyPart(Item item) {
        return item.sortKey().substring(item.sortKey().lastIndexOf('#') + 1);
    }

    private Item item(String sortKey) {
        return Item.of(ItemKeys.imports(clusterId), sortKey);
    }
}
