package dev.shelfmark.catalogue;

import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.StoreException;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Allows partitions to be read and written only on the database server that was examined by the last poll of the
 * cluster's state. After a failover, a broker's very next request therefore fails, even if the next poll is seconds
 * away. Thread-safe.
 */
public final class StoreTrust {

    private final LongSupplier serverChanges;
    private volatile @Nullable Grant grant;

    /**
     * One period of trust. Grants are compared by identity, so that we notice if trust was revoked and granted again
     * during a request.
     */
    private static final class Grant {
        private final long serverChanges;

        Grant(long serverChanges) {
            this.serverChanges = serverChanges;
        }
    }

    /**
     * Creates an instance that does not trust the store yet.
     *
     * @param serverChanges see {@link CatalogueStore#serverChanges}
     */
    public StoreTrust(LongSupplier serverChanges) {
        this.serverChanges = serverChanges;
    }

    /** Returns an instance that always trusts the store, for callers that do not poll. */
    public static StoreTrust unconditional() {
        StoreTrust trust = new StoreTrust(() -> 0);
        trust.grant(0);
        return trust;
    }

    /** Trusts the store until its count of server changes differs from the count that the poll saw. */
    public void grant(long examinedServerChanges) {
        Grant current = grant;
        if (current == null || current.serverChanges != examinedServerChanges) {
            grant = new Grant(examinedServerChanges);
        }
    }

    public void revoke() {
        grant = null;
    }

    public boolean isGranted() {
        return isCurrent(grant);
    }

    private boolean isCurrent(@Nullable Grant candidate) {
        return candidate != null && candidate == grant && candidate.serverChanges == serverChanges.getAsLong();
    }

    /**
     * Runs a read, and returns its result if the store was trusted throughout the read.
     *
     * @throws StoreException.Unavailable if the store was not trusted for the whole read
     */
    public <T> T read(Supplier<T> request) {
        Grant atStart = grant;
        require(atStart);
        T result = request.get();
        require(atStart);
        return result;
    }

    /** Throws {@link StoreException.Unavailable} unless the store is trusted now. */
    public void require() {
        require(grant);
    }

    private void require(@Nullable Grant candidate) {
        if (!isCurrent(candidate)) {
            throw new StoreException.Unavailable(
                    "this broker has not yet verified that the database holds its catalogue", null);
        }
    }
}
