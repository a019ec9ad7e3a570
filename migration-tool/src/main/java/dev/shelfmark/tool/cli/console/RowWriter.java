package dev.shelfmark.tool.cli.console;

import dev.shelfmark.tool.cli.failure.ToolFailure;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Prints a table of any length row by row, in bounded memory. Text output fits its columns to the first rows and widens
 * them when wider values follow.
 *
 * <p>Call {@link #complete()} after the last row. Without it, {@link #close()} leaves JSON unterminated and prints no
 * headings for an empty table, so that a partial result does not pass for a complete one.
 */
public final class RowWriter implements AutoCloseable {

    private static final int ALIGNED_TOGETHER = 500;
    private static final int SORTED_TOGETHER = 10_000;

    /** What a spreadsheet would run. Ids, names and keys that begin with a minus can call nothing, and stay exact. */
    private static final Pattern FORMULA = Pattern.compile("\\s*([=+@]|-[\\w./ -]*+.)", Pattern.DOTALL);

    private final OutputFormat format;
    private final PrintWriter out;
    private final List<Column> columns;
    private final List<Integer> shown;
    private final View view;
    private final List<List<@Nullable Object>> buffered = new ArrayList<>();
    private @Nullable Comparator<List<@Nullable Object>> order;
    private @Nullable TextSection section;
    private long rows;
    private boolean abandoned;
    private boolean complete;

    RowWriter(OutputFormat format, View view, PrintWriter out, List<Column> columns) {
        this.format = format;
        this.out = out;
        this.columns = List.copyOf(columns);
        this.shown = view.positions(columns, true);
        this.view = view;
    }

    /** Sorts the rows of text output, in batches of 10,000. JSON and CSV keep the order of the calls. */
    public RowWriter sortedBy(Comparator<List<@Nullable Object>> by) {
        order = by;
        return this;
    }

    /** Adds a row, with one value per column. */
    public void row(@Nullable Object... values) {
        if (values.length != columns.size()) {
            throw new IllegalArgumentException(values.length + " values for the columns " + columns);
        }
        add(new ArrayList<>(Arrays.asList(values)));
    }

    void printAll(List<List<@Nullable Object>> all) {
        all.forEach(this::add);
        complete();
        close();
    }

    private void add(List<@Nullable Object> row) {
        rows++;
        // PrintWriter throws nothing, so a long listing would go on after its reader has gone.
        if (rows % ALIGNED_TOGETHER == 0 && out.checkError()) {
            throw ToolFailure.outputLost();
        }
        switch (format) {
            case TABLE -> {
                buffered.add(row);
                if (buffered.size() == (order == null ? ALIGNED_TOGETHER : SORTED_TOGETHER)) {
                    printAligned();
                }
            }
            case JSON -> {
                out.println(rows == 1 ? "[" : ",");
                out.print(Json.pretty(object(row)).indent(2).stripTrailing());
            }
            case CSV -> {
                if (rows == 1) {
                    printCsv(position -> columns.get(position).name());
                }
                printCsv(position -> Objects.toString(row.get(position), ""));
            }
        }
    }

    /** A row as a JSON object. Values other than cells, numbers and booleans become strings. */
    private Map<String, @Nullable Object> object(List<@Nullable Object> row) {
        Map<String, @Nullable Object> object = new LinkedHashMap<>();
        for (int position : shown) {
            Object value = row.get(position);
            if (value instanceof Cell cell) {
                value = cell.json();
            } else if (value != null && !(value instanceof Number || value instanceof Boolean)) {
                value = value.toString();
            }
            object.put(columns.get(position).name(), value);
        }
        return object;
    }

    private void printCsv(Function<Integer, String> texts) {
        out.print(shown.stream().map(texts).map(RowWriter::csv).collect(Collectors.joining(",", "", "\r\n")));
    }

    private static String csv(String value) {
        String text = FORMULA.matcher(value).lookingAt() ? "'" + value : value;
        boolean special = text.chars().anyMatch(c -> c == ',' || c == '"' || c == '\n' || c == '\r');
        return special ? '"' + text.replace("\"", "\"\"") + '"' : text;
    }

    /** Prints nothing for an empty table, for callers that report that in words. */
    public void abandon() {
        abandoned = true;
    }

    /** The number of rows so far. */
    public long rows() {
        return rows;
    }

    /** Values that all rows of a section share are printed once above it. Other values start a new section. */
    private void printAligned() {
        if (order != null) {
            buffered.sort(order);
        }
        int from = 0;
        for (int to = 1; to <= buffered.size(); to++) {
            if (to == buffered.size() || !sameGroup(buffered.get(from), buffered.get(to))) {
                printGroup(buffered.subList(from, to));
                from = to;
            }
        }
        buffered.clear();
    }

    private boolean sameGroup(List<@Nullable Object> one, List<@Nullable Object> other) {
        return !view.fitted()
                || shown.stream()
                        .filter(position -> columns.get(position).form() == Column.Form.GROUP)
                        .allMatch(position -> Objects.equals(one.get(position), other.get(position)));
    }

    private void printGroup(List<List<@Nullable Object>> group) {
        if (section == null || !section.holds(group)) {
            if (section != null) {
                out.println();
            }
            section = new TextSection(view, columns, group);
        }
        section.print(out, group);
    }

    /** Marks the table as complete. */
    public void complete() {
        complete = true;
    }

    /** Prints the buffered rows, and the end of the table if it is complete. */
    @Override
    public void close() {
        if (rows > 0 || (complete && !abandoned)) {
            switch (format) {
                case TABLE -> {
                    printAligned();
                    if (rows == 0) {
                        printGroup(buffered);
                        out.println("(0 rows)");
                    }
                }
                case JSON -> out.println(rows == 0 ? "[ ]" : complete ? "\n]" : "");
                case CSV -> {
                    if (rows == 0) {
                        printCsv(position -> columns.get(position).name());
                    }
                }
            }
        }
        out.flush();
    }
}
