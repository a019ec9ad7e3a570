package dev.shelfmark.tool.storage.bucket;

import dev.shelfmark.tool.support.failure.CommandException;

/** Formats the errors of all object storages in the same way: what failed, at which address, and why. */
final class StorageErrors {

    /** The advice for credentials that are missing or wrong. */
    static final String CREDENTIALS =
            "; the command takes credentials from its environment, and keys in a broker's file"
                    + " are not used (docs/reference/bucket.md#credentials)";

    private StorageErrors() {}

    /**
     * Returns the error for a failed request.
     *
     * @param action completes "cannot", for example "list"
     * @param where the bucket, and the address that was called
     * @param why the storage's answer or the innermost cause, followed by advice only if the cause is known
     */
    static CommandException of(String action, String where, String why, Exception cause) {
        return CommandException.storage("cannot " + action + " in " + where + ": " + why, cause);
    }
}
