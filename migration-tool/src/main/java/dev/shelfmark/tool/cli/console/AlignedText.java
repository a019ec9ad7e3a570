package dev.shelfmark.tool.cli.console;

import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Prints rows as aligned text, in sections of at most {@link TextSection#WIDTH} characters per line. Values that all
 * rows of a section share are printed once above it. A later row with a different value starts a new section.
 */
final class AlignedText {

    private final PrintWriter out;
    private final View view;
    private final List<Column> columns;
    private @Nullable TextSection section;

    /** @param columns every column of the table */
    AlignedText(PrintWriter out, View view, List<Column> columns) {
        this.out = out;
        this.view = view;
        this.columns = columns;
    }

    /** Prints more rows. If there are none at all, prints the headings. */
    void print(List<List<@Nullable Object>> rows) {
        if (rows.isEmpty()) {
            if (section == null) {
                new TextSection(view, columns, rows).print(out, rows);
            }
            return;
        }
        int from = 0;
        for (int to = 1; to <= rows.size(); to++) {
            if (to == rows.size() || !sameGroup(rows.get(from), rows.get(to))) {
                run(new ArrayList<>(rows.subList(from, to)));
                from = to;
            }
        }
    }

    private void run(List<List<@Nullable Object>> rows) {
        if (section == null || !section.holds(rows)) {
            if (section != null) {
                out.println();
            }
            section = new TextSection(view, columns, rows);
        }
        section.print(out, rows);
    }

    private boolean sameGroup(List<@Nullable Object> one, List<@Nullable Object> other) {
        if (!view.fitted()) {
            return true;
        }
        for (int i = 0; i < columns.size(); i++) {
            if (columns.get(i).form() == Column.Form.GROUP && !Objects.equals(one.get(i), other.get(i))) {
                return false;
            }
        }
        return true;
    }
}
