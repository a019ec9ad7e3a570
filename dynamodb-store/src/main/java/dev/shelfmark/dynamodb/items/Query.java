package dev.shelfmark.dynamodb.items;

import software.amazon.awssdk.services.dynamodb.model.QueryRequest;

/** Builds a query of one partition key. In conditions, {@code #name} is an attribute and {@code ?} a value. */
public final class Query {

    private final Placeholders placeholders = new Placeholders();
    private final QueryRequest.Builder request = QueryRequest.builder().keyConditionExpression("pk = :pk");

    public Query(String pk) {
        placeholders.values.put(":pk", Item.value(pk));
    }

    public Query index(ItemKeys.Index index) {
        request.indexName(index.indexName);
        return this;
    }

    /** Sets the condition on the sort key. */
    public Query where(String condition, Object... values) {
        request.keyConditionExpression("pk = :pk AND " + placeholders.expression(condition, values));
        return this;
    }

    public Query filter(String condition, Object... values) {
        request.filterExpression(placeholders.expression(condition, values));
        return this;
    }

    /** Sets how many items a page examines at most, before the filter. */
    public Query limit(int items) {
        request.limit(items);
        return this;
    }

    public QueryRequest.Builder request() {
        return request.expressionAttributeNames(Placeholders.orNull(placeholders.names))
                .expressionAttributeValues(placeholders.values);
    }
}
