package dev.shelfmark.tool.support.failure;

import dev.shelfmark.audit.AuditException;
import dev.shelfmark.store.StoreException;

/** The exit codes of the command. */
public enum ExitCode {
    OK(0, "The command succeeded, or there was nothing to do."),
    REFUSED(
            1,
            "The command refused to continue, was stopped, or found a problem. Its messages say what"
                    + " it had changed by then."),
    USAGE(2, "The command line or the configuration is wrong."),
    STORE(3, "The store is unreachable, denies access, or has a schema that this release cannot use."),
    KAFKA(4, "The Kafka cluster is unreachable, denies access, or returned unreadable data."),
    INTERNAL(5, "An internal error occurred. Add --debug to see the stack trace."),
    STORAGE(6, "The remote storage is unreachable or denies access."),
    OLD_RECORDS(7, "'topics --any-older-than' has found a record that is older than the given time.");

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
        if (failure instanceof AuditException ofApi) {
            return switch (ofApi.kind()) {
                case SETTINGS -> USAGE;
                case UNKNOWN_CLUSTER, OUTDATED -> REFUSED;
                case UNAVAILABLE, ACCESS_DENIED, SCHEMA, UNREADABLE, HISTORY_GAP -> STORE;
            };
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
