package dev.shelfmark.dynamodb.partition;

import dev.shelfmark.dynamodb.items.HighestItem;
import dev.shelfmark.dynamodb.items.Item;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Collects the {@link HighestItem}s that a read finds. An item that is found again replaces only its own earlier values,
 * because even the newest item can hold an outdated value for an epoch that its commit did not touch.
 */
final class HighestOffsets {

    private final Map<String, Item> bySortKey = new HashMap<>();

    void add(Item item) {
        bySortKey.put(item.sortKey(), item);
    }

    void addAll(HighestOffsets readLater) {
        bySortKey.putAll(readLater.bySortKey);
    }

    NavigableMap<Integer, Long> byEpoch() {
        NavigableMap<Integer, Long> highest = new TreeMap<>();
        bySortKey.values().forEach(item -> HighestItem.mergeInto(highest, item));
        return highest;
    }
}
