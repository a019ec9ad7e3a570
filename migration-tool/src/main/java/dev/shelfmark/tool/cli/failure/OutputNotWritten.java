package dev.shelfmark.tool.cli.failure;

/** The message for results that could not be written in full. */
public final class OutputNotWritten {

    public static final String MESSAGE =
            "the results could not be written in full to the standard output: the disk is full, or the reader of "
                    + "a pipe has ended. Do not use the partial output";

    private OutputNotWritten() {}
}
