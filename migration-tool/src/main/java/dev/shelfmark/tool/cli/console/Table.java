package dev.shelfmark.tool.cli.console;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Rows with named columns. A value is a string, number, boolean, instant, {@link Cell}, or null, which is printed as
 * nothing.
 */
public final class Table {

    private final List<Column> columns;
    private final List<List<@Nullable Object>> rows = new ArrayList<>();

    /** Creates an empty table. Column names are JSON field names, such as {@code changedBy}. */
    public Table(String... columns) {
        this(Arrays.stream(columns).map(Column::of).toList());
    }

    public Table(List<Column> columns) {
        this.columns = List.copyOf(columns);
    }

    /** Adds a row, with one value per column. */
    public Table row(@Nullable Object... values) {
        if (values.length != columns.size()) {
            throw new IllegalArgumentException(values.length + " values for the columns " + columns);
        }
        rows.add(Collections.unmodifiableList(new ArrayList<>(Arrays.asList(values))));
        return this;
    }

    public List<Column> columns() {
        return columns;
    }

    public List<List<@Nullable Object>> rows() {
        return Collections.unmodifiableList(rows);
    }

    /** Returns a table with only the columns at these positions, in this order. */
    Table only(List<Integer> positions) {
        Table table = new Table(positions.stream().map(columns::get).toList());
        rows.forEach(row -> {
            List<@Nullable Object> values = new ArrayList<>();
            positions.forEach(position -> values.add(row.get(position)));
            table.rows.add(values);
        });
        return table;
    }

    /** The rows as JSON objects. Values other than cells, numbers and booleans become strings. */
    public List<Map<String, @Nullable Object>> objects() {
        List<Map<String, @Nullable Object>> objects = new ArrayList<>();
        for (List<@Nullable Object> row : rows) {
            Map<String, @Nullable Object> object = new LinkedHashMap<>();
            for (int i = 0; i < columns.size(); i++) {
                object.put(columns.get(i).name(), json(row.get(i)));
            }
            objects.add(object);
        }
        return objects;
    }

    private static @Nullable Object json(@Nullable Object value) {
        if (value instanceof Cell cell) {
            return cell.json();
        }
        return value == null || value instanceof Number || value instanceof Boolean ? value : String.valueOf(value);
    }
}
