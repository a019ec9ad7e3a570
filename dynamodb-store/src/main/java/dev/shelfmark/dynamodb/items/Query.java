package dev.shelfmark.dynamodb.items;

import java.util.Map;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;
import software.amazon.awssdk.services.dynamodb.model.QueryRequest;

/**
 * A query on one partition key, which also remembers where its next page begins. In conditions, {@code #name} stands
 * for an attribute and {@code ?} for a value.
 */
public final class Query {

    private final ExpressionAttributes placeholders = new ExpressionAttributes();
    private final QueryRequest.Builder request = QueryRequest.builder().keyConditionExpression("pk = :pk");
    private Map<String, AttributeValue> last = Map.of();
    private int examined;

    public Query(String pk) {
        placeholders.values.put(":pk", Item.value(pk));
    }

    /** Reads a local index instead of the table. */
    public Query index(ItemKeys.Index index) {
        request.indexName(index.indexName);
        return this;
    }

    /** Reads from the highest sort key downwards. */
    public Query descending() {
        request.scanIndexForward(false);
        return this;
    }

    /** Sets the condition on the sort key. */
    public Query where(String condition, Object... values) {
        request.keyConditionExpression("pk = :pk AND " + placeholders.expression(condition, values));
        return this;
    }

    /** Leaves out items that do not meet a condition. They are still read and billed. */
    public Query filter(String condition, Object... values) {
        request.filterExpression(placeholders.expression(condition, values));
        return this;
    }

    /** Sets the maximum number of items that DynamoDB reads for one page, before it applies the filter. */
    public Query limit(int items) {
        request.limit(items);
        return this;
    }

    /** Sets the key after which the next page begins. With an empty map, the query starts from the beginning. */
    public Query after(Map<String, AttributeValue> key) {
        last = key;
        return this;
    }

    /** Records how many items DynamoDB has read for a page, before it applied the filter. */
    public void addExamined(int items) {
        examined += items;
    }

    /** Returns how many items DynamoDB has read and billed so far. */
    public int examined() {
        return examined;
    }

    /** Whether another page follows the one that was read last. */
    public boolean hasMore() {
        return !last.isEmpty();
    }

    /** Returns an attribute of the key after which the next page begins, or null if there is no next page. */
    public @Nullable String next(String attribute) {
        return hasMore() ? new Item(last).text(attribute) : null;
    }

    /** Returns the request for the next page. */
    public QueryRequest.Builder request() {
        return request.exclusiveStartKey(hasMore() ? last : null)
                .expressionAttributeNames(ExpressionAttributes.orNull(placeholders.names))
                .expressionAttributeValues(placeholders.values);
    }
}
