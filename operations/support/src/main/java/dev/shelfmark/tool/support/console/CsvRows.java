package dev.shelfmark.tool.support.console;

import dev.shelfmark.tool.support.console.Column.Form;
import java.io.PrintWriter;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Prints a table as CSV, in the form of RFC 4180. */
final class CsvRows<R> implements RowWriter<R> {

    /**
     * Matches values that a spreadsheet would run as formulas. Ids, names and keys that merely begin with a minus are
     * harmless, and are not quoted.
     */
    private static final Pattern FORMULA = Pattern.compile("\\s*([=+@]|-[\\w./ -]*+.)", Pattern.DOTALL);

    private final List<Column<R>> columns;
    private final PrintWriter out;
    private boolean hasHeader;

    /** The last row's values and their cells. Most columns of a long listing repeat their value, and keep their cell. */
    private final @Nullable Object[] values;

    private final String[] cells;

    CsvRows(List<Column<R>> columns, PrintWriter out) {
        this.columns = columns;
        this.out = out;
        this.values = new Object[columns.size()];
        this.cells = new String[columns.size()];
        Arrays.fill(cells, "");
    }

    @Override
    public void add(R row) {
        if (!hasHeader) {
            hasHeader = true;
            printHeader();
        }
        for (int i = 0; i < cells.length; i++) {
            Column<R> column = columns.get(i);
            Object value = column.getter().apply(row);
            if (!Objects.equals(value, values[i])) {
                values[i] = value;
                cells[i] = cell(column, value);
            }
        }
        print(cells);
    }

    @Override
    public void end(boolean isEmpty, boolean isComplete) {
        if (isEmpty && isComplete) {
            printHeader();
        }
    }

    private void printHeader() {
        print(columns.stream().map(column -> cell(column, column.name())).toArray(String[]::new));
    }

    private void print(String[] ofLine) {
        out.write(String.join(",", ofLine) + "\r\n");
    }

    private static String cell(Column<?> column, @Nullable Object value) {
        String text = Column.text(value);
        if (value instanceof Number || value instanceof Instant) {
            return text;
        }
        String inert = isFormula(text) && !column.is(Form.GENERATED) ? "'" + text : text;
        return needsQuotes(inert) ? '"' + inert.replace("\"", "\"\"") + '"' : inert;
    }

    /** Nearly all values begin with a letter or a digit, and are spared the regular expression. */
    private static boolean isFormula(String text) {
        return !text.isEmpty()
                && !Character.isLetterOrDigit(text.charAt(0))
                && FORMULA.matcher(text).lookingAt();
    }

    private static boolean needsQuotes(String text) {
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (c == ',' || c == '"' || c == '\n' || c == '\r') {
                return true;
            }
        }
        return false;
    }
}
