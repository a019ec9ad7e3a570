package dev.shelfmark.tool.mend.repair.run;

import dev.shelfmark.retry.Backoff;
import dev.shelfmark.tool.bucket.ObjectStorage;
import dev.shelfmark.tool.cli.failure.ExitCode;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.locks.LockSupport;

/** Deletes objects in parallel, with a few retries each. */
final class ObjectRemoval implements AutoCloseable {

    private static final int ATTEMPTS = 3;
    private static final Backoff PAUSES = new Backoff(Duration.ofMillis(400), Duration.ofSeconds(1));

    private final ObjectStorage storage;
    private final ExecutorService threads;

    /** @param requests the maximum number of concurrent requests */
    ObjectRemoval(ObjectStorage storage, int requests) {
        this.storage = storage;
        this.threads = Executors.newFixedThreadPool(requests, task -> {
            Thread thread = new Thread(task, "shelfmark-repair");
            thread.setDaemon(true);
            return thread;
        });
    }

    /** Runs tasks in parallel and waits for all of them. Throws the first failure, if there is one. */
    <T> List<T> all(List<Callable<T>> tasks) {
        List<T> results = new ArrayList<>(tasks.size());
        try {
            RuntimeException failure = null;
            for (Future<T> task : threads.invokeAll(tasks)) {
                try {
                    results.add(task.get());
                } catch (ExecutionException e) {
                    failure = failure != null ? failure : unchecked(Objects.requireNonNullElse(e.getCause(), e));
                }
            }
            if (failure != null) {
                throw failure;
            }
            return results;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw ToolFailure.refused("interrupted; run the same command again to go on");
        }
    }

    private static RuntimeException unchecked(Throwable cause) {
        if (cause instanceof Error error) {
            throw error;
        }
        return cause instanceof RuntimeException e ? e : ToolFailure.internal(String.valueOf(cause), cause);
    }

    /** Deletes one object. */
    void delete(String key) {
        for (int attempt = 1; ; attempt++) {
            try {
                storage.delete(key);
                return;
            } catch (ToolFailure e) {
                if (attempt == ATTEMPTS || e.exitCode() != ExitCode.STORAGE) {
                    throw e;
                }
                LockSupport.parkNanos(PAUSES.pause(attempt).toNanos());
            }
        }
    }

    @Override
    public void close() {
        threads.shutdownNow();
    }
}
