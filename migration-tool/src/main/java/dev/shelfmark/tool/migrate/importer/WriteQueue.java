package dev.shelfmark.tool.migrate.importer;

import dev.shelfmark.errors.Causes;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/**
 * Runs an import's writes in the background, one at a time and in order. A write begins as soon as the one before it
 * has succeeded, so the store need not wait for the caller. After a failure, no queued write begins.
 *
 * <p>If a write has failed, the methods that wait rethrow its exception and clear the queue. An interrupt does not end
 * a wait, because the write may still be applied. Not thread-safe.
 */
final class WriteQueue {

    private static final Executor NEW_THREAD = task -> new Thread(task, "shelfmark-import-load").start();

    private final LongConsumer imported;

    /** The writes whose outcome the caller has not seen yet, oldest first. */
    private final Deque<CompletableFuture<Long>> writes = new ArrayDeque<>();

    /** @param imported receives the result of each successful write, on the caller's thread */
    WriteQueue(LongConsumer imported) {
        this.imported = imported;
    }

    /** Adds a write without waiting. The write returns the number of records that it stands for. */
    void add(LongSupplier write) {
        CompletableFuture<Long> before = writes.isEmpty() ? CompletableFuture.completedFuture(0L) : writes.getLast();
        writes.add(before.thenApplyAsync(unused -> write.getAsLong(), NEW_THREAD));
    }

    /** Collects the results of the writes that have ended, without waiting for the others. */
    void collectEnded() {
        while (!writes.isEmpty() && writes.getFirst().isDone()) {
            awaitOldest();
        }
    }

    /** Whether the results of all writes have been collected. */
    boolean isEmpty() {
        return writes.isEmpty();
    }

    /** Waits until all writes have succeeded. */
    void awaitAll() {
        while (!writes.isEmpty()) {
            awaitOldest();
        }
    }

    private void awaitOldest() {
        try {
            imported.accept(writes.removeFirst().join());
        } catch (CompletionException e) {
            // The later writes never begin, and would only repeat this failure.
            writes.clear();
            throw Causes.unwrap(e);
        }
    }
}
