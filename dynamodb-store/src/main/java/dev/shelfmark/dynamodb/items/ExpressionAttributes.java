package dev.shelfmark.dynamodb.items;

import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;

/**
 * Collects the attribute names and values that a request's expressions use, because DynamoDB expects placeholders in
 * the expressions, and the names and values in separate maps.
 */
final class ExpressionAttributes {

    private static final Pattern NAME_OR_VALUE = Pattern.compile("#([\\w-]+)|\\?");

    final Map<String, String> names = new HashMap<>();
    final Map<String, AttributeValue> values = new HashMap<>();

    /**
     * Converts an expression to DynamoDB's syntax. In the input, {@code #name} stands for an attribute and {@code ?}
     * for the next argument.
     */
    String expression(String text, Object... arguments) {
        Iterator<Object> next = List.of(arguments).iterator();
        return NAME_OR_VALUE
                .matcher(text)
                .replaceAll(found -> found.group(1) == null
                        ? add(values, ":v", Item.value(next.next()))
                        : add(names, "#n", found.group(1)));
    }

    private static <T> String add(Map<String, T> placeholders, String prefix, T meaning) {
        String placeholder = prefix + placeholders.size();
        placeholders.put(placeholder, meaning);
        return placeholder;
    }

    /** Returns the map, or null if it is empty, because DynamoDB would reject an empty map. */
    static <T> @Nullable Map<String, T> orNull(Map<String, T> placeholders) {
        return placeholders.isEmpty() ? null : placeholders;
    }
}
