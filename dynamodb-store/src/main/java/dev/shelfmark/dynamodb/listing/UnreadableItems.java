package dev.shelfmark.dynamodb.listing;

import dev.shelfmark.dynamodb.connection.Call;
import dev.shelfmark.dynamodb.connection.DynamoDbTable;
import dev.shelfmark.dynamodb.items.HighestItem;
import dev.shelfmark.dynamodb.items.Item;
import dev.shelfmark.dynamodb.items.ItemKeys;
import dev.shelfmark.dynamodb.items.Query;
import dev.shelfmark.dynamodb.items.SegmentItem;
import dev.shelfmark.dynamodb.items.SummaryItem;
import dev.shelfmark.dynamodb.items.Write;
import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.StoreException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;

/**
 * Deletes a partition's unreadable items on behalf of {@code repair}. If that leaves a registered partition without a
 * summary, we write an empty summary, which {@code repair} then corrects by counting the segments.
 */
public final class UnreadableItems {

    private final DynamoDbTable table;
    private final PartitionKey key;

    public UnreadableItems(DynamoDbTable table, PartitionKey key) {
        this.table = table;
        this.key = key;
    }

    public void discard() {
        String partition = ItemKeys.partition(key);
        long newest = 1;
        Query query = new Query(partition);
        do {
            for (Item item : reading().page(query)) {
                try {
                    newest = Math.max(newest, version(item));
                } catch (StoreException.Corrupt unreadable) {
                    changing().delete(partition, List.of(item.sortKey()));
                }
            }
        } while (query.hasMore());

        Optional<Item> registered = reading().get(ItemKeys.registry(key.clusterId()), ItemKeys.registered(key));
        if (registered.isPresent() && reading().get(partition, ItemKeys.SUMMARY).isEmpty()) {
            // The name is needed to ask the brokers whether the topic still exists.
            String topic = registered
                    .map(item -> item.attributes().get(ItemKeys.FIRST_TOPIC_NAME))
                    .map(AttributeValue::s)
                    .orElse("");
            PartitionSummary blank = new PartitionSummary(newest, topic, 0, 0, PartitionDeletion.NONE, new TreeMap<>());
            Item summary = new SummaryItem(blank, "", newest, 0, 0, Set.of()).toItem(partition);
            changing().transaction(Write.put(summary).ifAbsent());
        }
    }

    /** Parses an item as a broker would, and returns its version, or 0 for a kind of item that brokers do not read. */
    private static long version(Item item) {
        if (SegmentItem.is(item)) {
            return SegmentItem.parse(item).version();
        } else if (item.sortKey().equals(ItemKeys.SUMMARY)) {
            return SummaryItem.parse(item).version();
        } else if (HighestItem.is(item) || item.has(ItemKeys.VERSION)) {
            HighestItem.mergeInto(new TreeMap<>(), item);
            return item.number(ItemKeys.VERSION);
        }
        return 0;
    }

    private Call reading() {
        return table.reading("discard.list", "items of " + key);
    }

    private Call changing() {
        return table.changing("discard", "removal of the unreadable items of " + key);
    }
}
