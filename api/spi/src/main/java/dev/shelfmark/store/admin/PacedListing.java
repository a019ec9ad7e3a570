package dev.shelfmark.store.admin;

import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.cluster.ClusterRecord;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A listing that reads at most a given number of rows per second, to limit the load that an audit puts on the brokers'
 * store. Each page counts as at least {@link #ROWS_OF_A_REQUEST} rows, which is about the fixed cost of a request.
 */
public final class PacedListing implements CatalogueListing {

    /** The minimum number of rows that a page counts as. */
    public static final int ROWS_OF_A_REQUEST = 100;

    private static final double NANOS = TimeUnit.SECONDS.toNanos(1);

    private final CatalogueListing listing;
    private final double nanosPerRow;
    private final LongSupplier nanoTime;
    private final LongConsumer pause;
    private long nextAt;

    /**
     * Wraps a listing, with a clock that tests can replace.
     *
     * @param pause waits at most the given nanoseconds, by the clock {@code nanoTime}
     */
    PacedListing(CatalogueListing listing, double rowsPerSecond, LongSupplier nanoTime, LongConsumer pause) {
        if (!(rowsPerSecond > 0)) {
            throw new IllegalArgumentException("rows per second must be above 0, not " + rowsPerSecond);
        }
        this.listing = listing;
        this.nanosPerRow = NANOS / rowsPerSecond;
        this.nanoTime = nanoTime;
        this.pause = pause;
        this.nextAt = nanoTime.getAsLong();
    }

    /**
     * Wraps a listing. Closing the result closes the listing too.
     *
     * @param rowsPerSecond above 0; the limit for all threads together
     */
    public static PacedListing of(CatalogueListing listing, double rowsPerSecond) {
        return new PacedListing(listing, rowsPerSecond, System::nanoTime, LockSupport::parkNanos);
    }

    @Override
    public void verify() {
        listing.verify();
    }

    @Override
    public List<ClusterRecord> clusters() {
        return listing.clusters();
    }

    @Override
    public Page<ListedPartition> partitions(String clusterId, @Nullable String after, int limit) {
        awaitTurn("listing of the partitions of " + clusterId);
        return readAndCharge(listing.partitions(clusterId, after, limit));
    }

    @Override
    public Page<SegmentRecord> segments(PartitionKey key, Kept kept, @Nullable String after, int limit) {
        awaitTurn("listing of the segments of " + key);
        return readAndCharge(listing.segments(key, kept, after, limit));
    }

    @Override
    public Page<RecordedChange> history(PartitionKey key, @Nullable String after, int limit) {
        awaitTurn("listing of the history of " + key);
        return readAndCharge(listing.history(key, after, limit));
    }

    @Override
    public List<Prefetched> prefetch(List<PartitionKey> keys, Prefetched.Scope scope) {
        awaitTurn("listing of the segments of " + keys.get(0));
        List<Prefetched> partitions = listing.prefetch(keys, scope);
        // Finding that a partition has no rows costs about as much as a row.
        charge(partitions.stream().mapToInt(each -> Math.max(1, each.rows())).sum());
        return partitions;
    }

    private void awaitTurn(String about) {
        long turn = takeTurn();
        for (long left = turn - nanoTime.getAsLong(); left > 0; left = turn - nanoTime.getAsLong()) {
            if (Thread.currentThread().isInterrupted()) {
                throw new StoreException.Unavailable(about + ": the thread is interrupted", null);
            }
            pause.accept(left);
        }
    }

    /** Unused time is not saved up, so there is no burst after a pause. */
    private synchronized long takeTurn() {
        long now = nanoTime.getAsLong();
        long turn = nextAt - now > 0 ? nextAt : now;
        nextAt = turn + (long) (ROWS_OF_A_REQUEST * nanosPerRow);
        return turn;
    }

    /** Charges the rows beyond {@link #ROWS_OF_A_REQUEST}, which the next request then waits for. */
    private synchronized void charge(int rows) {
        nextAt += (long) (Math.max(0, rows - ROWS_OF_A_REQUEST) * nanosPerRow);
    }

    private <T> Page<T> readAndCharge(Page<T> page) {
        charge(page.items().size());
        return page;
    }

    @Override
    public PartitionSummary read(PartitionKey key, Selection selection, Consumer<SegmentRecord> segments) {
        return listing.read(key, selection, segments);
    }

    @Override
    public void close() {
        listing.close();
    }
}
