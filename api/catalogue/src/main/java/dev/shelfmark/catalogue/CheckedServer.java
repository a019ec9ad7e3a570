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
public final class CheckedServer {

    private final LongSupplier serverChanges;
    private volatile @Nullable Acceptance acceptance;

    /**
     * One period in which the server is accepted. We compare by identity, to notice if it was revoked and accepted again
     * during a request.
     */
    private static final class Acceptance {
        private final long serverChanges;

        Acceptance(long serverChanges) {
            this.serverChanges = serverChanges;
        }
    }

    /**
     * Creates an instance that accepts no server yet.
     *
     * @param serverChanges see {@link CatalogueStore#serverChanges}
     */
    public CheckedServer(LongSupplier serverChanges) {
        this.serverChanges = serverChanges;
    }

    /** Returns an instance that accepts any server, for callers that do not poll. */
    public static CheckedServer unconditional() {
        CheckedServer server = new CheckedServer(() -> 0);
        server.accept(0);
        return server;
    }

    /** Accepts the server until the store's count of server changes differs from the count that the poll saw. */
    public void accept(long examinedServerChanges) {
        Acceptance current = acceptance;
        if (current == null || current.serverChanges != examinedServerChanges) {
            acceptance = new Acceptance(examinedServerChanges);
        }
    }

    public void revoke() {
        acceptance = null;
    }

    public boolean isAccepted() {
        return isCurrent(acceptance);
    }

    private boolean isCurrent(@Nullable Acceptance candidate) {
        return candidate != null && candidate == acceptance && candidate.serverChanges == serverChanges.getAsLong();
    }

    /**
     * Runs a read, and returns its result if the server was accepted throughout the read.
     *
     * @throws StoreException.Unavailable if the server was not accepted for the whole read
     */
    public <T> T read(Supplier<T> request) {
        Acceptance atStart = acceptance;
        require(atStart);
        T result = request.get();
        require(atStart);
        return result;
    }

    /** Throws {@link StoreException.Unavailable} unless the server is accepted now. */
    public void require() {
        require(acceptance);
    }

    private void require(@Nullable Acceptance candidate) {
        if (!isCurrent(candidate)) {
            throw new StoreException.Unavailable(
                    "this broker has not yet verified that the database holds its catalogue", null);
        }
    }
}
