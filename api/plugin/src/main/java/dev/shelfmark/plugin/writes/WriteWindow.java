package dev.shelfmark.plugin.writes;

import dev.shelfmark.kafka.KafkaExceptions;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Starts writes in order, and limits how many are in flight. Queued writes have no timeout of their own, because each
 * one either starts when an earlier write ends, or fails as soon as an earlier write fails for any reason other than a
 * refusal. Thread-safe.
 */
public final class WriteWindow {

    private final int size;

    /** The writes that have not started yet. This and the following fields are guarded by this object's lock. */
    private final Deque<Waiting> waiting = new ArrayDeque<>();

    private int inFlight;

    /** Whether a thread is starting writes. Only one thread does so at a time, which keeps the writes in order. */
    private boolean starting;

    private record Waiting(Supplier<CompletableFuture<Void>> write, CompletableFuture<Void> outcome) {}

    public WriteWindow(int size) {
        this.size = size;
    }

    /**
     * Starts a write as soon as there is room, and returns its outcome.
     *
     * @param write must not block, and must return a future that completes by a deadline
     */
    public CompletableFuture<Void> submit(Supplier<CompletableFuture<Void>> write) {
        Waiting added = new Waiting(write, new CompletableFuture<>());
        synchronized (this) {
            waiting.add(added);
        }
        fill();
        return added.outcome();
    }

    private void fill() {
        synchronized (this) {
            if (starting) {
                return;
            }
            starting = true;
        }
        for (Waiting next = takeNext(); next != null; next = takeNext()) {
            start(next);
        }
    }

    /**
     * Returns the next write to start. If there is none, or the window is full, returns null and lets another thread
     * take over.
     */
    private synchronized @Nullable Waiting takeNext() {
        if (waiting.isEmpty() || inFlight >= size) {
            starting = false;
            return null;
        }
        inFlight++;
        return waiting.remove();
    }

    private void start(Waiting next) {
        try {
            CompletableFuture<Void> unused = next.write().get().whenComplete((done, failure) -> end(next, failure));
        } catch (RuntimeException | Error e) {
            // Even an OutOfMemoryError must fail the future, or Kafka would wait for it forever.
            end(next, e);
        }
    }

    private void end(Waiting ended, @Nullable Throwable failure) {
        if (failure == null) {
            ended.outcome().complete(null);
        } else {
            ended.outcome().completeExceptionally(failure);
            if (!KafkaExceptions.isRefusal(failure)) {
                takeAll().forEach(abandoned -> abandoned.outcome().completeExceptionally(failure));
            }
        }
        synchronized (this) {
            inFlight--;
        }
        fill();
    }

    private synchronized List<Waiting> takeAll() {
        List<Waiting> all = List.copyOf(waiting);
        waiting.clear();
        return all;
    }
}
