package dev.shelfmark.store.admin;

import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.admin.CatalogueListing.Kept;
import dev.shelfmark.store.admin.CatalogueListing.Page;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/**
 * Reads the first pages of the live segments of many partitions, set after set. While the caller works on one set, the
 * next two are read on other threads. One thread calls the methods.
 */
final class ReadAhead implements AutoCloseable {

    /** While the store answers one request, the answer to the other is decoded. */
    private static final int REQUESTS = 2;

    private record Request(List<PartitionKey> keys, Future<List<Page<SegmentRecord>>> answer) {}

    private final CatalogueListing listing;
    private final ExecutorService threads = Executors.newFixedThreadPool(REQUESTS, ReadAhead::newThread);

    /** In the order of their keys. */
    private final Deque<Request> pending = new ArrayDeque<>();

    private List<PartitionKey> notRequested;

    ReadAhead(CatalogueListing listing, List<PartitionKey> keys) {
        this.listing = listing;
        this.notRequested = keys;
    }

    private static Thread newThread(Runnable work) {
        Thread thread = new Thread(work, "shelfmark-read-ahead");
        thread.setDaemon(true);
        return thread;
    }

    /** Returns the pages of the next partitions, at least one, or throws what the listing threw. Some must be left. */
    List<Page<SegmentRecord>> nextSet() {
        sendRequests();
        Request first = pending.removeFirst();
        List<Page<SegmentRecord>> pages = await(first);
        if (pages.size() < first.keys().size()) {
            pending.addFirst(
                    send(first.keys().subList(pages.size(), first.keys().size())));
        }
        sendRequests();
        return pages;
    }

    private void sendRequests() {
        while (pending.size() < REQUESTS && !notRequested.isEmpty()) {
            List<PartitionKey> keys = leadingKeys(notRequested);
            pending.addLast(send(keys));
            notRequested = notRequested.subList(keys.size(), notRequested.size());
        }
    }

    /** Returns the keys that one request may name. */
    private static List<PartitionKey> leadingKeys(List<PartitionKey> keys) {
        String clusterId = keys.get(0).clusterId();
        return keys.stream()
                .takeWhile(key -> key.clusterId().equals(clusterId))
                .limit(CatalogueListing.MAX_PAGE)
                .toList();
    }

    private Request send(List<PartitionKey> keys) {
        return new Request(keys, threads.submit(() -> listing.firstPages(keys, Kept.LIVE)));
    }

    /** The listing bounds the wait. */
    private static List<Page<SegmentRecord>> await(Request request) {
        try {
            return request.answer().get();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new StoreException.Unavailable(
                    "listing of the segments of " + request.keys().get(0) + ": the thread is interrupted", e);
        } catch (ExecutionException e) {
            if (e.getCause() instanceof Error error) {
                throw error;
            }
            throw e.getCause() instanceof RuntimeException failure ? failure : new IllegalStateException(e);
        }
    }

    /** Gives up the sets that nobody has taken. */
    @Override
    public void close() {
        threads.shutdownNow();
    }
}
