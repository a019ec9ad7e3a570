package dev.shelfmark.store.admin;

import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.StoreException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/**
 * Prefetches many partitions, set after set. While the caller works on one set, the
 * next two are read on other threads. One thread calls the methods.
 */
final class ReadAhead implements AutoCloseable {

    /** While the store answers one request, the answer to the other is decoded. */
    private static final int REQUESTS = 2;

    /** How many rows a request should return. A store that stops at its own limit leaves a rest, for which the caller waits. */
    private static final int ROWS_PER_REQUEST = 12 * CatalogueListing.MAX_PAGE;

    private record Request(List<PartitionKey> keys, Future<List<Prefetched>> answer) {}

    private final CatalogueListing listing;
    private final Prefetched.Scope scope;
    private final ExecutorService threads = Executors.newFixedThreadPool(REQUESTS, ReadAhead::newThread);

    /** In the order of their keys. */
    private final Deque<Request> pending = new ArrayDeque<>();

    private List<PartitionKey> notRequested;
    private int keysPerRequest = CatalogueListing.MAX_PAGE;

    ReadAhead(CatalogueListing listing, List<PartitionKey> keys, Prefetched.Scope scope) {
        this.listing = listing;
        this.scope = scope;
        this.notRequested = keys;
    }

    private static Thread newThread(Runnable work) {
        Thread thread = new Thread(work, "shelfmark-read-ahead");
        thread.setDaemon(true);
        return thread;
    }

    /** Returns the next partitions, at least one, or throws what the listing threw. Some must be left. */
    List<Prefetched> nextSet() {
        sendRequests();
        Request first = pending.removeFirst();
        List<Prefetched> partitions = await(first);
        if (partitions.size() < first.keys().size()) {
            pending.addFirst(
                    send(first.keys().subList(partitions.size(), first.keys().size())));
        }
        keysPerRequest = keysThatFit(partitions);
        sendRequests();
        return partitions;
    }

    /** Returns how many partitions a request should name, if they are as large as these. */
    private static int keysThatFit(List<Prefetched> partitions) {
        int rows = partitions.stream().mapToInt(Prefetched::rows).sum();
        return Math.min(CatalogueListing.MAX_PAGE, ROWS_PER_REQUEST * partitions.size() / Math.max(1, rows));
    }

    private void sendRequests() {
        while (pending.size() < REQUESTS && !notRequested.isEmpty()) {
            List<PartitionKey> keys = leadingKeys(notRequested);
            pending.addLast(send(keys));
            notRequested = notRequested.subList(keys.size(), notRequested.size());
        }
    }

    /** Returns the keys that one request may name. */
    private List<PartitionKey> leadingKeys(List<PartitionKey> keys) {
        String clusterId = keys.get(0).clusterId();
        return keys.stream()
                .takeWhile(key -> key.clusterId().equals(clusterId))
                .limit(keysPerRequest)
                .toList();
    }

    private Request send(List<PartitionKey> keys) {
        return new Request(keys, threads.submit(() -> listing.prefetch(keys, scope)));
    }

    /** The listing bounds the wait. */
    private static List<Prefetched> await(Request request) {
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
