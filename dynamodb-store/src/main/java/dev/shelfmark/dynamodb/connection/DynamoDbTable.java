package dev.shelfmark.dynamodb.connection;

import dev.shelfmark.dynamodb.connection.Requests.Answer;
import dev.shelfmark.dynamodb.items.Item;
import dev.shelfmark.dynamodb.items.ItemKeys;
import dev.shelfmark.dynamodb.items.Query;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.StoreContext;
import dev.shelfmark.store.StoreException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;
import software.amazon.awssdk.services.dynamodb.model.BatchGetItemResponse;
import software.amazon.awssdk.services.dynamodb.model.BatchWriteItemResponse;
import software.amazon.awssdk.services.dynamodb.model.ConsumedCapacity;
import software.amazon.awssdk.services.dynamodb.model.GetItemResponse;
import software.amazon.awssdk.services.dynamodb.model.KeysAndAttributes;
import software.amazon.awssdk.services.dynamodb.model.QueryResponse;
import software.amazon.awssdk.services.dynamodb.model.ReturnConsumedCapacity;
import software.amazon.awssdk.services.dynamodb.model.WriteRequest;

/**
 * The table: reads its items, and deletes them without conditions; {@link Writes} makes all other changes. Every read
 * is strongly consistent and reports the capacity that it consumed.
 */
public final class DynamoDbTable {

    /** DynamoDB's limit on the keys in one BatchGetItem. */
    private static final int BATCH = 100;

    /** DynamoDB's limit on the writes in one BatchWriteItem. */
    private static final int WRITE_BATCH = 25;

    private final DynamoDbStoreConfig config;
    private final String name;
    private final Requests requests;

    /** Creates the client without connecting. Closing {@link #requests} closes it. */
    public DynamoDbTable(StoreContext context, ExecutionInterceptor... interceptors) {
        this.config = new DynamoDbStoreConfig(context.config());
        this.name = config.table();
        DynamoDbClients clients = DynamoDbClients.of(config, context.applicationName(), interceptors);
        this.requests = new Requests(clients, config, context.listener());
    }

    public DynamoDbStoreConfig config() {
        return config;
    }

    public String name() {
        return name;
    }

    public Requests requests() {
        return requests;
    }

    public Writes writes() {
        return new Writes(name, requests);
    }

    /** Starts the time limit that a setting defines. */
    public Deadline deadline(String setting) {
        return Deadline.in(config.duration(setting));
    }

    /** Describes a read, and starts its time limit. */
    public Call reading(String operation, String about) {
        return Call.reading(operation, about, deadline(DynamoDbStoreConfig.CALL_TIMEOUT));
    }

    /** Describes a change, and starts its time limit. */
    public Call changing(String operation, String about) {
        return new Call(operation, about, true, deadline(DynamoDbStoreConfig.CALL_TIMEOUT));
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

    /** Passes on every item that a query finds, page by page. */
    public void query(Call call, Query query, Consumer<Item> items) {
        Map<String, AttributeValue> last = Map.of();
        do {
            Part page = part(call, query, last);
            page.items().forEach(items);
            last = page.last();
        } while (!last.isEmpty());
    }

    public List<Item> list(Call call, Query query) {
        List<Item> found = new ArrayList<>();
        query(call, query, found::add);
        return found;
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

    /** Returns the page of a query's result that begins after a key, or the first one if the key is empty. */
    public Part part(Call call, Query query, Map<String, AttributeValue> after) {
        return requests.send(call, (client, limits, unused) -> {
            QueryResponse response = client.query(query.request()
                    .tableName(name)
                    .exclusiveStartKey(after.isEmpty() ? null : after)
                    .consistentRead(true)
                    .returnConsumedCapacity(ReturnConsumedCapacity.TOTAL)
                    .overrideConfiguration(limits)
                    .build());
            Part page = new Part(response.items().stream().map(Item::new).toList(), response.lastEvaluatedKey());
            return new Answer<>(page, response.scannedCount(), units(response.consumedCapacity()), 0);
        });
    }

    /** Returns the first items that a query finds, in its order, and at most {@code limit}. */
    public List<Item> first(Call call, int limit, Query query) {
        List<Item> found = new ArrayList<>();
        Map<String, AttributeValue> last = Map.of();
        do {
            // The limit applies before the filter, so a page can be empty although more follow.
            Part page = part(call, query.limit(limit), last);
            found.addAll(page.items());
            last = page.last();
        } while (!last.isEmpty() && found.size() < limit);
        return found.subList(0, Math.min(limit, found.size()));
    }

    /** Returns the items that exist for these keys, in no particular order. */
    public List<Item> batch(Call call, List<Map<String, AttributeValue>> keys) {
        List<Item> found = new ArrayList<>();
        inBatches(call, keys, BATCH, batch -> {
            var wanted =
                    KeysAndAttributes.builder().keys(batch).consistentRead(true).build();
            BatchGetItemResponse response = requests.send(call, (client, limits, unused) -> {
                BatchGetItemResponse part = client.batchGetItem(request -> request.requestItems(Map.of(name, wanted))
                        .returnConsumedCapacity(ReturnConsumedCapacity.TOTAL)
                        .overrideConfiguration(limits));
                return new Answer<>(part, ofOurs(part.responses()).count(), units(part.consumedCapacity()), 0);
            });
            ofOurs(response.responses()).forEach(item -> found.add(new Item(item)));
            return response.unprocessedKeys().values().stream()
                    .flatMap(rest -> rest.keys().stream())
                    .toList();
        });
        return found;
    }

    /** Sends batches. {@code send} returns what was not processed for lack of throughput, which is sent again. */
    private <T> void inBatches(Call call, List<T> all, int size, UnaryOperator<List<T>> send) {
        for (int from = 0; from < all.size(); from += size) {
            List<T> open = all.subList(from, Math.min(from + size, all.size()));
            for (int attempts = 0; !open.isEmpty(); attempts++) {
                if (attempts > 0 && !requests.pause(call.deadline(), attempts)) {
                    throw new StoreException.Unavailable(
                            call.about() + " in DynamoDB table " + name
                                    + ": some keys were not processed for lack of throughput; check the table's throttling metrics and limits",
                            null);
                }
                open = send.apply(open);
            }
        }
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
        inBatches(call, deletions, WRITE_BATCH, batch -> write(call, batch));
    }

    private List<WriteRequest> write(Call call, List<WriteRequest> writes) {
        return requests.send(call, (client, limits, unused) -> {
            BatchWriteItemResponse part = client.batchWriteItem(request -> request.requestItems(Map.of(name, writes))
                    .returnConsumedCapacity(ReturnConsumedCapacity.TOTAL)
                    .overrideConfiguration(limits));
            List<WriteRequest> rest = ofOurs(part.unprocessedItems()).toList();
            return new Answer<>(rest, writes.size() - rest.size(), 0, units(part.consumedCapacity()));
        });
    }

    private static double units(List<ConsumedCapacity> consumed) {
        return consumed.stream().mapToDouble(DynamoDbTable::units).sum();
    }

    /** The capacity units of a request that only reads or only writes. */
    static double units(ConsumedCapacity consumed) {
        return consumed == null || consumed.capacityUnits() == null ? 0 : consumed.capacityUnits();
    }
}
