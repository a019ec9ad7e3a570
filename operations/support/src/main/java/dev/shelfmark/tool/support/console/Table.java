package dev.shelfmark.tool.support.console;

import dev.shelfmark.tool.support.console.Column.Form;
import dev.shelfmark.tool.support.failure.CommandException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Prints a table of any length row by row, in bounded memory. Text output fits its columns to the first rows, and
 * widens them when wider values follow.
 *
 * <p>Call {@link #complete()} after the last row. Otherwise, {@link #close()} leaves JSON unterminated and prints no
 * headings for an empty table, so that a partial result cannot be mistaken for a complete one.
 */
public final class Table<R> implements AutoCloseable {

    private static final int ALIGNED_TOGETHER = 500;
    private static final int SORTED_TOGETHER = 10_000;

    /**
     * Matches values that a spreadsheet would run as formulas. Ids, names and keys that merely begin with a minus are
     * harmless, and are not quoted.
     */
    private static final Pattern FORMULA = Pattern.compile("\\s*([=+@]|-[\\w./ -]*+.)", Pattern.DOTALL);

    private final OutputOption options;
    private final List<Column<R>> columns;
    private final PrintWriter out;
    private final List<R> buffered = new ArrayList<>();
    private @Nullable Comparator<R> order;
    private @Nullable TextSection<R> section;
    private long rows;
    private boolean complete;

    Table(OutputOption options, List<Column<R>> columns, PrintWriter out) {
        this.options = options;
        this.columns = columns;
        this.out = out;
    }

    /** Sorts the rows of text output, in batches of 10,000. JSON and CSV keep the order of the calls. */
    public Table<R> sortedBy(Comparator<R> by) {
        order = by;
        return this;
    }

    /** Adds a row, which must not change afterwards. */
    public void add(R row) {
        rows++;
        // PrintWriter swallows errors, so without this check a long listing would continue after its reader has gone.
        if (rows % ALIGNED_TOGETHER == 0 && out.checkError()) {
            throw CommandException.outputLost();
        }
        switch (options.format) {
            case TABLE -> {
                buffered.add(row);
                if (buffered.size() == (order == null ? ALIGNED_TOGETHER : SORTED_TOGETHER)) {
                    printAligned();
                }
            }
            case JSON -> {
                Map<String, @Nullable Object> object = new LinkedHashMap<>();
                columns.forEach(column -> object.put(column.name(), column.json(row)));
                out.println(rows == 1 ? "[" : ",");
                out.print(Json.pretty(object).indent(2).stripTrailing());
            }
            case CSV -> {
                if (rows == 1) {
                    printCsv(Column::name);
                }
                printCsv(column -> column.exact(row));
            }
        }
    }

    private void printCsv(Function<Column<R>, String> texts) {
        out.print(columns.stream().map(texts).map(Table::csv).collect(Collectors.joining(",", "", "\r\n")));
    }

    private static String csv(String value) {
        String text = FORMULA.matcher(value).lookingAt() ? "'" + value : value;
        boolean special = text.chars().anyMatch(c -> c == ',' || c == '"' || c == '\n' || c == '\r');
        return special ? '"' + text.replace("\"", "\"\"") + '"' : text;
    }

    /** The number of rows so far. */
    public long rows() {
        return rows;
    }

    /**
     * Prints the buffered rows as text. Values that all rows share are printed once, above a {@link TextSection}, and a
     * new section begins whenever one of those values changes.
     */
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

    private boolean sameGroup(R one, R other) {
        return !options.fitsToWidth()
                || columns.stream().allMatch(column -> !column.is(Form.GROUP) || column.same(one, other));
    }

    private void printGroup(List<R> group) {
        if (section == null || !group.stream().allMatch(section::holds)) {
            if (section != null) {
                out.println();
            }
            section = new TextSection<>(options, columns, group, out);
        }
        section.print(group);
    }

    /** Marks the table as complete. */
    public void complete() {
        complete = true;
    }

    /** Prints the buffered rows, and the end of the table if it is complete. */
    @Override
    public void close() {
        printAligned();
        if (rows == 0 && complete) {
            switch (options.format) {
                case TABLE ->
                    out.println(columns.stream().map(Column::title).collect(Collectors.joining("  ")) + "\n(0 rows)");
                case JSON -> out.println("[ ]");
                case CSV -> printCsv(Column::name);
            }
        } else if (rows > 0 && options.format == OutputOption.Format.JSON) {
            out.println(complete ? "\n]" : "");
        }
        out.flush();
    }
}
