package dev.shelfmark.tool.restore;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.BiConsumer;
import java.util.function.Function;

/** Divides work on thousands of partitions. */
final class Batches {
    private Batches() {}

    /** Splits a list into parts of at most {@code size} items. */
    static <T> List<List<T>> of(List<T> items, int size) {
        List<List<T>> batches = new ArrayList<>();
        for (int from = 0; from < items.size(); from += size) {
            batches.add(items.subList(from, Math.min(items.size(), from + size)));
        }
        return batches;
    }

    /**
     * Works on several items at a time, and ends at the first failure.
     *
     * @param done receives the results in the order of the items, on the calling thread
     */
    static <T, R> void inParallel(List<T> items, int threads, Function<T, R> work, BiConsumer<T, R> done) {
        ExecutorService pool = Executors.newFixedThreadPool(threads);
        try {
            // Limits how many results wait in memory.
            for (List<T> batch : of(items, 4 * threads)) {
                List<CompletableFuture<R>> results = batch.stream()
                        .map(item -> CompletableFuture.supplyAsync(() -> work.apply(item), pool))
                        .toList();
                for (int i = 0; i < batch.size(); i++) {
                    done.accept(batch.get(i), results.get(i).join());
                }
            }
        } catch (CompletionException e) {
            throw e.getCause() instanceof RuntimeException cause ? cause : e;
        } finally {
            pool.shutdownNow();
        }
    }
}
