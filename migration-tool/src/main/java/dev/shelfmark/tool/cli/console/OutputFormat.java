package dev.shelfmark.tool.cli.console;

import java.io.PrintWriter;

/** The output formats of a {@link Table}. */
public enum OutputFormat {
    /** Aligned columns for people. */
    TABLE {
        @Override
        void print(Table table, View view, PrintWriter out) {
            new AlignedText(out, view, table.columns()).print(table.rows());
        }
    },
    /** An array with one object per row, keyed by column name. */
    JSON {
        @Override
        void print(Table table, View view, PrintWriter out) {
            out.println(Json.pretty(
                    table.only(view.positions(table.columns(), true)).objects()));
        }
    },
    /** Comma-separated values as in RFC 4180, with a header line. */
    CSV {
        @Override
        void print(Table table, View view, PrintWriter out) {
            new CommaSeparated(table.only(view.positions(table.columns(), true))).print(out);
        }
    };

    public void print(Table table, PrintWriter out) {
        print(table, View.DEFAULT, out);
    }

    abstract void print(Table table, View view, PrintWriter out);
}
