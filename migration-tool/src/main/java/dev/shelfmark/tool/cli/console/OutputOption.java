package dev.shelfmark.tool.cli.console;

import dev.shelfmark.tool.cli.failure.ToolFailure;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Option;

/** The output options of commands that print tables. */
public final class OutputOption {

    @Option(
            names = "--output",
            paramLabel = "FORM",
            defaultValue = "table",
            description =
                    "${COMPLETION-CANDIDATES}; the default is ${DEFAULT-VALUE}. JSON and CSV have every column and"
                            + " exact values.")
    private OutputFormat output = OutputFormat.TABLE;

    @Option(names = "--wide", description = "Show every column, with one line for each row.")
    private boolean wide;

    @Option(
            names = "--columns",
            paramLabel = "NAME",
            split = ",",
            description = "Show only these columns, by their names in JSON, separated by commas.")
    private List<String> columns = new ArrayList<>();

    @Option(names = "--raw", description = "Show exact bytes, milliseconds and times in the table.")
    private boolean raw;

    public boolean isTable() {
        return output == OutputFormat.TABLE;
    }

    /** Fails if {@code --columns} names an unknown column. Call it before doing any work. */
    public void require(List<Column> all) {
        view().positions(all, true);
    }

    public void print(Table table, PrintWriter out) {
        rows(out, table.columns()).printAll(table.rows());
    }

    /** Opens a writer that prints a table row by row. */
    public RowWriter rows(PrintWriter out, List<Column> all) {
        return new RowWriter(output, view(), out, all);
    }

    private View view() {
        if (wide && !columns.isEmpty()) {
            throw ToolFailure.usage("give either --wide or --columns");
        }
        return new View(wide, columns, raw);
    }
}
