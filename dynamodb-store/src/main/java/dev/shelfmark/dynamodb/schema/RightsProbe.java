package dev.shelfmark.dynamodb.schema;

import dev.shelfmark.dynamodb.connection.Call;
import dev.shelfmark.dynamodb.connection.DynamoDbTable;
import dev.shelfmark.dynamodb.connection.Requests.Answer;
import dev.shelfmark.dynamodb.items.ItemKeys;
import dev.shelfmark.retry.Deadline;
import java.util.List;
import java.util.Map;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;
import software.amazon.awssdk.services.dynamodb.model.CancellationReason;
import software.amazon.awssdk.services.dynamodb.model.Put;
import software.amazon.awssdk.services.dynamodb.model.TransactWriteItem;
import software.amazon.awssdk.services.dynamodb.model.TransactionCanceledException;
import software.amazon.awssdk.services.dynamodb.model.Update;

/** Checks that a broker's rights are there, and changes nothing. {@link TableSchema} has read an item by then. */
public final class RightsProbe {

    private static final String NEVER = "attribute_exists(" + ItemKeys.PK + ")";

    private RightsProbe() {}

    public static void send(DynamoDbTable table, Deadline deadline) {
        Call call = Call.reading("verify", "check of rights", deadline);
        read(table, call);
        write(table, call);
    }

    private static void read(DynamoDbTable table, Call call) {
        table.batch(call, ItemKeys.SHELFMARK, List.of(ItemKeys.SCHEMA));
        table.first(
                call,
                1,
                request -> request.indexName(ItemKeys.LIVE_INDEX)
                        .keyConditionExpression("pk = :pk")
                        .expressionAttributeValues(Map.of(":pk", AttributeValue.fromS(ItemKeys.SHELFMARK))));
    }

    /**
     * Sends a transaction with both kinds of action that commits use, on conditions that are never met. DynamoDB checks
     * rights before conditions.
     */
    private static void write(DynamoDbTable table, Call call) {
        TransactWriteItem put = TransactWriteItem.builder()
                .put(Put.builder()
                        .tableName(table.name())
                        .item(ItemKeys.of(ItemKeys.SHELFMARK, "probe-put"))
                        .conditionExpression(NEVER)
                        .build())
                .build();
        TransactWriteItem update = TransactWriteItem.builder()
                .update(Update.builder()
                        .tableName(table.name())
                        .key(ItemKeys.of(ItemKeys.SHELFMARK, "probe-update"))
                        .conditionExpression(NEVER)
                        .updateExpression("SET probe = :probe")
                        .expressionAttributeValues(Map.of(":probe", AttributeValue.fromBool(true)))
                        .build())
                .build();
        table.requests().send(call, (client, limits, unused) -> {
            try {
                client.transactWriteItems(
                        request -> request.transactItems(put, update).overrideConfiguration(limits));
            } catch (TransactionCanceledException e) {
                if (!conditionsFailed(e.cancellationReasons())) {
                    throw e;
                }
            }
            return new Answer<>(true);
        });
    }

    private static boolean conditionsFailed(List<CancellationReason> reasons) {
        return reasons.stream().anyMatch(reason -> "ConditionalCheckFailed".equals(reason.code()));
    }
}
