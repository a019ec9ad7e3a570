package dev.shelfmark.dynamodb.connection;

import dev.shelfmark.dynamodb.connection.Requests.Answer;
import dev.shelfmark.dynamodb.items.Item;
import dev.shelfmark.dynamodb.items.Write;
import java.util.List;
import java.util.UUID;
import java.util.function.BiFunction;
import software.amazon.awssdk.services.dynamodb.model.CancellationReason;
import software.amazon.awssdk.services.dynamodb.model.ConditionalCheckFailedException;
import software.amazon.awssdk.services.dynamodb.model.ConsumedCapacity;
import software.amazon.awssdk.services.dynamodb.model.Put;
import software.amazon.awssdk.services.dynamodb.model.PutItemResponse;
import software.amazon.awssdk.services.dynamodb.model.ReturnConsumedCapacity;
import software.amazon.awssdk.services.dynamodb.model.TransactWriteItem;
import software.amazon.awssdk.services.dynamodb.model.TransactWriteItemsResponse;
import software.amazon.awssdk.services.dynamodb.model.TransactionCanceledException;

/** Sends {@link Write}s to a table. */
public record Writes(String table, Requests requests) {

    /** DynamoDB's limit on the actions of a transaction. */
    public static final int MAX_ACTIONS = 100;

    /** In bytes. Below DynamoDB's limit of 4 MB of items, because DynamoDB counts by rules of its own. */
    public static final long FITTING_BYTES = 3_500_000;

    /** Decides what a cancelled transaction means. */
    @FunctionalInterface
    public interface Judge<R> {
        /**
         * Returns the result for the caller, or throws {@code cancelled}.
         *
         * @param reasons one for each action; may be empty
         * @param cancelled to be thrown if the reasons do not concern the caller, such as throttling
         * @param mayBeApplied whether an earlier attempt may have been applied
         */
        R judge(List<CancellationReason> reasons, TransactionCanceledException cancelled, boolean mayBeApplied);
    }

    /** Whether an action of a cancelled transaction failed its condition. */
    public static boolean conditionFailed(CancellationReason reason) {
        return "ConditionalCheckFailed".equals(reason.code());
    }

    /** Sends a transaction, the only way in which brokers may write. Returns false if a condition failed. */
    public boolean transaction(Call call, Write... writes) {
        return transaction(call, UUID.randomUUID().toString(), List.of(writes), true, (reasons, cancelled, unused) -> {
            if (reasons.stream().noneMatch(Writes::conditionFailed)) {
                throw cancelled;
            }
            return false;
        });
    }

    /**
     * Sends a transaction. If an answer is lost, it is sent again with the same client token. DynamoDB applies it at
     * most once within ten minutes, which is longer than the deadline of any call.
     */
    public <R> R transaction(Call call, String token, List<Write> writes, R applied, Judge<R> judge) {
        List<TransactWriteItem> actions =
                writes.stream().map(write -> write.action(table)).toList();
        return requests.send(call, (client, limits, mayBeApplied) -> {
            try {
                TransactWriteItemsResponse response =
                        client.transactWriteItems(request -> request.clientRequestToken(token)
                                .transactItems(actions)
                                .returnConsumedCapacity(ReturnConsumedCapacity.TOTAL)
                                .overrideConfiguration(limits));
                return answer(response, applied, actions.size());
            } catch (TransactionCanceledException e) {
                return new Answer<>(judge.judge(e.cancellationReasons(), e, mayBeApplied));
            }
        });
    }

    /**
     * Sends one put without a transaction, as only the owner may.
     *
     * @param refused gives the result if the condition fails, from the item found (empty if there is none) and whether
     *     an earlier attempt may have been applied
     */
    public <R> R alone(Call call, Write write, R applied, BiFunction<Item, Boolean, R> refused) {
        Put put = write.action(table).put();
        return requests.send(call, (client, limits, mayBeApplied) -> {
            try {
                PutItemResponse response = client.putItem(request -> request.tableName(table)
                        .item(put.item())
                        .conditionExpression(put.conditionExpression())
                        .expressionAttributeNames(put.expressionAttributeNames())
                        .expressionAttributeValues(put.expressionAttributeValues())
                        .returnValuesOnConditionCheckFailure(put.returnValuesOnConditionCheckFailure())
                        .returnConsumedCapacity(ReturnConsumedCapacity.TOTAL)
                        .overrideConfiguration(limits));
                return new Answer<>(applied, 1, 0, DynamoDbTable.units(response.consumedCapacity()));
            } catch (ConditionalCheckFailedException e) {
                return new Answer<>(refused.apply(new Item(e.item()), mayBeApplied));
            }
        });
    }

    /** A repeat of an applied transaction is billed as a read. */
    private static <R> Answer<R> answer(TransactWriteItemsResponse response, R applied, int rows) {
        double read = 0;
        double written = 0;
        for (ConsumedCapacity consumed : response.consumedCapacity()) {
            read += consumed.readCapacityUnits() == null ? 0 : consumed.readCapacityUnits();
            written += consumed.writeCapacityUnits() == null ? 0 : consumed.writeCapacityUnits();
        }
        return new Answer<>(applied, rows, read, written);
    }
}
