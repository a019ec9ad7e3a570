package dev.shelfmark.dynamodb.items;

import java.util.Map;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;
import software.amazon.awssdk.services.dynamodb.model.TransactWriteItem;

/** One action of a transaction: a change or a check of one item, with an optional condition. */
public final class Write {

    private enum Kind {
        PUT,
        UPDATE,
        DELETE,
        CHECK
    }

    private final Kind kind;
    private final Item item;
    private final ExpressionAttributes placeholders = new ExpressionAttributes();
    private final StringJoiner assignments = new StringJoiner(", ", "SET ", "");
    private @Nullable String condition;

    private Write(Kind kind, Item item) {
        this.kind = kind;
        this.item = item;
    }

    /** Replaces the whole item. If the condition fails, DynamoDB returns the item that it found. */
    public static Write put(Item item) {
        return new Write(Kind.PUT, item);
    }

    /** Sets the attributes that {@code item} has, and leaves the stored item's other attributes unchanged. */
    public static Write update(Item item) {
        Write update = new Write(Kind.UPDATE, item);
        item.attributes().forEach((name, value) -> {
            if (!name.equals(ItemKeys.PK) && !name.equals(ItemKeys.SK)) {
                update.assignments.add(update.placeholders.expression("#" + name + " = ?", value));
            }
        });
        return update;
    }

    public static Write delete(Item key) {
        return new Write(Kind.DELETE, key);
    }

    /** Returns an action that only tests a condition on the item with this key. */
    public static Write check(Item key) {
        return new Write(Kind.CHECK, key);
    }

    /** Sets the condition, in which {@code #name} stands for an attribute and {@code ?} for a value. */
    public Write onlyIf(String text, Object... values) {
        condition = placeholders.expression(text, values);
        return this;
    }

    /** Sets the condition that the item does not exist, replacing any earlier condition. */
    public Write ifAbsent() {
        return onlyIf("attribute_not_exists(pk)");
    }

    /** Returns the action in the SDK's form. */
    public TransactWriteItem action(String table) {
        Map<String, AttributeValue> key = ItemKeys.of(item.text(ItemKeys.PK), item.sortKey());
        Map<String, String> names = ExpressionAttributes.orNull(placeholders.names);
        Map<String, AttributeValue> values = ExpressionAttributes.orNull(placeholders.values);
        TransactWriteItem.Builder action = TransactWriteItem.builder();
        switch (kind) {
            case PUT ->
                action.put(put -> put.tableName(table)
                        .item(item.attributes())
                        .returnValuesOnConditionCheckFailure(condition == null ? null : "ALL_OLD")
                        .conditionExpression(condition)
                        .expressionAttributeNames(names)
                        .expressionAttributeValues(values));
            case UPDATE ->
                action.update(update -> update.tableName(table)
                        .key(key)
                        .updateExpression(assignments.toString())
                        .conditionExpression(condition)
                        .expressionAttributeNames(names)
                        .expressionAttributeValues(values));
            case DELETE ->
                action.delete(delete -> delete.tableName(table)
                        .key(key)
                        .conditionExpression(condition)
                        .expressionAttributeNames(names)
                        .expressionAttributeValues(values));
            case CHECK ->
                action.conditionCheck(check -> check.tableName(table)
                        .key(key)
                        .conditionExpression(condition)
                        .expressionAttributeNames(names)
                        .expressionAttributeValues(values));
        }
        return action.build();
    }
}
