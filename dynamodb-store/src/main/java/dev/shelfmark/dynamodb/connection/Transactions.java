package dev.shelfmark.dynamodb.connection;

import dev.shelfmark.dynamodb.connection.Requests.Answer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;
import software.amazon.awssdk.services.dynamodb.model.CancellationReason;
import software.amazon.awssdk.services.dynamodb.model.ConsumedCapacity;
import software.amazon.awssdk.services.dynamodb.model.ReturnConsumedCapacity;
import software.amazon.awssdk.services.dynamodb.model.TransactWriteItem;
import software.amazon.awssdk.services.dynamodb.model.TransactWriteItemsResponse;
import software.amazon.awssdk.services.dynamodb.model.TransactionCanceledException;

/**
 * Sends transactions. If an answer is lost, the transaction is sent again with the same client token. DynamoDB applies
 * it at most once within ten minutes, which is longer than the deadline of any call.
 */
public final class Transactions {

    /** DynamoDB's limit on the actions of a transaction. */
    public static final int MAX_ACTIONS = 100;

    /** In bytes. Below DynamoDB's limit of 4 MB of items, because DynamoDB counts by rules of its own. */
    public static final long FITTING_BYTES = 3_500_000;

    /** About how many bytes DynamoDB counts for each attribute, in addition to name and value. */
    private static final int OVERHEAD = 4;

    private final Requests requests;

    public Transactions(Requests requests) {
        this.requests = requests;
    }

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

    public <R> R send(Call call, String token, List<TransactWriteItem> actions, R applied, Judge<R> judge) {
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

    /** Estimates the size of the items in bytes, rather too high than too low. */
    public static long bytes(List<TransactWriteItem> actions) {
        return actions.stream().mapToLong(Transactions::bytes).sum();
    }

    private static long bytes(TransactWriteItem action) {
        if (action.put() != null) {
            return bytes(action.put().item());
        }
        return action.update() == null
                ? 0
                : bytes(action.update().key()) + bytes(action.update().expressionAttributeValues());
    }

    private static long bytes(Map<String, AttributeValue> attributes) {
        return attributes.entrySet().stream()
                .mapToLong(each -> OVERHEAD + utf8Bytes(each.getKey()) + bytes(each.getValue()))
                .sum();
    }

    private static long bytes(AttributeValue value) {
        if (value.hasM()) {
            return OVERHEAD + bytes(value.m());
        } else if (value.hasL()) {
            return OVERHEAD
                    + value.l().stream()
                            .mapToLong(each -> OVERHEAD + bytes(each))
                            .sum();
        } else if (value.b() != null) {
            return value.b().asByteArrayUnsafe().length;
        } else if (value.s() != null) {
            return utf8Bytes(value.s());
        }
        return value.n() == null ? 1 : value.n().length() + 1L;
    }

    private static long utf8Bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8).length;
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
