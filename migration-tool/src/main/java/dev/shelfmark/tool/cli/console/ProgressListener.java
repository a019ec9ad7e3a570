package dev.shelfmark.tool.cli.console;

/** Receives the progress of an import, on the importing thread. */
public interface ProgressListener {

    /** The run begins with this many records to read. */
    default void begins(long records) {}

    /** This many more records were processed. */
    default void read(long records) {}

    /** Everything that the topic held at the start has been imported. */
    default void caughtUp() {}

    /** In follow mode, this many records are not imported yet. */
    default void behind(long records) {}

    /** The store did not answer, and the import tries again. */
    default void retries(String reason) {}
}
