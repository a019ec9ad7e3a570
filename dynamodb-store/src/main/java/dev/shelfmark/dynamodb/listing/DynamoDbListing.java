package dev.shelfmark.dynamodb.listing;

import dev.shelfmark.dynamodb.cluster.ClusterTable;
import dev.shelfmark.dynamodb.connection.Call;
import dev.shelfmark.dynamodb.connection.DynamoDbTable;
import dev.shelfmark.dynamodb.items.HeadItem;
import dev.shelfmark.dynamodb.items.HistoryItem;
import dev.shelfmark.dynamodb.items.Item;
import dev.shelfmark.dynamodb.items.ItemKeys;
import dev.shelfmark.dynamodb.items.SegmentItem;
import dev.shelfmark.dynamodb.schema.TableSchema;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionHead;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.PartitionSummary;
import dev.shelfmark.store.admin.RecordedChange;
import dev.shelfmark.store.cluster.ClusterRecord;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;
import software.amazon.awssdk.services.dynamodb.model.QueryRequest;

/**
 * Listings on DynamoDB, without a scan of the table. Partitions come from the registry, and their heads are read in
 * batches. Live segments come from the index that sorts them, deleted ones from the partition's own items, with the
 * live ones filtered out.
 *
 * <p>Reads are strongly consistent, because a listing may lead someone to delete data. They cost twice as much as
 * others, which would cost half a cent for a million segments.
 */
public final class DynamoDbListing implements CatalogueListing {

    /**
     * The items of a new partition in the registry and of its head are written in one transaction, and appear within
     * milliseconds of each other. So a missing head is read again.
     */
    private static final int READS_OF_HEADS = 4;

    private final CatalogueStore store;
    private final DynamoDbTable table;
    private final ClusterTable clusters;
    private final Duration callTimeout;

    public DynamoDbListing(CatalogueStore store, DynamoDbTable table, Duration callTimeout) {
        this.store = store;
        this.table = table;
        this.clusters = new ClusterTable(table);
        this.callTimeout = callTimeout;
    }

    @Override
    public void verify() {
        TableSchema.require(table, Deadline.in(callTimeout));
    }

    @Override
    public List<ClusterRecord> clusters() {
        return clusters.list(Deadline.in(callTimeout));
    }

    @Override
    public Page<PartitionSummary> partitions(String clusterId, @Nullable String after, int limit) {
        String registry = ItemKeys.registry(ItemKeys.cluster(clusterId));
        Call call = Call.reading(
                "list.partitions", "listing of the partitions of cluster " + clusterId, Deadline.in(callTimeout));
        DynamoDbTable.Part part = table.part(
                call,
                size(limit),
                after == null ? Map.of() : ItemKeys.of(registry, after),
                request -> request.keyConditionExpression("pk = :pk")
                        .expressionAttributeValues(Map.of(":pk", AttributeValue.fromS(registry))));
        return new Page<>(summaries(call, clusterId, part.items()), part.next(ItemKeys.SK));
    }

    private List<Listed<PartitionSummary>> summaries(Call call, String clusterId, List<Item> registered) {
        List<Listed<PartitionSummary>> summaries = new ArrayList<>();
        Map<Integer, PartitionKey> keys = new HashMap<>();
        for (Item item : registered) {
            try {
                keys.put(summaries.size(), ItemKeys.registered(clusterId, item.sortKey()));
                summaries.add(new Unreadable<>(item.sortKey(), "it is registered, but has no head"));
            } catch (IllegalArgumentException e) {
                summaries.add(new Unreadable<>(item.sortKey(), String.valueOf(e.getMessage())));
            }
        }
        for (int reads = 1; !keys.isEmpty() && reads <= READS_OF_HEADS; reads++) {
            if (reads > 1 && !table.requests().pause(call.deadline(), reads)) {
                break;
            }
            Map<String, Item> heads = heads(call, keys.values().stream().toList());
            keys.entrySet().removeIf(entry -> {
                Item head = heads.get(ItemKeys.partition(entry.getValue()));
                if (head != null) {
                    summaries.set(entry.getKey(), summary(entry.getValue(), head));
                }
                return head != null;
            });
        }
        return summaries;
    }

    private Map<String, Item> heads(Call call, List<PartitionKey> partitions) {
        List<Map<String, AttributeValue>> keys = partitions.stream()
                .map(key -> ItemKeys.of(ItemKeys.partition(key), ItemKeys.HEAD))
                .toList();
        Map<String, Item> heads = new HashMap<>();
        table.batch(call, keys).forEach(item -> heads.put(item.text(ItemKeys.PK), item));
        return heads;
    }

    private static Listed<PartitionSummary> summary(PartitionKey key, Item head) {
        return listed(
                TextualId.of(key.topicId()) + "-" + key.partition(),
                head,
                item -> PartitionSummary.of(key, HeadItem.parse(item).toHead()));
    }

    @Override
    public Page<SegmentRecord> segments(PartitionKey key, Kept kept, @Nullable String after, int limit) {
        String partition = ItemKeys.partition(key);
        Call call = Call.reading("list.segments", "listing of the segments of " + key, Deadline.in(callTimeout));
        DynamoDbTable.Part part = kept == Kept.LIVE
                ? table.part(call, size(limit), Map.of(), live(partition, after == null ? "" : after))
                : table.part(
                        call,
                        size(limit),
                        after == null ? Map.of() : ItemKeys.of(partition, after),
                        deleted(partition));
        List<Listed<SegmentRecord>> segments = new ArrayList<>();
        part.items().forEach(item -> segments.add(listed(id(item), item, SegmentItem::parse)));
        return new Page<>(segments, part.next(kept == Kept.LIVE ? ItemKeys.POSITION : ItemKeys.SK));
    }

    private static Consumer<QueryRequest.Builder> live(String partition, String after) {
        return request -> request.indexName(ItemKeys.LIVE_INDEX)
                .keyConditionExpression("pk = :pk AND #position > :after")
                .expressionAttributeNames(Map.of("#position", ItemKeys.POSITION))
                .expressionAttributeValues(Map.of(
                        ":pk", AttributeValue.fromS(partition),
                        // A key cannot be empty, and every position begins with a digit, which sorts after a space.
                        ":after", AttributeValue.fromS(after.isEmpty() ? " " : after)));
    }

    /**
     * Selects what is missing in the index of live segments, so that each segment is in one of the two listings,
     * whatever its state.
     */
    private static Consumer<QueryRequest.Builder> deleted(String partition) {
        return request -> request.keyConditionExpression("pk = :pk AND begins_with(sk, :segments)")
                .filterExpression("attribute_not_exists(#position)")
                .expressionAttributeNames(Map.of("#position", ItemKeys.POSITION))
                .expressionAttributeValues(Map.of(
                        ":pk", AttributeValue.fromS(partition),
                        ":segments", AttributeValue.fromS(ItemKeys.SEGMENT_PREFIX)));
    }

    /**
     * Pages begin after a version, not after an item, because an item has all changes of one commit, and a page may end
     * among them.
     */
    @Override
    public Page<RecordedChange> history(PartitionKey key, @Nullable String after, int limit) {
        String history = ItemKeys.history(key);
        long afterVersion = after == null ? 0 : Long.parseLong(after);
        Call call = Call.reading("list.history", "listing of the history of " + key, Deadline.in(callTimeout));
        DynamoDbTable.Part part = table.part(
                call,
                size(limit),
                Map.of(),
                request -> request.keyConditionExpression("pk = :pk AND sk > :after")
                        .expressionAttributeValues(Map.of(
                                ":pk", AttributeValue.fromS(history),
                                ":after", AttributeValue.fromS(ItemKeys.changed(afterVersion)))));
        List<Listed<RecordedChange>> changes = new ArrayList<>();
        long last = afterVersion;
        Instant now = Instant.now();
        for (Item item : part.items()) {
            for (Step step : steps(item, now)) {
                if (step.version() > afterVersion) {
                    if (changes.size() == size(limit)) {
                        return new Page<>(changes, Long.toString(last));
                    }
                    changes.add(step.change());
                    last = step.version();
                }
            }
        }
        return new Page<>(changes, part.next(ItemKeys.SK));
    }

    /** A change, with its position in the listing. */
    private record Step(long version, Listed<RecordedChange> change) {}

    private static List<Step> steps(Item item, Instant now) {
        try {
            return HistoryItem.expired(item, now)
                    ? List.of()
                    : HistoryItem.parse(item).stream()
                            .map(change -> new Step(change.change().version(), new Found<>(change)))
                            .toList();
        } catch (StoreException.Corrupt e) {
            long version = item.number(ItemKeys.SK, item.sortKey());
            return List.of(new Step(version, new Unreadable<>(Long.toString(version), String.valueOf(e.getMessage()))));
        }
    }

    private static String id(Item item) {
        return item.sortKey().substring(ItemKeys.SEGMENT_PREFIX.length());
    }

    private static <T> Listed<T> listed(String id, Item item, Function<Item, T> parse) {
        try {
            return new Found<>(parse.apply(item));
        } catch (StoreException.Corrupt e) {
            return new Unreadable<>(id, String.valueOf(e.getMessage()));
        }
    }

    private static int size(int limit) {
        return Math.min(limit, MAX_PAGE);
    }

    @Override
    public PartitionHead read(PartitionKey key, Selection selection, Consumer<SegmentRecord> segments) {
        return store.read(key, selection, segments);
    }

    @Override
    public void close() {
        table.requests().close();
    }
}
