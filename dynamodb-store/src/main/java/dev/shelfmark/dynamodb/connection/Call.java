package dev.shelfmark.dynamodb.connection;

import dev.shelfmark.retry.Deadline;

/**
 * Describes a request, for its failures and for the listener.
 *
 * @param operation one of a small fixed set, for the listener
 * @param about what the request does, for messages, such as {@code commit to ...}
 * @param changes whether it may change something, so that a lost answer leaves the outcome unknown
 * @param deadline when the request must have ended, retries included
 */
public record Call(String operation, String about, boolean changes, Deadline deadline) {

    public static Call reading(String operation, String about, Deadline deadline) {
        return new Call(operation, about, false, deadline);
    }
}
