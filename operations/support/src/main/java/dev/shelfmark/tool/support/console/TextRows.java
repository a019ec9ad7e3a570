package dev.shelfmark.tool.support.console;

import dev.shelfmark.tool.support.console.Column.Form;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Prints a table for people. It fits the columns to the first rows, and widens them when wider values follow. */
final class TextRows<R> implements RowWriter<R> {

    private static final int ALIGNED_TOGETHER = 500;
    private static final int SORTED_TOGETHER = 10_000;

    private final OutputOption options;
    private final List<Column<R>> columns;
    private final List<Column<R>> grouping;
    private final PrintWriter out;
    private final List<R> buffered = new ArrayList<>();
    private @Nullable Comparator<R> order;
    private @Nullable TextSection<R> section;

    TextRows(OutputOption options, List<Column<R>> columns, PrintWriter out) {
        this.options = options;
        this.columns = columns;
        this.grouping = columns.stream()
                .filter(column -> options.fitsToWidth() && column.is(Form.GROUP))
                .toList();
        this.out = out;
    }

    void sortBy(Comparator<R> by) {
        order = by;
    }

    @Override
    public void add(R row) {
        buffered.add(row);
        if (buffered.size() == (order == null ? ALIGNED_TOGETHER : SORTED_TOGETHER)) {
            printAligned();
        }
    }

    @Override
    public void end(boolean isEmpty, boolean isComplete) {
        printAligned();
        if (isEmpty && isComplete) {
            out.println(columns.stream().map(Column::title).collect(Collectors.joining("  ")) + "\n(0 rows)");
        }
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
        return grouping.stream().allMatch(column -> column.same(one, other));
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
}
