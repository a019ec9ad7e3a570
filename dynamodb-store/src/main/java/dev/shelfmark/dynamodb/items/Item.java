package dev.shelfmark.dynamodb.items;

import dev.shelfmark.store.StoreException;
import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.SdkBytes;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;

/**
 * A typed view of an item's attributes. If an attribute is missing or has the wrong type, the getters throw
 * {@link StoreException.Corrupt} with the attribute's name.
 */
public record Item(Map<String, AttributeValue> attributes) {

    /** Creates an item that contains only its key. */
    public static Item of(String pk, String sk) {
        return new Item(new HashMap<>(ItemKeys.of(pk, sk)));
    }

    /** Creates an empty map, to be used as an attribute of another item. */
    public static Item nested() {
        return new Item(new HashMap<>());
    }

    /** Sets an attribute, unless the value is null, and returns this item. */
    public Item with(String name, @Nullable Object value) {
        if (value != null) {
            attributes.put(name, value(value));
        }
        return this;
    }

    /**
     * Converts a string, a number, a boolean, a byte array, an enum constant (by name), a nested item, or a collection
     * of these to an attribute value. An attribute value is returned unchanged.
     */
    static AttributeValue value(Object value) {
        if (value instanceof String text) {
            return AttributeValue.fromS(text);
        } else if (value instanceof Enum<?> constant) {
            return AttributeValue.fromS(constant.name());
        } else if (value instanceof Number) {
            return AttributeValue.fromN(value.toString());
        } else if (value instanceof Boolean flag) {
            return AttributeValue.fromBool(flag);
        } else if (value instanceof byte[] bytes) {
            return AttributeValue.fromB(SdkBytes.fromByteArray(bytes));
        } else if (value instanceof Item nested) {
            return AttributeValue.fromM(nested.attributes);
        } else if (value instanceof Collection<?> elements) {
            return AttributeValue.fromL(elements.stream().map(Item::value).toList());
        }
        return (AttributeValue) value;
    }

    /**
     * Returns the size in bytes by DynamoDB's rules, for an item made of strings, numbers, booleans, bytes and maps.
     */
    long size() {
        return size(attributes);
    }

    private static long size(Map<String, AttributeValue> attributes) {
        return attributes.entrySet().stream()
                .mapToLong(attribute -> utf8Length(attribute.getKey()) + size(attribute.getValue()))
                .sum();
    }

    private static long size(AttributeValue value) {
        return switch (value.type()) {
            case S -> utf8Length(value.s());
            // One byte for every two digits, plus one.
            case N -> (value.n().length() + 1) / 2 + 1;
            case B -> value.b().asByteBuffer().remaining();
            case BOOL -> 1;
            // A map has an overhead of three bytes, plus one for each entry.
            case M -> 3 + value.m().size() + size(value.m());
            default -> throw new IllegalArgumentException("no size is known for " + value.type());
        };
    }

    private static int utf8Length(String text) {
        return text.getBytes(StandardCharsets.UTF_8).length;
    }

    public String sortKey() {
        return text(ItemKeys.SK);
    }

    public boolean has(String name) {
        return attributes.containsKey(name);
    }

    public String text(String name) {
        return typed(name, attribute(name).s(), "text");
    }

    public long number(String name) {
        return number(name, attribute(name).n());
    }

    /** Returns a number attribute that must fit into 32 bits. */
    public int integer(String name) {
        long number = number(name);
        if (number != (int) number) {
            throw corrupt(name, "is beyond 32 bits: " + number, null);
        }
        return (int) number;
    }

    public boolean flag(String name) {
        return typed(name, attribute(name).bool(), "a boolean");
    }

    /** Returns a binary attribute, if the item has it. */
    public Optional<byte[]> bytes(String name) {
        return has(name)
                ? Optional.of(typed(name, attribute(name).b(), "binary").asByteArray())
                : Optional.empty();
    }

    Map<String, AttributeValue> map(String name) {
        return typed(name, attribute(name).hasM() ? attribute(name).m() : null, "a map");
    }

    /**
     * Returns a map attribute as an item. The result inherits this item's key, so that error messages can identify the
     * stored item.
     */
    public Item item(String name) {
        Item inner = of(text(ItemKeys.PK), sortKey());
        inner.attributes.putAll(map(name));
        return inner;
    }

    /** Returns a list of maps as items. */
    public List<Item> items(String name) {
        return list(name, Item::item);
    }

    /** Returns a list attribute, and converts each element with a getter such as {@code Item::text}. */
    public <T> List<T> list(String name, BiFunction<Item, String, T> element) {
        List<T> elements = new ArrayList<>();
        for (AttributeValue value :
                typed(name, attribute(name).hasL() ? attribute(name).l() : null, "a list")) {
            elements.add(element.apply(of(text(ItemKeys.PK), sortKey()).with(name, value), name));
        }
        return elements;
    }

    private <T> T typed(String name, @Nullable T value, String type) {
        if (value == null) {
            throw corrupt(name, "is not " + type, null);
        }
        return value;
    }

    /** Returns the enum constant that an attribute names, and throws if this build does not know the name. */
    public <E extends Enum<E>> E constant(String name, Class<E> type) {
        try {
            return Enum.valueOf(type, text(name));
        } catch (IllegalArgumentException e) {
            throw corrupt(name, "is '" + text(name) + "', which this build does not know", e);
        }
    }

    /** Parses a number that was taken from an attribute. {@code name} is only used in the error message. */
    public long number(String name, @Nullable String digits) {
        try {
            return Long.parseLong(digits == null ? "" : digits);
        } catch (NumberFormatException e) {
            throw corrupt(name, "holds no whole number", e);
        }
    }

    /** Creates an exception that names the item and the attribute, and says what is wrong with the attribute. */
    public StoreException.Corrupt corrupt(String name, String what, @Nullable Throwable cause) {
        return new StoreException.Corrupt(
                "item " + key() + ": attribute " + name + " " + what + "; inspect it before you change anything",
                cause);
    }

    /** Runs a parser on this item. If a constructor rejects the values, the item is reported as corrupt. */
    public <T> T parse(Supplier<T> parser) {
        try {
            return parser.get();
        } catch (IllegalArgumentException | DateTimeException e) {
            throw new StoreException.Corrupt(
                    "item " + key() + " is inconsistent: " + e.getMessage() + "; inspect it before you change anything",
                    e);
        }
    }

    private String key() {
        return keyPart(ItemKeys.PK) + " " + keyPart(ItemKeys.SK);
    }

    private @Nullable String keyPart(String name) {
        AttributeValue value = attributes.get(name);
        return value == null ? null : value.s();
    }

    private AttributeValue attribute(String name) {
        AttributeValue value = attributes.get(name);
        if (value == null) {
            throw corrupt(name, "is missing", null);
        }
        return value;
    }
}
