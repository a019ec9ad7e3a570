package dev.shelfmark.audit;

import org.jspecify.annotations.Nullable;

/** The catalogue cannot give a complete answer. The message says why and what to do, and contains no passwords. */
public sealed class AuditException extends RuntimeException permits HistoryGapException {

    private static final long serialVersionUID = 1;

    /** The kinds of failure. */
    public enum Kind {
        /** The settings are wrong, or the store's jar is not on the class path. */
        SETTINGS,
        /** The store cannot be reached, or is overloaded. A retry may help. */
        UNAVAILABLE,
        /** The store refuses the login, or the login lacks the auditor's privileges. */
        ACCESS_DENIED,
        /** The database has no catalogue, or one whose schema this release cannot read. */
        SCHEMA,
        /**
         * The selected cluster is not registered, or there are none. Most likely the settings name the wrong database.
         */
        UNKNOWN_CLUSTER,
        /** A row is damaged, or a newer release wrote it. See {@link Catalogue#onUnreadable}. */
        UNREADABLE,
        /** The history cannot be followed without a gap. The exception is a {@link HistoryGapException}. */
        HISTORY_GAP,
        /**
         * The catalogue is not the source of truth of a selected cluster, or may lack rows of a selected partition, for
         * example in a quarantine. See {@link Catalogue#allowingOutdated}.
         */
        OUTDATED
    }

    private final Kind kind;

    /** Creates an exception. The cause may be null. */
    public AuditException(Kind kind, String message, @Nullable Throwable cause) {
        super(message, cause);
        this.kind = kind;
    }

    /** Returns the kind of failure. */
    public Kind kind() {
        return kind;
    }
}
