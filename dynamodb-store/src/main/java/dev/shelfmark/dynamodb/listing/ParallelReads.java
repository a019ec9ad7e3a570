package dev.shelfmark.dynamodb.listing;

import dev.shelfmark.dynamodb.connection.DynamoDbStoreConfig;
import dev.shelfmark.errors.Causes;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.threads.DaemonThreads;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Function;

/**
 * Reads several partitions in parallel, because a DynamoDB query covers only one partition key. Idle threads exit, so
 * there is nothing to close.
 */
public final class ParallelReads {

    /** Half of the default number of connections. */
    static final int MAX_THREADS = 16;

    private final ThreadPoolExecutor pool;

    /** Uses at most half of the connections, so that lookups and commits still get one. Threads start on demand. */
    public ParallelReads(DynamoDbStoreConfig config) {
        int threads = Math.max(1, Math.min(MAX_THREADS, config.maxConnections() / 2));
        pool = new ThreadPoolExecutor(
                threads,
                threads,
                1,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(),
                new DaemonThreads("shelfmark-parallel-read"));
        pool.allowCoreThreadTimeOut(true);
    }

    /**
     * Reads as many of the first keys as there can be threads. Returns the results in the order of the keys, or
     * throws the first failure.
     *
     * @param read must have a time limit of its own
     */
    <K, T> List<T> readLeading(List<K> keys, Function<K, T> read) {
        List<T> results = new ArrayList<>();
        readEach(keys.subList(0, Math.min(keys.size(), MAX_THREADS)), read, (key, result) -> results.add(result));
        return results;
    }

    /**
     * Passes the results to the consumer in the order of the keys, on the calling thread, while later reads continue.
     * Throws the first failure.
     *
     * @param read must have a time limit of its own
     */
    public <K, T> void readEach(List<K> keys, Function<K, T> read, BiConsumer<K, T> results) {
        List<Future<T>> reads =
                keys.stream().map(key -> pool.submit(() -> read.apply(key))).toList();
        try {
            for (int i = 0; i < keys.size(); i++) {
                results.accept(keys.get(i), reads.get(i).get());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new StoreException.Unavailable("read of " + keys.get(0) + ": the thread is interrupted", e);
        } catch (ExecutionException e) {
            throw Causes.unwrap(e);
        } finally {
            reads.forEach(unfinished -> unfinished.cancel(true));
        }
    }
}
