package dev.shelfmark.tool.cli.console;

/** Receives the progress of an import, on the importing thread. */
public interface ProgressListener {
    /** Shows nothing. */
    ProgressListener NONE = new ProgressListener() {};

    /** The run begins with this many records to read. */
    default void begins(long records) {}

    /** This many more records were processed. */
    default void read(long records) {}

    /** The store did not answer, and the import tries again. */
    default void retries(String reason) {}
}
