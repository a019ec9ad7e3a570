package dev.shelfmark.tool.cli.console;

import dev.shelfmark.tool.cli.console.Column.Form;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/** A section of text output: rows under one heading, with numbers aligned to the right. */
final class TextSection {

    /** Where notes are wrapped. Values are never cut, so a line may be longer. */
    private static final int WIDTH = 120;

    private static final String GAP = "  ";
    private static final String INDENT = "    ";

    private final View view;
    private final List<Column> columns;
    private final Map<Integer, @Nullable Object> shared = new TreeMap<>();
    private final List<Integer> shown = new ArrayList<>();
    private final List<Integer> notes = new ArrayList<>();
    private final int[] widths;
    private final boolean[] right;
    private boolean begun;

    /** @param first the first rows, which decide the layout */
    TextSection(View view, List<Column> columns, List<List<@Nullable Object>> first) {
        this.view = view;
        this.columns = columns;
        this.widths = new int[columns.size()];
        this.right = new boolean[columns.size()];
        view.positions(columns, false).forEach(position -> place(position, first));
        for (int position : shown) {
            widths[position] = columns.get(position).title().length();
            right[position] = !first.isEmpty()
                    && first.stream().allMatch(row -> row.get(position) == null || row.get(position) instanceof Number);
        }
    }

    private void place(int position, List<List<@Nullable Object>> rows) {
        boolean last = shown.isEmpty() && notes.isEmpty() && position == columns.size() - 1;
        if (!view.fitted() || rows.isEmpty() || last) {
            shown.add(position);
            return;
        }
        Form form = columns.get(position).form();
        Object value = rows.get(0).get(position);
        boolean same = rows.stream().allMatch(row -> Objects.equals(row.get(position), value));
        if (same && (value == null || form == Form.GROUP || (rows.size() > 1 && !couldPassForTotal(form, value)))) {
            shared.put(position, value);
        } else {
            (form == Form.NOTE ? notes : shown).add(position);
        }
    }

    /** A count or size above the rows would look like their total. */
    private static boolean couldPassForTotal(Form form, Object value) {
        boolean measure = form == Form.COUNT || form == Form.BYTES;
        return measure && value instanceof Number number && number.longValue() != 0;
    }

    /** Whether the rows have the values that the section prints once for all its rows. */
    boolean holds(List<List<@Nullable Object>> rows) {
        return rows.stream()
                .allMatch(row -> shared.entrySet().stream()
                        .allMatch(entry -> Objects.equals(row.get(entry.getKey()), entry.getValue())));
    }

    void print(PrintWriter out, List<List<@Nullable Object>> rows) {
        for (int position : shown) {
            rows.forEach(row -> widths[position] =
                    Math.max(widths[position], text(row, position).length()));
        }
        if (!begun) {
            begun = true;
            printShared(out);
            line(out, position -> columns.get(position).title());
        }
        for (List<@Nullable Object> row : rows) {
            line(out, position -> text(row, position));
            notes.forEach(position -> note(out, position, text(row, position)));
        }
    }

    private void printShared(PrintWriter out) {
        List<String> pairs = new ArrayList<>();
        shared.forEach((position, value) -> {
            if (value != null) {
                pairs.add(columns.get(position).title().toLowerCase(Locale.ROOT).replace("(utc)", "(UTC)") + ": "
                        + text(value, position));
            }
        });
        if (!pairs.isEmpty()) {
            wrapped(out, "", "   ", pairs);
        }
    }

    private void note(PrintWriter out, int position, String text) {
        if (!text.isEmpty()) {
            String label = columns.get(position).title().toLowerCase(Locale.ROOT) + ": ";
            wrapped(out, INDENT + label, " ", List.of(text.split(" ")));
        }
    }

    private static void wrapped(PrintWriter out, String begin, String gap, List<String> parts) {
        String indent = " ".repeat(begin.isEmpty() ? 0 : INDENT.length() * 2);
        StringBuilder line = new StringBuilder(begin);
        boolean empty = true;
        for (String part : parts) {
            if (!empty && line.length() + gap.length() + part.length() > WIDTH) {
                out.println(line);
                line = new StringBuilder(indent);
                empty = true;
            }
            line.append(empty ? "" : gap).append(part);
            empty = false;
        }
        out.println(line);
    }

    private void line(PrintWriter out, IntFunction<String> texts) {
        StringBuilder line = new StringBuilder();
        for (int position : shown) {
            String text = texts.apply(position);
            String padding = " ".repeat(widths[position] - text.length());
            line.append(line.isEmpty() ? "" : GAP).append(right[position] ? padding + text : text + padding);
        }
        out.println(line.toString().stripTrailing());
    }

    private String text(List<@Nullable Object> row, int position) {
        return text(row.get(position), position);
    }

    private String text(@Nullable Object value, int position) {
        return view.raw()
                ? Human.plain(value)
                : Human.text(value, columns.get(position).form());
    }
}
