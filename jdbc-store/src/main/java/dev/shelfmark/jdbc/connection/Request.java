package dev.shelfmark.jdbc.connection;

/**
 * A request to PostgreSQL, as listeners and messages name it.
 *
 * @param operation one of a small fixed set, for {@link dev.shelfmark.store.StoreListener}
 * @param subject what the request is about, such as a partition; may be empty
 * @param changes whether it changes anything, so that a lost connection leaves its outcome unknown
 * @param owners whether only the schema's owner may do it, so that no grant can help
 */
public record Request(String operation, Object subject, boolean changes, boolean owners) {

    /** Describes a request whose failure leaves nothing in doubt. */
    public static Request read(String operation, Object subject) {
        return new Request(operation, subject, false, false);
    }

    /** Describes a change that a broker may make. */
    public static Request change(String operation, Object subject) {
        return new Request(operation, subject, true, false);
    }

    /** Describes a change that only the schema's owner may make. */
    public static Request ownersChange(String operation, Object subject) {
        return new Request(operation, subject, true, true);
    }

    @Override
    public String toString() {
        String about = subject.toString();
        return about.isEmpty() ? operation : operation + " of " + about;
    }
}
