package dev.shelfmark.jdbc.partition;

import java.util.List;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.IntFunction;
import org.jdbi.v3.core.statement.SqlStatement;
import org.jspecify.annotations.Nullable;

/** Binds the fields of objects to the parameters of a statement, one parameter per column. */
public abstract class Columns<T> {

    private Columns() {}

    /** Binds one array per column, so that the statement's text does not depend on the number of rows. */
    public static <T> Columns<T> arrays(SqlStatement<?> statement, List<T> rows) {
        return new Columns<>() {
            @Override
            Columns<T> bind(
                    String name, Function<T, ? extends @Nullable Object> field, IntFunction<Object[]> newArray) {
                statement.bind(name, rows.stream().map(field).toArray(newArray));
                return this;
            }
        };
    }

    /** Binds a single row, with one scalar value per column. */
    static <T> Columns<T> values(SqlStatement<?> statement, T row) {
        return new Columns<>() {
            @Override
            Columns<T> bind(
                    String name, Function<T, ? extends @Nullable Object> field, IntFunction<Object[]> newArray) {
                statement.bind(name, field.apply(row));
                return this;
            }
        };
    }

    public Columns<T> longs(String name, Function<T, Long> field) {
        return bind(name, field, Long[]::new);
    }

    public Columns<T> ints(String name, Function<T, @Nullable Integer> field) {
        return bind(name, field, Integer[]::new);
    }

    public Columns<T> flags(String name, Function<T, Boolean> field) {
        return bind(name, field, Boolean[]::new);
    }

    public Columns<T> texts(String name, Function<T, @Nullable String> field) {
        return bind(name, field, String[]::new);
    }

    public Columns<T> ids(String name, Function<T, @Nullable UUID> field) {
        return bind(name, field, UUID[]::new);
    }

    abstract Columns<T> bind(
            String name, Function<T, ? extends @Nullable Object> field, IntFunction<Object[]> newArray);
}
