package dev.shelfmark.tool.cli.console;

/** The output formats of a {@link Table}. */
public enum OutputFormat {
    /** Aligned columns for people. */
    TABLE,
    /** An array with one object per row, keyed by column name. */
    JSON,
    /** Comma-separated values as in RFC 4180, with a header line. */
    CSV
}
