package dev.shelfmark.tool.cli.console;

import dev.shelfmark.tool.cli.failure.OutputNotWritten;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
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

    private final OutputFormat format;
    private final PrintWriter out;
    private final List<Column> columns;
    private final List<Integer> shown;
    private final AlignedText aligned;
    private @Nullable Comparator<List<@Nullable Object>> order;
    private Table buffered;
    private long rows;
    private boolean abandoned;
    private boolean complete;

    /** Creates a writer that shows every column unformatted. */
    public RowWriter(OutputFormat format, PrintWriter out, String... columns) {
        this(format, View.DEFAULT, out, Arrays.stream(columns).map(Column::of).toList());
    }

    RowWriter(OutputFormat format, View view, PrintWriter out, List<Column> columns) {
        this.format = format;
        this.out = out;
        this.columns = List.copyOf(columns);
        this.shown = view.positions(columns, true);
        this.aligned = new AlignedText(out, view, columns);
        this.buffered = new Table(columns);
    }

    /** Sorts the rows of text output, in batches of 10,000. JSON and CSV keep the order of the calls. */
    public RowWriter sortedBy(Comparator<List<@Nullable Object>> by) {
        order = by;
        return this;
    }

    /** Adds a row, with one value per column. */
    public void row(@Nullable Object... values) {
        buffered.row(values);
        rows++;
        if (rows % ALIGNED_TOGETHER == 0 && out.checkError()) {
            // PrintWriter reports no errors, so without this check a long listing would go on after its reader has
            // gone.
            throw ToolFailure.usage(OutputNotWritten.MESSAGE);
        }
        switch (format) {
            case TABLE -> {
                if (buffered.rows().size() == (order == null ? ALIGNED_TOGETHER : SORTED_TOGETHER)) {
                    printAligned();
                }
            }
            case JSON -> {
                out.println(rows == 1 ? "[" : ",");
                out.print(Json.pretty(buffered.only(shown).objects().get(0))
                        .indent(2)
                        .stripTrailing());
                buffered = new Table(columns);
            }
            case CSV -> {
                new CommaSeparated(buffered.only(shown)).print(out, rows == 1);
                buffered = new Table(columns);
            }
        }
    }

    /** Prints nothing for an empty table, for callers that report that in words. */
    public void abandon() {
        abandoned = true;
    }

    /** The number of rows so far. */
    public long rows() {
        return rows;
    }

    private void printAligned() {
        List<List<@Nullable Object>> sorted = new ArrayList<>(buffered.rows());
        if (order != null) {
            sorted.sort(order);
        }
        aligned.print(sorted);
        buffered = new Table(columns);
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
                        out.println("(0 rows)");
                    }
                }
                case JSON -> out.println(rows == 0 ? "[ ]" : complete ? "\n]" : "");
                case CSV -> {
                    if (rows == 0) {
                        new CommaSeparated(buffered.only(shown)).print(out, true);
                    }
                }
            }
        }
        out.flush();
    }
}
