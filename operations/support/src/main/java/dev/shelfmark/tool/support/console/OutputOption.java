package dev.shelfmark.tool.support.console;

import dev.shelfmark.tool.support.console.Column.Form;
import dev.shelfmark.tool.support.failure.CommandException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Option;

/** The output options of commands that print tables. */
public final class OutputOption {

    enum Format {
        TABLE,
        JSON,
        CSV
    }

    @Option(
            names = "--output",
            paramLabel = "FORM",
            defaultValue = "table",
            description =
                    "${COMPLETION-CANDIDATES}; the default is ${DEFAULT-VALUE}. JSON and CSV have every column and"
                            + " exact values.")
    Format format = Format.TABLE;

    @Option(names = "--wide", description = "Show more columns, and keep each row on one line.")
    private boolean wide;

    @Option(
            names = "--columns",
            paramLabel = "NAME",
            split = ",",
            description = "Show only these columns, by their names in JSON, separated by commas.")
    private List<String> columns = new ArrayList<>();

    /** Returns whether the output is for people rather than programs. */
    public boolean isTable() {
        return format == Format.TABLE;
    }

    /** Whether columns may be hidden or moved to make the table fit the width of a line. */
    boolean fitsToWidth() {
        return isTable() && !wide && columns.isEmpty();
    }

    /**
     * Returns the columns to show, and fails if {@code --columns} names an unknown one. Call this before any lengthy
     * work, so that a mistake is reported early.
     */
    public <R> List<Column<R>> require(List<Column<R>> all) {
        if (columns.isEmpty()) {
            return all.stream()
                    .filter(column -> !fitsToWidth() || !column.is(Form.WIDE))
                    .toList();
        } else if (wide) {
            throw CommandException.usage("give either --wide or --columns");
        }
        return columns.stream().map(name -> named(name.strip(), all)).toList();
    }

    private static <R> Column<R> named(String name, List<Column<R>> all) {
        List<String> names = all.stream().map(Column::name).toList();
        return all.stream()
                .filter(column -> column.name().equalsIgnoreCase(name))
                .findAny()
                .orElseThrow(() -> CommandException.usage(
                        "--columns: there is no column '" + name + "'" + CommandException.didYouMean(name, names, ".")
                                + " The columns are " + String.join(", ", names)));
    }

    /** Opens a table that is printed row by row. */
    public <R> Table<R> table(List<Column<R>> all, PrintWriter out) {
        return new Table<>(this, require(all), out);
    }

    /** Prints a whole table. */
    public <R> void print(List<Column<R>> all, List<R> rows, PrintWriter out) {
        try (Table<R> table = table(all, out)) {
            rows.forEach(table::add);
            table.complete();
        }
    }
}
