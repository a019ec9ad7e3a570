package dev.shelfmark.store.admin;

import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.cluster.ClusterRecord;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Throttles a listing, so that it does not slow down the brokers. After each request it pauses for as long as that
 * request took, so it keeps one connection busy for at most half of the time. It therefore reads quickly from an idle
 * store, and backs off when the store is busy. The time that the caller spends between two requests counts towards the
 * pause. The pauses begin only once the requests have taken three seconds in total, so that short queries are not
 * delayed.
 *
 * <p>The number of rows per second can be limited as well. Each request then counts as at least
 * {@link #ROWS_OF_A_REQUEST} rows, which is about its fixed cost. Both limits apply to all threads together, so the
 * threads take turns. Calls of {@code verify}, {@code clusters}, {@code read} and {@code summary} are not throttled.
 */
public final class PacedListing implements CatalogueListing {

    /** The minimum number of rows that a request counts as. */
    public static final int ROWS_OF_A_REQUEST = 100;

    private static final double NANOS = TimeUnit.SECONDS.toNanos(1);

    static final long NANOS_WITHOUT_REST = TimeUnit.SECONDS.toNanos(3);

    /**
     * Held during a pause and the request after it. If requests overlapped, the time that they wait for each other in the
     * store would count as work, and lengthen the pauses.
     */
    private final Lock turn = new ReentrantLock(true);

    private final CatalogueListing listing;
    private final double rowsPerSecond;
    private final LongSupplier nanoTime;
    private final LongConsumer pause;
    private long workedNanos;
    private long nextAt;

    /**
     * Wraps a listing, with a clock that tests can replace.
     *
     * @param pause waits for at most the given number of nanoseconds, as measured by {@code nanoTime}
     */
    PacedListing(CatalogueListing listing, double rowsPerSecond, LongSupplier nanoTime, LongConsumer pause) {
        if (!(rowsPerSecond > 0)) {
            throw new IllegalArgumentException("rows per second must be above 0, not " + rowsPerSecond);
        }
        this.listing = listing;
        this.rowsPerSecond = rowsPerSecond;
        this.nanoTime = nanoTime;
        this.pause = pause;
        this.nextAt = nanoTime.getAsLong();
    }

    /**
     * Wraps a listing, using the store's own {@link #rowsPerSecond} limit. Closing the result closes the listing too.
     */
    public static PacedListing of(CatalogueListing listing) {
        return of(listing, listing.rowsPerSecond());
    }

    /**
     * Wraps a listing, using the given limit instead of the store's own. Closing the result closes the listing too.
     *
     * @param rowsPerSecond above 0; may be infinite
     */
    public static PacedListing of(CatalogueListing listing, double rowsPerSecond) {
        return new PacedListing(listing, rowsPerSecond, System::nanoTime, LockSupport::parkNanos);
    }

    @Override
    public void verify() {
        listing.verify();
    }

    @Override
    public double rowsPerSecond() {
        return rowsPerSecond;
    }

    @Override
    public List<ClusterRecord> clusters() {
        return listing.clusters();
    }

    @Override
    public Page<ListedPartition> partitions(String clusterId, @Nullable String after, int limit) {
        return pacedPage(
                "listing of the partitions of " + clusterId, () -> listing.partitions(clusterId, after, limit));
    }

    @Override
    public Page<ListedPartition> partitions(String clusterId, TopicPattern topics, @Nullable String after, int limit) {
        return pacedPage(
                "listing of the partitions of " + clusterId, () -> listing.partitions(clusterId, topics, after, limit));
    }

    @Override
    public List<Subtotal> totals(
            List<ListedPartition> partitions, SegmentCriteria criteria, long newSinceMs, @Nullable String after) {
        return paced(
                "totals of " + partitions.get(0).key(),
                () -> listing.totals(partitions, criteria, newSinceMs, after),
                found -> found.stream()
                        .mapToInt(each -> Math.max(1, each.rows()))
                        .sum());
    }

    @Override
    public Page<SegmentRecord> segments(PartitionKey key, Kept kept, @Nullable String after, int limit) {
        return pacedPage("listing of the segments of " + key, () -> listing.segments(key, kept, after, limit));
    }

    @Override
    public Page<SegmentRecord> allSegments(PartitionKey key, @Nullable String after, int limit) {
        return pacedPage("listing of the segments of " + key, () -> listing.allSegments(key, after, limit));
    }

    @Override
    public Page<RecordedChange> history(PartitionKey key, @Nullable String after, int limit) {
        return pacedPage("listing of the history of " + key, () -> listing.history(key, after, limit));
    }

    @Override
    public Page<RecordedChange> historySince(PartitionKey key, long sinceMs, @Nullable String after, int limit) {
        return pacedPage("listing of the history of " + key, () -> listing.historySince(key, sinceMs, after, limit));
    }

    @Override
    public Page<RecordedChange> searchHistory(
            PartitionKey key, ChangeSearch search, @Nullable String after, int limit) {
        return pacedPage("listing of the history of " + key, () -> listing.searchHistory(key, search, after, limit));
    }

    @Override
    public List<Boolean> mayHaveChanges(List<PartitionKey> keys, ChangeSearch search) {
        return paced(
                "listing of the history of " + keys.get(0), () -> listing.mayHaveChanges(keys, search), List::size);
    }

    @Override
    public Matches search(List<PartitionKey> keys, Kept kept, SegmentSearch search, @Nullable String after) {
        return paced(
                "listing of the segments of " + keys.get(0),
                () -> listing.search(keys, kept, search, after),
                Matches::rows);
    }

    @Override
    public List<Prefetched> prefetch(List<PartitionKey> keys, Prefetched.Scope scope) {
        return paced(
                "listing of the segments of " + keys.get(0),
                () -> listing.prefetch(keys, scope),
                // Finding that a partition has no rows costs about as much as a row.
                found -> found.stream()
                        .mapToInt(each -> Math.max(1, each.rows()))
                        .sum());
    }

    @Override
    public List<Optional<Excerpt>> excerpts(List<Excerpt.Request> requests) {
        return paced(
                "listing of the segments of " + requests.get(0).key(),
                () -> listing.excerpts(requests),
                found -> found.stream()
                        .flatMap(Optional::stream)
                        .mapToInt(excerpt -> 1 + excerpt.segments().size())
                        .sum());
    }

    private <T> Page<T> pacedPage(String about, Supplier<Page<T>> request) {
        return paced(about, request, page -> page.items().size());
    }

    /** Waits for the previous request's pause to end, makes a request, and computes the next pause from its cost. */
    private <T> T paced(String about, Supplier<T> request, ToIntFunction<T> rows) {
        takeTurn(about);
        try {
            awaitEndOfPause(about);
            long began = nanoTime.getAsLong();
            T result = request.get();
            long work = nanoTime.getAsLong() - began;
            workedNanos += work;
            long workAndRest = workedNanos > NANOS_WITHOUT_REST ? 2 * work : work;
            long byRows = (long) (Math.max(ROWS_OF_A_REQUEST, rows.applyAsInt(result)) * NANOS / rowsPerSecond);
            nextAt = began + Math.max(workAndRest, byRows);
            return result;
        } finally {
            turn.unlock();
        }
    }

    /** The wait is bounded, because the lock is fair and each request ahead of us has the store's time limits. */
    private void takeTurn(String about) {
        try {
            turn.lockInterruptibly();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw interrupted(about);
        }
    }

    private void awaitEndOfPause(String about) {
        for (long left = nextAt - nanoTime.getAsLong(); left > 0; left = nextAt - nanoTime.getAsLong()) {
            if (Thread.currentThread().isInterrupted()) {
                throw interrupted(about);
            }
            pause.accept(left);
        }
    }

    private static StoreException interrupted(String about) {
        return new StoreException.Unavailable(about + ": the thread is interrupted", null);
    }

    @Override
    public @Nullable String historyPosition(long version) {
        return listing.historyPosition(version);
    }

    @Override
    public PartitionSummary read(PartitionKey key, Selection selection, Consumer<SegmentRecord> segments) {
        return listing.read(key, selection, segments);
    }

    @Override
    public PartitionSummary summary(PartitionKey key) {
        return listing.summary(key);
    }

    @Override
    public void close() {
        listing.close();
    }
}
