package dev.shelfmark.tool.support.console;

/** Prints the rows of a {@link Table} in one format. */
interface RowWriter<R> {

    void add(R row);

    /**
     * Prints what is left.
     *
     * @param isComplete false if the command has failed, so that the output must not look like a whole result
     */
    void end(boolean isEmpty, boolean isComplete);
}
