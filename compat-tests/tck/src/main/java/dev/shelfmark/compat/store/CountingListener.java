package dev.shelfmark.compat.store;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import dev.shelfmark.store.StoreListener;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.function.Executable;

/** Counts a store's requests, rows and retries. */
public final class CountingListener implements StoreListener {

    private final AtomicLong requests = new AtomicLong();
    private final AtomicLong reads = new AtomicLong();
    private final AtomicLong rows = new AtomicLong();
    private final AtomicLong retries = new AtomicLong();
    private final Set<String> operations = ConcurrentHashMap.newKeySet();
    private volatile StoreListener next = StoreListener.NONE;

    /** The cost of some calls. */
    public record Cost(long requests, long rows) {}

    @Override
    public void requested(String operation, long rowCount, long nanos) {
        requests.incrementAndGet();
        if (operation.startsWith("read")) {
            reads.incrementAndGet();
        }
        rows.addAndGet(rowCount);
        operations.add(operation);
        next.requested(operation, rowCount, nanos);
    }

    @Override
    public void retried(String operation, String reason) {
        retries.incrementAndGet();
        next.retried(operation, reason);
    }

    /** Forwards every event to another listener from now on. */
    public StoreListener alsoTo(StoreListener other) {
        next = other;
        return this;
    }

    /** Makes calls that must succeed, and returns their requests and rows. */
    public Cost costOf(Executable calls) {
        long requestsBefore = requests.get();
        long rowsBefore = rows.get();
        assertDoesNotThrow(calls);
        return new Cost(requests.get() - requestsBefore, rows.get() - rowsBefore);
    }

    /** Returns how many requests have read partitions, by the names that Shelfmark's own stores give them. */
    public long reads() {
        return reads.get();
    }

    /** Returns how many requests were repeated. */
    public long retries() {
        return retries.get();
    }

    /** Returns the names of all operations so far. */
    public Set<String> operations() {
        return Set.copyOf(operations);
    }
}
