package dev.shelfmark.store;

/**
 * Observes a store's requests, for metrics and tests. Implementations must be fast and thread-safe, and must not throw.
 */
public interface StoreListener {

    /** Ignores everything. */
    StoreListener NONE = new StoreListener() {
        @Override
        public void requested(String operation, long rows, long nanos) {}

        @Override
        public void retried(String operation, String reason) {}
    };

    /**
     * Called when a request to the back end, such as an SQL statement or an API call, has ended. One SPI call may need
     * several requests.
     *
     * @param operation what the request was for, from a small fixed set, for example {@code read.changes} or
     *     {@code commit}
     * @param rows the number of rows or items read or written
     * @param nanos how long the request took, in nanoseconds
     */
    void requested(String operation, long rows, long nanos);

    /**
     * Called when a request has failed and will be retried.
     *
     * @param operation as in {@link #requested}
     * @param reason the back end's error code, for example an SQLSTATE; from a small set, never a message
     */
    void retried(String operation, String reason);

    /**
     * Reports what a request cost, for back ends that bill by the request.
     *
     * @param operation as in {@link #requested}
     * @param readUnits the read units billed
     * @param writeUnits the write units billed
     */
    default void consumed(String operation, double readUnits, double writeUnits) {}
}
