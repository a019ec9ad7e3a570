package dev.shelfmark.tool.support.console;

import dev.shelfmark.tool.support.failure.CommandException;
import java.io.PrintWriter;
import java.util.Comparator;
import java.util.List;

/**
 * Prints a table of any length row by row, in bounded memory.
 *
 * <p>Call {@link #complete()} after the last row. Otherwise, {@link #close()} leaves JSON unterminated and prints no
 * headings for an empty table, so that a partial result cannot be mistaken for a complete one.
 */
public final class Table<R> implements AutoCloseable {

    private static final int ROWS_BETWEEN_CHECKS = 500;

    private final RowWriter<R> writer;
    private final PrintWriter out;
    private long rows;
    private boolean complete;

    Table(OutputOption options, List<Column<R>> columns, PrintWriter out) {
        this.out = out;
        this.writer = switch (options.format) {
            case TABLE -> new TextRows<>(options, columns, out);
            case JSON -> new JsonRows<>(columns, out);
            case CSV -> new CsvRows<>(columns, out);
        };
    }

    /** Sorts the rows of text output, in batches of 10,000. JSON and CSV keep the order of the calls. */
    public Table<R> sortedBy(Comparator<R> by) {
        if (writer instanceof TextRows<R> text) {
            text.sortBy(by);
        }
        return this;
    }

    /** Adds a row, which must not change afterwards. */
    public void add(R row) {
        rows++;
        // PrintWriter swallows errors, so without this check a long listing would continue after its reader has gone.
        if (rows % ROWS_BETWEEN_CHECKS == 0 && out.checkError()) {
            throw CommandException.outputLost();
        }
        writer.add(row);
    }

    /** The number of rows so far. */
    public long rows() {
        return rows;
    }

    /** Marks the table as complete. */
    public void complete() {
        complete = true;
    }

    /** Prints the buffered rows, and the end of the table if it is complete. */
    @Override
    public void close() {
        writer.end(rows == 0, complete);
        out.flush();
    }
}
