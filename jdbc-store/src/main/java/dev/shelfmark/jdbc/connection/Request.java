package dev.shelfmark.jdbc.connection;

/**
 * Describes a request to PostgreSQL, for metrics and error messages.
 *
 * @param operation the name under which the {@link dev.shelfmark.store.StoreListener} reports the request, from a small
 *     fixed set
 * @param subject what the request is about, such as a partition; may be empty
 * @param changes whether the request is a write whose outcome matters, in which case a lost connection is reported as
 *     an unknown outcome
 * @param owners whether only the schema's owner may make the request. Such a request ends with a wait for the standby,
 *     and if it is denied, the error advises logging in as the owner
 * @param isOfPoll whether the request may use the connection that is reserved for a broker's polls
 */
public record Request(String operation, Object subject, boolean changes, boolean owners, boolean isOfPoll) {

    /** Describes a read, or a write for which an unknown outcome does no harm, such as a purge. */
    public static Request read(String operation, Object subject) {
        return new Request(operation, subject, false, false, false);
    }

    /** Describes a change that a broker may make. */
    public static Request change(String operation, Object subject) {
        return new Request(operation, subject, true, false, false);
    }

    /** Describes a change that only the schema's owner may make. */
    public static Request ownersChange(String operation, Object subject) {
        return new Request(operation, subject, true, true, false);
    }

    /**
     * Returns a copy of this request that may use the connection reserved for polls. Use this only for quick requests
     * that do not touch partitions or segments, such as a heartbeat or a check at start-up.
     */
    public Request ofPoll() {
        return new Request(operation, subject, changes, owners, true);
    }

    @Override
    public String toString() {
        String about = subject.toString();
        return about.isEmpty() ? operation : operation + " of " + about;
    }
}
