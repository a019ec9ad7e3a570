package dev.shelfmark.store;

import org.jspecify.annotations.Nullable;

/**
 * A failure of a store. Messages name the operation and the partition, if there is one, and say what to do. They never
 * contain secrets.
 */
public abstract sealed class StoreException extends RuntimeException {

    private StoreException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }

    /** The store cannot be reached or is overloaded. Nothing was changed, and the same call may succeed later. */
    public static sealed class Unavailable extends StoreException {
        public Unavailable(String message, @Nullable Throwable cause) {
            super(message, cause);
        }
    }

    /**
     * The store responds, but shows only part of a partition's last commit. If this persists, the database was restored
     * to a moment in the middle of the commit.
     */
    public static final class PartialCommit extends Unavailable {
        private final long summaryVersion;
        private final long newestVersion;

        /** Creates an exception that tells no versions. */
        public PartialCommit(String message) {
            this(message, 0, 0);
        }

        /** Creates an exception with the versions that a repair needs to replace the summary. */
        public PartialCommit(String message, long summaryVersion, long newestVersion) {
            super(message, null);
            this.summaryVersion = summaryVersion;
            this.newestVersion = newestVersion;
        }

        /** Returns the version of the stored summary; 0 if there is none, or the store does not tell. */
        public long summaryVersion() {
            return summaryVersion;
        }

        /** Returns the highest version of the summary and of the highest offsets; 0 if the store does not tell. */
        public long newestVersion() {
            return newestVersion;
        }
    }

    /**
     * The connection was lost or a time limit was exceeded after a change was sent. The change may have been applied,
     * or may be applied shortly; only a read can tell. Repeating the change with the same expected version is safe.
     */
    public static final class OutcomeUnknown extends StoreException {
        public OutcomeUnknown(String message, @Nullable Throwable cause) {
            super(message, cause);
        }
    }

    /** The store denies access: a wrong password, a missing privilege or a missing database. An operator must act. */
    public static final class AccessDenied extends StoreException {
        public AccessDenied(String message, @Nullable Throwable cause) {
            super(message, cause);
        }
    }

    /** The schema is missing, or this build does not support its version. An operator must act. */
    public static final class SchemaMismatch extends StoreException {
        public SchemaMismatch(String message, @Nullable Throwable cause) {
            super(message, cause);
        }
    }

    /** The stored data is inconsistent. Calls that need this data fail until an operator has repaired it. */
    public static final class Corrupt extends StoreException {
        public Corrupt(String message, @Nullable Throwable cause) {
            super(message, cause);
        }
    }

    /**
     * The store can never carry out the request, for example because a record exceeds its limits. Nothing was changed.
     */
    public static final class Unsupported extends StoreException {
        public Unsupported(String message, @Nullable Throwable cause) {
            super(message, cause);
        }
    }
}
