package dev.shelfmark.tool.cli.console;

import dev.shelfmark.kafka.NearestName;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * Which columns of a table are shown, and how.
 *
 * @param wide all columns, with text in full
 * @param columns the names of the columns to show; empty for the table's default
 * @param raw exact numbers and times in text output too
 */
record View(boolean wide, List<String> columns, boolean raw) {

    static final View DEFAULT = new View(false, List.of(), false);

    View {
        columns = List.copyOf(columns);
    }

    /** Whether the layout may omit and move values to fit the line length. */
    boolean fitted() {
        return !wide && columns.isEmpty();
    }

    /**
     * Returns the positions of the columns to show.
     *
     * @param all every column of the table
     * @param complete whether to include columns that text output shows only with {@code --wide}
     */
    List<Integer> positions(List<Column> all, boolean complete) {
        List<Integer> positions = new ArrayList<>();
        if (columns.isEmpty()) {
            for (int i = 0; i < all.size(); i++) {
                if (complete || wide || !all.get(i).wide()) {
                    positions.add(i);
                }
            }
            return positions;
        }
        List<String> names = all.stream()
                .map(column -> column.name().toLowerCase(Locale.ROOT))
                .toList();
        for (String name : columns) {
            int position = names.indexOf(name.strip().toLowerCase(Locale.ROOT));
            if (position < 0) {
                throw unknown(name, all);
            }
            positions.add(position);
        }
        return positions;
    }

    private static ToolFailure unknown(String name, List<Column> all) {
        List<String> names = all.stream().map(Column::name).toList();
        return ToolFailure.usage("--columns: there is no column '" + name + "'"
                + NearestName.of(name, names)
                        .map(nearest -> "; did you mean '" + nearest + "'?")
                        .orElse("")
                + " The columns are " + String.join(", ", names));
    }
}
