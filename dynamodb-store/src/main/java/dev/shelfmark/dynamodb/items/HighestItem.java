package dev.shelfmark.dynamodb.items;

import dev.shelfmark.store.PartitionSummary;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Stores a partition's highest offsets, in one item for every 64 leader epochs. Such an item usually stays below 1 KB,
 * which is the smallest size that DynamoDB bills for.
 *
 * <p>If a commit raises the offsets of very many epochs, it may not have room in its transaction to update all their
 * items. The commit then writes all the raised offsets to one extra item instead. An epoch can therefore appear in
 * several items, and readers use the highest value that they find. To
 * {@linkplain PartitionSummary#WITHDRAWN withdraw} an offset, a commit must therefore overwrite it in all of them.
 *
 * <pre>
 * pk        "partition#lkc-1/AAAAAAAAAAAAAAAAAAAAAQ-7"
 * sk        "HIGHEST#0"
 * version   12      the sort key of the index "changes"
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
     * Groups the raised offsets by the sort key of the item that stores them. If that would need more than
     * {@code maxActions} items, returns a single group for the extra item instead.
     */
    public static Map<String, NavigableMap<Integer, Long>> group(
            NavigableMap<Integer, Long> raised, long version, int maxActions) {
        Map<String, NavigableMap<Integer, Long>> items = byRegularItem(raised);
        return items.size() <= maxActions ? items : Map.of(ItemKeys.highestAt(version), raised);
    }

    /**
     * Returns, by sort key, what must be written so that no item keeps an older value for any of the changed epochs.
     *
     * @param extraItems all extra items of the partition
     */
    public static Map<String, NavigableMap<Integer, Long>> overwriteEverywhere(
            NavigableMap<Integer, Long> changed, List<Item> extraItems) {
        Map<String, NavigableMap<Integer, Long>> items = byRegularItem(changed);
        for (Item extra : extraItems) {
            NavigableMap<Integer, Long> before = new TreeMap<>();
            mergeInto(before, extra);
            NavigableMap<Integer, Long> after = new TreeMap<>(before);
            after.replaceAll(changed::getOrDefault);
            if (!after.equals(before)) {
                items.put(extra.sortKey(), after);
            }
        }
        return items;
    }

    private static Map<String, NavigableMap<Integer, Long>> byRegularItem(NavigableMap<Integer, Long> offsets) {
        Map<String, NavigableMap<Integer, Long>> items = new HashMap<>();
        offsets.forEach((epoch, offset) -> items.computeIfAbsent(
                        ItemKeys.highest(Math.floorDiv(epoch, EPOCHS)), unused -> new TreeMap<>())
                .put(epoch, offset));
        return items;
    }

    /** Returns the action that stores the raised offsets, which are given by leader epoch. */
    public static Write write(String partition, String sortKey, long version, Map<Integer, Long> raised) {
        Item item = Item.of(partition, sortKey).with(ItemKeys.VERSION, version);
        raised.forEach((epoch, offset) -> item.with(epoch.toString(), offset));
        return sortKey.startsWith(ItemKeys.HIGHEST_AT_PREFIX) ? Write.put(item) : Write.update(item);
    }

    /** Merges an item's offsets into {@code highest}, keeping the higher value for each epoch. */
    public static void mergeInto(NavigableMap<Integer, Long> highest, Item item) {
        item.attributes().forEach((name, value) -> {
            if (!name.equals(ItemKeys.PK) && !name.equals(ItemKeys.SK) && !name.equals(ItemKeys.VERSION)) {
                highest.merge(item.parse(() -> Integer.parseInt(name)), item.number(name), Math::max);
            }
        });
    }
}
