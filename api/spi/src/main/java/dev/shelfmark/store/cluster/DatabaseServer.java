package dev.shelfmark.store.cluster;

/**
 * The server that answered a request.
 *
 * @param id changes with a failover, and differs between a database and its copy. It stays the same when the server
 *     restarts, or is reached by another name. Empty if the store cannot tell
 */
public record DatabaseServer(String id) {

    /** Used by a store that has no failovers, or cannot detect them. */
    public static final DatabaseServer UNKNOWN = new DatabaseServer("");

    /** Whether this server is known and has the given id. */
    public boolean hasId(String otherId) {
        return !id.isEmpty() && id.equals(otherId);
    }

    /** Whether both servers are known, and are different. */
    public boolean differsFrom(DatabaseServer other) {
        return !id.isEmpty() && !other.id.isEmpty() && !id.equals(other.id);
    }
}
