package dev.shelfmark.dynamodb.connection;

import dev.shelfmark.dynamodb.connection.Requests.Answer;
import dev.shelfmark.dynamodb.items.Item;
import dev.shelfmark.dynamodb.items.ItemKeys;
import dev.shelfmark.store.StoreException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;
import software.amazon.awssdk.services.dynamodb.model.BatchGetItemResponse;
import software.amazon.awssdk.services.dynamodb.model.BatchWriteItemResponse;
import software.amazon.awssdk.services.dynamodb.model.ConsumedCapacity;
import software.amazon.awssdk.services.dynamodb.model.GetItemResponse;
import software.amazon.awssdk.services.dynamodb.model.KeysAndAttributes;
import software.amazon.awssdk.services.dynamodb.model.QueryRequest;
import software.amazon.awssdk.services.dynamodb.model.QueryResponse;
import software.amazon.awssdk.services.dynamodb.model.ReturnConsumedCapacity;
import software.amazon.awssdk.services.dynamodb.model.WriteRequest;

/**
 * Reads items of the table, and deletes them without conditions. Every read is strongly consistent and reports the
 * capacity that it consumed.
 */
public final class DynamoDbTable {

    /** DynamoDB's limit on the keys in one BatchGetItem. */
    private static final int BATCH = 100;

    /** DynamoDB's limit on the writes in one BatchWriteItem. */
    private static final int WRITE_BATCH = 25;

    private final String name;
    private final Requests requests;

    public DynamoDbTable(String name, Requests requests) {
        this.name = name;
        this.requests = requests;
    }

    public String name() {
        return name;
    }

    public Requests requests() {
        return requests;
    }

    public Optional<Item> get(Call call, String pk, String sk) {
        return requests.send(call, (client, limits, unused) -> {
            GetItemResponse response = client.getItem(request -> request.tableName(name)
                    .key(ItemKeys.of(pk, sk))
                    .consistentRead(true)
                    .returnConsumedCapacity(ReturnConsumedCapacity.TOTAL)
                    .overrideConfiguration(limits));
            Optional<Item> item = response.hasItem() ? Optional.of(new Item(response.item())) : Optional.empty();
            return new Answer<>(item, item.isPresent() ? 1 : 0, units(response.consumedCapacity()), 0);
        });
    }

    /**
     * Passes on every item that a query finds, page by page.
     *
     * @param query sets the conditions; the table, consistency and paging are added here
     */
    public void query(Call call, Consumer<QueryRequest.Builder> query, Consumer<Item> items) {
        Map<String, AttributeValue> last = Map.of();
        do {
            QueryResponse page = page(call, query, last);
            page.items().forEach(item -> items.accept(new Item(item)));
            last = page.lastEvaluatedKey();
        } while (!last.isEmpty());
    }

    /**
     * One page of a query's result.
     *
     * @param items may be empty even if more pages follow
     * @param last the key after which the next page begins; empty if there is none
     */
    public record Part(List<Item> items, Map<String, AttributeValue> last) {

        /** Returns an attribute of the key after which the next page begins, or null if there is none. */
        @Nullable
        public String next(String attribute) {
            AttributeValue value = last.get(attribute);
            return value == null ? null : value.s();
        }
    }

    /**
     * Returns one page of a query's result.
     *
     * @param limit how many items the query examines at most, before it filters them
     * @param after the key after which the page begins; empty for the first page
     */
    public Part part(Call call, int limit, Map<String, AttributeValue> after, Consumer<QueryRequest.Builder> query) {
        QueryResponse page = page(call, query.andThen(request -> request.limit(limit)), after);
        return new Part(page.items().stream().map(Item::new).toList(), page.lastEvaluatedKey());
    }

    /** Returns the first items that a query finds, in its order, and at most {@code limit}. */
    public List<Item> first(Call call, int limit, Consumer<QueryRequest.Builder> query) {
        List<Item> found = new ArrayList<>();
        Map<String, AttributeValue> last = Map.of();
        do {
            // The limit applies before the filter, so a page can be empty although more follow.
            QueryResponse page = page(call, query.andThen(request -> request.limit(limit)), last);
            page.items().forEach(item -> found.add(new Item(item)));
            last = page.lastEvaluatedKey();
        } while (!last.isEmpty() && found.size() < limit);
        return found.subList(0, Math.min(limit, found.size()));
    }

    private QueryResponse page(Call call, Consumer<QueryRequest.Builder> query, Map<String, AttributeValue> after) {
        return requests.send(call, (client, limits, unused) -> {
            QueryRequest.Builder request = QueryRequest.builder();
            query.accept(request);
            request.tableName(name)
                    .consistentRead(true)
                    .returnConsumedCapacity(ReturnConsumedCapacity.TOTAL)
                    .overrideConfiguration(limits);
            if (!after.isEmpty()) {
                request.exclusiveStartKey(after);
            }
            QueryResponse response = client.query(request.build());
            return new Answer<>(response, response.scannedCount(), units(response.consumedCapacity()), 0);
        });
    }

    /** Returns the items that exist for these keys, in no particular order. */
    public List<Item> batch(Call call, String pk, Collection<String> sortKeys) {
        return batch(call, sortKeys.stream().map(sk -> ItemKeys.of(pk, sk)).toList());
    }

    /** Returns the items that exist for these keys, in no particular order. */
    public List<Item> batch(Call call, List<Map<String, AttributeValue>> keys) {
        List<Item> found = new ArrayList<>();
        for (int from = 0; from < keys.size(); from += BATCH) {
            List<Map<String, AttributeValue>> open = keys.subList(from, Math.min(from + BATCH, keys.size()));
            for (int attempts = 0; !open.isEmpty(); attempts++) {
                pauseBeforeRest(call, attempts);
                open = part(call, open, found);
            }
        }
        return found;
    }

    /** Waits before DynamoDB is sent the keys again that it did not process for lack of throughput. */
    private void pauseBeforeRest(Call call, int attempts) {
        if (attempts > 0 && !requests.pause(call.deadline(), attempts)) {
            throw new StoreException.Unavailable(
                    call.about() + " in DynamoDB table " + name
                            + ": some keys were not processed for lack of throughput; check the table's throttling metrics and limits",
                    null);
        }
    }

    /** Adds the items that are found, and returns the keys that were not processed. */
    private List<Map<String, AttributeValue>> part(
            Call call, List<Map<String, AttributeValue>> keys, List<Item> found) {
        BatchGetItemResponse response = requests.send(call, (client, limits, unused) -> {
            BatchGetItemResponse part = client.batchGetItem(request -> request.requestItems(Map.of(
                            name,
                            KeysAndAttributes.builder()
                                    .keys(keys)
                                    .consistentRead(true)
                                    .build()))
                    .returnConsumedCapacity(ReturnConsumedCapacity.TOTAL)
                    .overrideConfiguration(limits));
            double units = part.consumedCapacity().stream()
                    .mapToDouble(DynamoDbTable::units)
                    .sum();
            return new Answer<>(part, ofOurs(part.responses()).count(), units, 0);
        });
        ofOurs(response.responses()).forEach(item -> found.add(new Item(item)));
        return response.unprocessedKeys().values().stream()
                .flatMap(rest -> rest.keys().stream())
                .toList();
    }

    /**
     * Returns the items of a batch. A batch names one table only; the response may call it by its name or its ARN,
     * whichever the request used.
     */
    private static <T> Stream<T> ofOurs(Map<String, List<T>> byTable) {
        return byTable.values().stream().flatMap(List::stream);
    }

    /** Deletes the items with these keys, in batches and not atomically. */
    public void delete(Call call, String pk, Collection<String> sortKeys) {
        List<WriteRequest> deletions = sortKeys.stream()
                .map(sk -> WriteRequest.builder()
                        .deleteRequest(deletion -> deletion.key(ItemKeys.of(pk, sk)))
                        .build())
                .toList();
        for (int from = 0; from < deletions.size(); from += WRITE_BATCH) {
            List<WriteRequest> open = deletions.subList(from, Math.min(from + WRITE_BATCH, deletions.size()));
            for (int attempts = 0; !open.isEmpty(); attempts++) {
                pauseBeforeRest(call, attempts);
                open = write(call, open);
            }
        }
    }

    private List<WriteRequest> write(Call call, List<WriteRequest> writes) {
        return requests.send(call, (client, limits, unused) -> {
            BatchWriteItemResponse part = client.batchWriteItem(request -> request.requestItems(Map.of(name, writes))
                    .returnConsumedCapacity(ReturnConsumedCapacity.TOTAL)
                    .overrideConfiguration(limits));
            double units = part.consumedCapacity().stream()
                    .mapToDouble(DynamoDbTable::units)
                    .sum();
            List<WriteRequest> rest = ofOurs(part.unprocessedItems()).toList();
            return new Answer<>(rest, writes.size() - rest.size(), 0, units);
        });
    }

    /** The capacity units of a request that only reads or only writes. */
    private static double units(ConsumedCapacity consumed) {
        return consumed == null || consumed.capacityUnits() == null ? 0 : consumed.capacityUnits();
    }
}
