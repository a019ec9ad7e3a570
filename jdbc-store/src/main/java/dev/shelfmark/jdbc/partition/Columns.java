package dev.shelfmark.jdbc.partition;

import dev.shelfmark.jdbc.connection.Sql;
import java.util.List;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Binds a list of objects to a statement, as one array per column, so that the statement's text does not depend on
 * their number.
 *
 * @param single whether to bind the plain values of the only row instead of arrays
 */
public record Columns<T>(Sql sql, List<T> rows, boolean single) {

    public static <T> Columns<T> arrays(Sql sql, List<T> rows) {
        return new Columns<>(sql, rows, false);
    }

    public Columns<T> longs(String name, Function<T, Long> value) {
        return bind(name, value, Long[]::new);
    }

    public Columns<T> ints(String name, Function<T, @Nullable Integer> value) {
        return bind(name, value, Integer[]::new);
    }

    public Columns<T> flags(String name, Function<T, Boolean> value) {
        return bind(name, value, Boolean[]::new);
    }

    public Columns<T> texts(String name, Function<T, @Nullable String> value) {
        return bind(name, value, String[]::new);
    }

    public Columns<T> ids(String name, Function<T, @Nullable UUID> value) {
        return bind(name, value, UUID[]::new);
    }

    private Columns<T> bind(String name, Function<T, ? extends @Nullable Object> value, IntFunction<Object[]> array) {
        sql.bind(
                name,
                single ? value.apply(rows.get(0)) : rows.stream().map(value).toArray(array));
        return this;
    }
}
