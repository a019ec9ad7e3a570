package dev.shelfmark.tool.cli.console;

import java.util.Locale;

/**
 * A column of a table.
 *
 * @param name its name in JSON, in CSV and for {@code --columns}, such as {@code changedBy}
 * @param title its heading in text output
 * @param form how text output formats its values
 * @param wide whether text output shows it only with {@code --wide}
 */
public record Column(String name, String title, Form form, boolean wide) {

    /** How text output formats values, unless {@code --raw} is given. */
    public enum Form {
        /** Unchanged. */
        PLAIN,
        /** Numbers with thousands separators. */
        COUNT,
        /** Bytes, with a unit. */
        BYTES,
        /** Instants to the second, in UTC. */
        TIME,
        /** Instants to the day, in UTC. */
        DATE,
        /** Milliseconds, with a unit. */
        DURATION,
        /** Long text, printed below the row on lines of its own. */
        NOTE,
        /** Printed once above the rows that share it. A new value starts a new section. */
        GROUP
    }

    /** Names, text, or numbers without separators. */
    public static Column of(String name) {
        return new Column(name, Form.PLAIN);
    }

    /** Counts. */
    public static Column count(String name) {
        return new Column(name, Form.COUNT);
    }

    /** Numbers of bytes. */
    public static Column bytes(String name) {
        return new Column(name, Form.BYTES);
    }

    /** Instants that are shown to the second. */
    public static Column time(String name) {
        return new Column(name, Form.TIME);
    }

    /** Instants that are shown to the day. */
    public static Column date(String name) {
        return new Column(name, Form.DATE);
    }

    /** Durations in milliseconds. */
    public static Column duration(String name) {
        return new Column(name, Form.DURATION);
    }

    /** Sentences and other long text. */
    public static Column note(String name) {
        return new Column(name, Form.NOTE);
    }

    /** Values that many consecutive rows share. */
    public static Column group(String name) {
        return new Column(name, Form.GROUP);
    }

    private Column(String name, Form form) {
        this(name, title(name, form), form, false);
    }

    /** Returns this column with another heading. */
    public Column titled(String heading) {
        return new Column(name, heading, form, wide);
    }

    /** Returns this column, shown only with {@code --wide}. */
    public Column onlyWide() {
        return new Column(name, title, form, true);
    }

    /** Turns {@code changedBy} into {@code CHANGED BY}. */
    private static String title(String name, Form form) {
        String words = name.replaceAll("(?<=[a-z])(?=[A-Z])", " ").toUpperCase(Locale.ROOT);
        return form == Form.TIME || form == Form.DATE ? words + " (UTC)" : words;
    }
}
