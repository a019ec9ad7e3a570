package dev.shelfmark.dynamodb.items;

import dev.shelfmark.store.PartitionSummary;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Stores a partition's highest offsets, in one item for every 64 leader epochs. Such an item usually stays below 1 KB,
 * which is the smallest size that DynamoDB bills for.
 *
 * <p>A commit may raise epochs in more items than fit into its transaction. It then writes all of them to one extra
 * item, and readers take the highest value that they find for each epoch. As a consequence, a
 * {@linkplain PartitionSummary#WITHDRAWN withdrawal} has no effect on an epoch that appears in several items.
 *
 * <pre>
 * pk        "partition#lkc-1/AAAAAAAAAAAAAAAAAAAAAQ-7"
 * sk        "HIGHEST#0"
 * version   12      the key of the index "changes"
 * 3         1499    one attribute for each epoch, named by its number
 * 4         1999
 * </pre>
 */
public final class HighestItem {

    private static final int EPOCHS = 64;

    private HighestItem() {}

    public static boolean is(Item item) {
        return item.sortKey().startsWith(ItemKeys.HIGHEST_PREFIX);
    }

    /**
     * Groups the raised epochs by the sort key of the item to write. If that would make more than {@code maxActions}
     * groups, returns a single group instead.
     */
    public static Map<String, NavigableMap<Integer, Long>> group(
            NavigableMap<Integer, Long> raised, long version, int maxActions) {
        Map<String, NavigableMap<Integer, Long>> buckets = new HashMap<>();
        raised.forEach((epoch, offset) -> buckets.computeIfAbsent(
                        ItemKeys.highest(Math.floorDiv(epoch, EPOCHS)), unused -> new TreeMap<>())
                .put(epoch, offset));
        return buckets.size() <= maxActions ? buckets : Map.of(ItemKeys.highestAt(version), raised);
    }

    /** Returns the action that stores the raised offsets, which are given by leader epoch. */
    public static Write write(String partition, String sortKey, long version, Map<Integer, Long> raised) {
        Item item = Item.of(partition, sortKey).with(ItemKeys.VERSION, version);
        raised.forEach((epoch, offset) -> item.with(epoch.toString(), offset));
        return sortKey.equals(ItemKeys.highestAt(version)) ? Write.put(item) : Write.update(item);
    }

    /**
     * Merges an epoch's known offset with a value that was read later: a withdrawal wins, otherwise the higher offset.
     */
    public static long afterChange(long known, long changed) {
        return changed == PartitionSummary.WITHDRAWN ? changed : Math.max(known, changed);
    }

    /** Merges the epochs of an item into the highest offsets that are known. */
    public static void mergeInto(NavigableMap<Integer, Long> highest, Item item) {
        item.attributes().forEach((name, value) -> {
            if (!name.equals(ItemKeys.PK) && !name.equals(ItemKeys.SK) && !name.equals(ItemKeys.VERSION)) {
                highest.merge(item.parse(() -> Integer.parseInt(name)), item.number(name), Math::max);
            }
        });
    }
}
