package dev.shelfmark.tool.support.console;

import dev.shelfmark.tool.support.console.Column.Form;
import java.io.PrintWriter;
import java.util.List;
import java.util.function.Function;
import java.util.regex.Pattern;

/** Prints a table as CSV, in the form of RFC 4180. */
final class CsvRows<R> implements RowWriter<R> {

    /**
     * Matches values that a spreadsheet would run as formulas. Ids, names and keys that merely begin with a minus are
     * harmless, and are not quoted.
     */
    private static final Pattern FORMULA = Pattern.compile("\\s*([=+@]|-[\\w./ -]*+.)", Pattern.DOTALL);

    private final List<Column<R>> columns;
    private final PrintWriter out;
    private final StringBuilder line = new StringBuilder();
    private boolean hasHeader;

    CsvRows(List<Column<R>> columns, PrintWriter out) {
        this.columns = columns;
        this.out = out;
    }

    @Override
    public void add(R row) {
        if (!hasHeader) {
            hasHeader = true;
            print(Column::name);
        }
        print(column -> column.exact(row));
    }

    @Override
    public void end(boolean isEmpty, boolean isComplete) {
        if (isEmpty && isComplete) {
            print(Column::name);
        }
    }

    private void print(Function<Column<R>, String> texts) {
        line.setLength(0);
        for (Column<R> column : columns) {
            String text = texts.apply(column);
            append(isFormula(text) && !column.is(Form.GENERATED) ? "'" + text : text);
            line.append(',');
        }
        line.setLength(line.length() - 1);
        out.write(line.append("\r\n").toString());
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

    private void append(String text) {
        if (needsQuotes(text)) {
            line.append('"').append(text.replace("\"", "\"\"")).append('"');
        } else {
            line.append(text);
        }
    }
}
