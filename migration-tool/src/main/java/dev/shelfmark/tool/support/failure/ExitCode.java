package dev.shelfmark.tool.support.failure;

import dev.shelfmark.store.StoreException;

/** The exit codes of the command. */
public enum ExitCode {
    OK(0, "Done, or nothing was to be done."),
    REFUSED(1, "Refused or stopped, or a check found something. The messages say what was changed before that."),
    USAGE(2, "The command line or the configuration is wrong."),
    STORE(3, "The store cannot be reached, denies access, or its schema does not fit this build."),
    KAFKA(4, "The Kafka cluster cannot be reached, denies access, or holds what cannot be read."),
    INTERNAL(5, "An internal error; --debug shows where."),
    STORAGE(6, "The remote storage cannot be reached or denies access.");

    private final int code;
    private final String meaning;

    ExitCode(int code, String meaning) {
        this.code = code;
        this.meaning = meaning;
    }

    /** The exit code for an exception. */
    public static ExitCode of(Throwable failure) {
        if (failure instanceof CommandException known) {
            return known.exitCode();
        }
        return failure instanceof StoreException ? STORE : INTERNAL;
    }

    /** Returns the exit status of the process. */
    public int code() {
        return code;
    }

    /** The meaning, as the help text shows it. */
    public String meaning() {
        return meaning;
    }
}
