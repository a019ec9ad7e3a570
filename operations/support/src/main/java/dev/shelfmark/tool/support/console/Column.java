package dev.shelfmark.tool.support.console;

import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.StringJoiner;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A column of a {@link Table}.
 *
 * @param name the column's name in JSON, in CSV and for {@code --columns}, such as {@code changedBy}
 * @param title the column's heading in text output
 * @param getter extracts the value from a row. A null value is printed as an empty cell
 */
public record Column<R>(String name, String title, Function<R, @Nullable Object> getter, Set<Form> forms) {

    /** How a column is shown. */
    public enum Form {
        /** Numbers with thousands separators. */
        COUNT,
        /** Bytes, with a unit. */
        BYTES,
        /** Instants to the second, in UTC. */
        TIME,
        /** Instants to the day, in UTC. */
        DATE,
        /** Milliseconds, with a unit. */
        DURATION,
        /** Digits, without their leading zeros. */
        ZERO_PADDED,
        /** Long text, printed below the row on lines of its own. */
        NOTE,
        /** Printed once above the rows that share it. A new value starts a new section. */
        GROUP,
        /** A value that the command has encoded itself, such as base64. CSV never takes it for somebody's formula. */
        GENERATED,
        /** Shown only with {@code --wide}. */
        WIDE
    }

    /** Creates a column whose heading is derived from its name, such as {@code CHANGED BY} from {@code changedBy}. */
    public static <R> Column<R> of(String name, Function<R, @Nullable Object> getter, Form... forms) {
        String words = name.replaceAll("(?<=[a-z])(?=[A-Z])", " ").toUpperCase(Locale.ROOT);
        Set<Form> all = Set.of(forms);
        return titled(
                name, all.contains(Form.TIME) || all.contains(Form.DATE) ? words + " (UTC)" : words, getter, forms);
    }

    /** Creates a column whose title in tables differs from its name in JSON and CSV. */
    public static <R> Column<R> titled(String name, String title, Function<R, @Nullable Object> getter, Form... forms) {
        return new Column<>(name, title, getter, Set.of(forms));
    }

    boolean is(Form form) {
        return forms.contains(form);
    }

    /** Whether two rows have the same value. */
    boolean same(R one, R other) {
        return Objects.equals(getter.apply(one), getter.apply(other));
    }

    /** The value for JSON output. Everything except lists, numbers, booleans and null is converted to a string. */
    @Nullable
    Object json(R row) {
        Object value = getter.apply(row);
        return value == null || isPlain(value) || value instanceof List ? value : text(value);
    }

    /** Nearly all values are plain. Ask this first, because Java takes much longer to find that a value is no list. */
    private static boolean isPlain(Object value) {
        return value instanceof String || value instanceof Number || value instanceof Boolean;
    }

    /** The exact value as text. Spaces separate the elements of a list. */
    String exact(R row) {
        return text(getter.apply(row));
    }

    /** Like {@link #exact}, for a value that has already been taken from its row. */
    static String text(@Nullable Object value) {
        if (value == null || isPlain(value)) {
            return Objects.toString(value, "");
        } else if (value instanceof List<?> list) {
            StringJoiner joined = new StringJoiner(" ");
            list.forEach(element -> joined.add(text(element)));
            return joined.toString();
        }
        return value instanceof Instant instant ? Formats.exact(instant) : value.toString();
    }

    /** The value in human-readable form, which may be rounded. */
    String rounded(R row) {
        Object value = getter.apply(row);
        if (value instanceof Instant instant) {
            return is(Form.DATE) ? Formats.day(instant).toString() : Formats.TIME.format(instant);
        } else if (value instanceof Number number && is(Form.COUNT)) {
            return Formats.count(number.longValue());
        } else if (value instanceof Number number && is(Form.BYTES)) {
            return Formats.bytes(number.longValue());
        } else if (value instanceof String digits && is(Form.ZERO_PADDED)) {
            return digits.isEmpty() ? digits : Long.toString(Long.parseLong(digits));
        }
        return value instanceof Number number && is(Form.DURATION) ? Formats.duration(number.longValue()) : text(value);
    }
}
