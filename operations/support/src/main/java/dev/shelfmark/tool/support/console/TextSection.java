package dev.shelfmark.tool.support.console;

import dev.shelfmark.tool.support.console.Column.Form;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Lays out and prints one section of a {@link Table} in text form, which is a run of rows under one line of headings.
 * To keep the rows narrow, each column goes to one of four places:
 *
 * <ul>
 *   <li>A <em>shared</em> column has the same value in every row, and is printed once above the headings.
 *   <li>An ordinary column is printed in each row.
 *   <li>An <em>overflow</em> column does not fit the terminal, and is printed with a label below each row.
 *   <li>A <em>note</em> is long text, and is wrapped on lines of its own below each row.
 * </ul>
 *
 * <p>For example, if the topic is shared and the time does not fit, a section looks like this:
 *
 * <pre>
 * topic: orders
 * PARTITION  SEGMENTS
 *         0        13
 *     newest (UTC): 2026-12-28 05:01
 * </pre>
 *
 * <p>With {@code --wide} or {@code --columns}, all columns stay in the rows. Numbers are aligned to the right.
 */
final class TextSection<R> {

    private static final String GAP = "  ";
    private static final String WIDE_GAP = "   ";
    private static final String INDENT = "    ";

    private final PrintWriter out;
    private final R first;
    private final List<Column<R>> shared = new ArrayList<>();
    private final List<Column<R>> notes = new ArrayList<>();

    /** The columns that do not fit the terminal's width. They are printed with their labels, below each row. */
    private final List<Column<R>> overflow = new ArrayList<>();

    private final List<Column<R>> numbers = new ArrayList<>();

    /** The ordinary columns, in their order, each with the width of its longest text so far. */
    private final Map<Column<R>, Integer> widths = new LinkedHashMap<>();

    private boolean hasPrintedHeadings;

    /**
     * Decides where each column goes.
     *
     * @param rows the section's first rows, which determine the layout. There must be at least one
     */
    TextSection(OutputOption options, List<Column<R>> columns, List<R> rows, PrintWriter out) {
        this.out = out;
        this.first = rows.get(0);
        for (Column<R> column : columns) {
            // At least one column stays in the rows.
            boolean movable = options.fitsToWidth() && shared.size() < columns.size() - 1;
            if (movable && isShared(column, rows)) {
                shared.add(column);
            } else if (movable && column.is(Form.NOTE)) {
                notes.add(column);
            } else {
                widths.put(column, column.title().length());
            }
            if (column.is(Form.ZERO_PADDED)
                    || rows.stream().map(column.getter()).allMatch(value -> value == null || value instanceof Number)) {
                numbers.add(column);
            }
        }
        if (options.fitsToWidth()) {
            widen(rows);
            fitTo(Terminal.widthOf(out));
        }
    }

    /**
     * Moves columns to the overflow until the rows fit, starting with the widest text column and leaving numbers until
     * last. The first column always stays, because it identifies the row.
     */
    private void fitTo(int lineWidth) {
        List<Column<R>> inOrder = List.copyOf(widths.keySet());
        while (widths.size() > 1 && rowWidth() > lineWidth) {
            Column<R> widest = widths.keySet().stream()
                    .skip(1)
                    .max(Comparator.comparing((Column<R> column) -> !numbers.contains(column))
                            .thenComparing(column -> widths.getOrDefault(column, 0)))
                    .orElseThrow();
            widths.remove(widest);
        }
        inOrder.stream().filter(column -> !widths.containsKey(column)).forEach(overflow::add);
    }

    private int rowWidth() {
        return widths.values().stream().mapToInt(width -> width + GAP.length()).sum() - GAP.length();
    }

    /** Makes room for the rows, and returns the texts of their ordinary columns. */
    private List<String[]> widen(List<R> rows) {
        List<String[]> texts = Stream.generate(() -> new String[widths.size()])
                .limit(rows.size())
                .toList();
        int place = 0;
        for (Map.Entry<Column<R>, Integer> column : widths.entrySet()) {
            int width = column.getValue();
            for (int row = 0; row < rows.size(); row++) {
                String text = text(column.getKey(), rows.get(row));
                texts.get(row)[place] = text;
                width = Math.max(width, text.length());
            }
            column.setValue(width);
            place++;
        }
        return texts;
    }

    /** Whether a column is printed once above the headings, which requires the same value in all rows. */
    private boolean isShared(Column<R> column, List<R> rows) {
        if (!rows.stream().allMatch(row -> column.same(first, row))) {
            return false;
        }
        if (column.json(first) == null || column.is(Form.GROUP)) {
            return true;
        }
        // A single row would lose all of its columns, and a count or size above the rows would look like their total.
        boolean isAmount = (column.is(Form.COUNT) || column.is(Form.BYTES))
                && !column.exact(first).equals("0");
        return rows.size() > 1 && !isAmount;
    }

    /** Whether a row can be added to this section, because it has the shared values that were printed above it. */
    boolean holds(R row) {
        return shared.stream().allMatch(column -> column.same(first, row));
    }

    void print(List<R> rows) {
        List<String[]> texts = widen(rows);
        int[] padded = widths.entrySet().stream()
                .mapToInt(column -> numbers.contains(column.getKey()) ? column.getValue() : -column.getValue())
                .toArray();
        if (!hasPrintedHeadings) {
            hasPrintedHeadings = true;
            Formats.wrap(out, "", 0, WIDE_GAP, labelled(shared, first));
            printLine(widths.keySet().stream().map(Column::title).toArray(String[]::new), padded);
        }
        for (int i = 0; i < rows.size(); i++) {
            R row = rows.get(i);
            printLine(texts.get(i), padded);
            if (!overflow.isEmpty()) {
                Formats.wrap(out, INDENT, INDENT.length(), WIDE_GAP, labelled(overflow, row));
            }
            notes.forEach(note -> Formats.wrap(out, INDENT + label(note), 2 * INDENT.length(), " ", text(note, row)));
        }
        out.flush();
    }

    private String labelled(List<Column<R>> columns, R row) {
        return columns.stream()
                .filter(column -> column.json(row) != null && !text(column, row).isEmpty())
                .map(column -> label(column) + text(column, row))
                .collect(Collectors.joining(WIDE_GAP));
    }

    private String label(Column<R> column) {
        return column.title().toLowerCase(Locale.ROOT).replace("(utc)", "(UTC)") + ": ";
    }

    /** As in {@code printf}, a negative width aligns its text to the left. */
    private void printLine(String[] texts, int[] padded) {
        StringBuilder line = new StringBuilder();
        for (int i = 0; i < texts.length; i++) {
            String padding = " ".repeat(Math.abs(padded[i]) - texts[i].length());
            line.append(padded[i] > 0 ? padding : "")
                    .append(texts[i])
                    .append(padded[i] > 0 ? "" : padding)
                    .append(GAP);
        }
        Terminal.showRow(out, line.toString().stripTrailing());
    }

    /** A value on one line: line breaks, such as those in a note, become spaces. */
    private String text(Column<R> column, R row) {
        String text = column.rounded(row);
        return EscapingWriter.isPrintableAscii(text) ? text : EscapingWriter.oneLine(text.replaceAll("\\R", " "));
    }
}
