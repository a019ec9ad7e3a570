package dev.shelfmark.dynamodb.connection;

import static software.amazon.awssdk.services.dynamodb.model.ReturnConsumedCapacity.TOTAL;

import dev.shelfmark.dynamodb.items.Item;
import dev.shelfmark.dynamodb.items.ItemKeys;
import dev.shelfmark.dynamodb.items.Query;
import dev.shelfmark.dynamodb.items.Write;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.StoreException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.services.dynamodb.DynamoDbClient;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;
import software.amazon.awssdk.services.dynamodb.model.BatchGetItemRequest;
import software.amazon.awssdk.services.dynamodb.model.BatchWriteItemRequest;
import software.amazon.awssdk.services.dynamodb.model.ConsumedCapacity;
import software.amazon.awssdk.services.dynamodb.model.GetItemRequest;
import software.amazon.awssdk.services.dynamodb.model.KeysAndAttributes;
import software.amazon.awssdk.services.dynamodb.model.QueryResponse;
import software.amazon.awssdk.services.dynamodb.model.TransactWriteItemsRequest;
import software.amazon.awssdk.services.dynamodb.model.WriteRequest;

/**
 * One operation on the table, such as a read or a commit, which may consist of several requests with a common deadline.
 * Its methods use strongly consistent reads, and report the consumed capacity to the store's listener.
 */
public final class Call {

    /** DynamoDB's limit on the actions of a transaction. */
    public static final int MAX_ACTIONS = 100;

    /** DynamoDB's limit on the keys in one BatchGetItem. */
    private static final int READ_BATCH = 100;

    /** DynamoDB's limit on the writes in one BatchWriteItem. */
    private static final int WRITE_BATCH = 25;

    private final DynamoDbTable table;
    private final String operation;
    private final String about;
    private final boolean changes;
    private final Deadline deadline;

    /**
     * @param operation the name under which the call appears in metrics, from a small fixed set
     * @param about a description for error messages, such as {@code commit to ...}
     * @param changes whether the operation writes, in which case a lost answer leaves the outcome unknown
     * @param deadline the time limit for all requests, including retries
     */
    public Call(DynamoDbTable table, String operation, String about, boolean changes, Deadline deadline) {
        this.table = table;
        this.operation = operation;
        this.about = about;
        this.changes = changes;
        this.deadline = deadline;
    }

    public DynamoDbTable table() {
        return table;
    }

    String operation() {
        return operation;
    }

    public String about() {
        return about;
    }

    boolean changes() {
        return changes;
    }

    public Deadline deadline() {
        return deadline;
    }

    /** Returns the item with this partition key and sort key, if it exists. */
    public Optional<Item> get(String pk, String sk) {
        var request = GetItemRequest.builder()
                .tableName(table.name())
                .key(ItemKeys.of(pk, sk))
                .consistentRead(true)
                .returnConsumedCapacity(TOTAL);
        var response = table.send(this, request, DynamoDbClient::getItem, got -> got.hasItem() ? 1 : 0);
        reportCapacity(response.consumedCapacity());
        return response.hasItem() ? Optional.of(new Item(response.item())) : Optional.empty();
    }

    /**
     * Returns the next page of a query, which may be empty even if more pages follow, because DynamoDB applies the
     * limit before the filter.
     */
    public List<Item> page(Query query) {
        var request =
                query.request().tableName(table.name()).consistentRead(true).returnConsumedCapacity(TOTAL);
        var response = table.send(this, request, DynamoDbClient::query, QueryResponse::scannedCount);
        reportCapacity(response.consumedCapacity());
        query.after(response.lastEvaluatedKey());
        query.addExamined(response.scannedCount());
        return response.items().stream().map(Item::new).toList();
    }

    /** Passes every item that a query finds to the consumer, reading one page at a time. */
    public void query(Query query, Consumer<Item> items) {
        do {
            page(query).forEach(items);
        } while (query.hasMore());
    }

    /** Returns every item that a query finds, from all pages. */
    public List<Item> list(Query query) {
        List<Item> found = new ArrayList<>();
        query(query, found::add);
        return found;
    }

    /** Returns the first {@code limit} items that a query finds, or all of them if there are fewer. */
    public List<Item> first(int limit, Query query) {
        List<Item> found = new ArrayList<>();
        do {
            found.addAll(page(query.limit(limit)));
        } while (query.hasMore() && found.size() < limit);
        return found.subList(0, Math.min(limit, found.size()));
    }

    /** Returns the items that exist for these keys, in no particular order. */
    public List<Item> batch(List<Map<String, AttributeValue>> keys) {
        List<Item> found = new ArrayList<>();
        sendInBatches(keys, READ_BATCH, batch -> {
            var wanted =
                    KeysAndAttributes.builder().keys(batch).consistentRead(true).build();
            var request = BatchGetItemRequest.builder()
                    .requestItems(Map.of(table.name(), wanted))
                    .returnConsumedCapacity(TOTAL);
            var response = table.send(this, request, DynamoDbClient::batchGetItem, got -> count(got.responses()));
            response.consumedCapacity().forEach(this::reportCapacity);
            flatten(response.responses()).forEach(item -> found.add(new Item(item)));
            return response.unprocessedKeys().values().stream()
                    .flatMap(rest -> rest.keys().stream())
                    .toList();
        });
        return found;
    }

    /** Deletes the items with these keys, in batches and not atomically. */
    public void delete(String pk, List<String> sortKeys) {
        List<WriteRequest> deletions = sortKeys.stream()
                .map(sk -> WriteRequest.builder()
                        .deleteRequest(deletion -> deletion.key(ItemKeys.of(pk, sk)))
                        .build())
                .toList();
        sendInBatches(deletions, WRITE_BATCH, batch -> {
            var request = BatchWriteItemRequest.builder()
                    .requestItems(Map.of(table.name(), batch))
                    .returnConsumedCapacity(TOTAL);
            var response = table.send(
                    this, request, DynamoDbClient::batchWriteItem, got -> batch.size() - count(got.unprocessedItems()));
            response.consumedCapacity().forEach(this::reportCapacity);
            return flatten(response.unprocessedItems());
        });
    }

    /**
     * Sends the elements in batches. {@code send} returns the elements that DynamoDB left unprocessed because of
     * throttling, and we resend these after a pause.
     */
    private <T> void sendInBatches(List<T> all, int size, UnaryOperator<List<T>> send) {
        for (int from = 0; from < all.size(); from += size) {
            List<T> open = all.subList(from, Math.min(from + size, all.size()));
            for (int attempts = 0; !open.isEmpty(); attempts++) {
                if (attempts > 0 && !table.pause(deadline, attempts)) {
                    throw new StoreException.Unavailable(
                            about + " in DynamoDB table " + table.name()
                                    + ": some keys were not processed for lack of throughput; check the table's throttling metrics and limits",
                            null);
                }
                open = send.apply(open);
            }
        }
    }

    /**
     * Joins the lists of all tables. Our batches involve only one table, but we cannot look it up, because the response
     * may identify it by its name or by its ARN.
     */
    private static <T> List<T> flatten(Map<String, List<T>> byTable) {
        return byTable.values().stream().flatMap(List::stream).toList();
    }

    private static <T> int count(Map<String, List<T>> byTable) {
        return flatten(byTable).size();
    }

    /**
     * Sends a transaction with a new client token. Returns the failure if a condition was not met, or empty on success.
     * Even a single write is sent this way, because the brokers' IAM policy allows writes only within transactions.
     */
    public Optional<ConditionFailedException> transaction(Write... writes) {
        return transaction(UUID.randomUUID().toString(), List.of(writes));
    }

    /**
     * Sends a transaction, and repeats it with the same client token if the answer is lost. The token makes the
     * transaction idempotent for ten minutes, which is longer than the time limit of any write. Returns the failure if
     * a condition was not met, or empty on success.
     */
    public Optional<ConditionFailedException> transaction(String token, List<Write> writes) {
        var actions = writes.stream().map(write -> write.action(table.name())).toList();
        var request = TransactWriteItemsRequest.builder()
                .clientRequestToken(token)
                .transactItems(actions)
                .returnConsumedCapacity(TOTAL);
        try {
            var response = table.send(this, request, DynamoDbClient::transactWriteItems, got -> actions.size());
            // Report both kinds of units, because DynamoDB bills a repeat of an applied transaction as a read.
            response.consumedCapacity()
                    .forEach(used -> reportCapacity(used.readCapacityUnits(), used.writeCapacityUnits()));
            return Optional.empty();
        } catch (ConditionFailedException refusal) {
            return Optional.of(refusal);
        }
    }

    /** Reports the capacity units of a request that only reads or only writes. */
    private void reportCapacity(@Nullable ConsumedCapacity used) {
        if (used != null) {
            reportCapacity(changes ? null : used.capacityUnits(), changes ? used.capacityUnits() : null);
        }
    }

    private void reportCapacity(@Nullable Double read, @Nullable Double written) {
        table.listener.consumed(operation, read == null ? 0 : read, written == null ? 0 : written);
    }
}
