package dev.shelfmark.tool.cli.console;

import java.util.List;
import java.util.stream.Collectors;

/**
 * A value with different forms in text and in JSON.
 *
 * @param json lists, maps, numbers and strings
 * @param text the form for tables and CSV
 */
public record Cell(Object json, String text) {

    /** A list of strings, separated by spaces in text. */
    public static Cell list(List<String> texts) {
        return new Cell(List.copyOf(texts), String.join(" ", texts));
    }

    /** A list of cells, separated by spaces in text. */
    public static Cell cells(List<Cell> cells) {
        return new Cell(
                cells.stream().map(Cell::json).toList(),
                cells.stream().map(Cell::text).collect(Collectors.joining(" ")));
    }

    @Override
    public String toString() {
        return text;
    }
}
