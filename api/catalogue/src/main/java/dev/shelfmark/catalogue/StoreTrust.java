package dev.shelfmark.catalogue;

import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.StoreException;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Whether partitions may be read and written: only on the server that the last poll has examined. So a failover stops a
 * broker at its first request, and not at its next poll. Thread-safe.
 */
public final class StoreTrust {

    private final LongSupplier serverChanges;
    private volatile @Nullable Grant grant;

    /** One period of trust. It is compared by identity, so a request that outlasts a period is noticed. */
    private static final class Grant {
        private final long serverChanges;

        Grant(long serverChanges) {
            this.serverChanges = serverChanges;
        }
    }

    /**
     * Creates a trust that is not granted yet.
     *
     * @param serverChanges see {@link CatalogueStore#serverChanges}
     */
    public StoreTrust(LongSupplier serverChanges) {
        this.serverChanges = serverChanges;
    }

    /** Returns a trust that never ends, for a catalogue that nobody polls. */
    public static StoreTrust unconditional() {
        StoreTrust trust = new StoreTrust(() -> 0);
        trust.grant(0);
        return trust;
    }

    /** Trusts the store until its count of server changes differs from the one that the poll has seen. */
    public void grant(long examinedServerChanges) {
        Grant current = grant;
        if (current == null || current.serverChanges != examinedServerChanges) {
            grant = new Grant(examinedServerChanges);
        }
    }

    /** Ends the trust. */
    public void revoke() {
        grant = null;
    }

    /** Whether the store is trusted now. */
    public boolean isGranted() {
        return isCurrent(grant);
    }

    private boolean isCurrent(@Nullable Grant candidate) {
        return candidate != null && candidate == grant && candidate.serverChanges == serverChanges.getAsLong();
    }

    /**
     * Runs a read, and returns its result if the store was trusted from its start to its end.
     *
     * @throws StoreException.Unavailable otherwise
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
