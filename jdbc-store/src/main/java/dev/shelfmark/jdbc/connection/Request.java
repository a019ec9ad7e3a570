package dev.shelfmark.jdbc.connection;

/**
 * Describes a request to PostgreSQL, for metrics and error messages.
 *
 * @param operation the name that the {@link dev.shelfmark.store.StoreListener} sees, from a small fixed set
 * @param subject what the request is about, such as a partition; may be empty
 * @param changes whether the request writes, in which case a lost connection leaves its outcome unknown
 * @param owners whether only the schema's owner may make the request, so that an error must not suggest a grant
 * @param isOfPoll whether a broker's poll makes the request, so that it may use the connection that the pool keeps for polls
 */
public record Request(String operation, Object subject, boolean changes, boolean owners, boolean isOfPoll) {

    /** Describes a read, or another request whose outcome does not matter after a failure. */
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

    /** Returns this request as a part of a broker's poll, which touches only the small tables of clusters and brokers. */
    public Request ofPoll() {
        return new Request(operation, subject, changes, owners, true);
    }

    @Override
    public String toString() {
        String about = subject.toString();
        return about.isEmpty() ? operation : operation + " of " + about;
    }
}
