package dev.shelfmark.plugin.writes;

import dev.shelfmark.catalogue.rules.MetadataEvent;
import dev.shelfmark.plugin.cluster.CallGate;
import dev.shelfmark.plugin.guard.DatabaseCheck;
import dev.shelfmark.plugin.metrics.RlmmMetrics;
import dev.shelfmark.retry.Ticker;
import dev.shelfmark.store.SegmentState;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * The path of a write to the catalogue. Each of Kafka's updates is checked at the gate, queued, and recorded in the
 * metrics. Thread-safe.
 */
public final class CatalogueWrites {

    private final CallGate gate;
    private final WriteQueues queues;
    private final DeletionWrites deletions;
    private final DatabaseCheck databaseCheck;
    private final RlmmMetrics metrics;
    private final Duration timeout;
    private final Ticker ticker;

    /** @param timeout how long an update may take, from the call to its commit */
    public CatalogueWrites(
            CallGate gate,
            WriteQueues queues,
            DeletionWrites deletions,
            DatabaseCheck databaseCheck,
            RlmmMetrics metrics,
            Duration timeout,
            Ticker ticker) {
        this.gate = gate;
        this.queues = queues;
        this.deletions = deletions;
        this.databaseCheck = databaseCheck;
        this.metrics = metrics;
        this.timeout = timeout;
        this.ticker = ticker;
    }

    /** Writes an update to the catalogue. Never throws, and the future always completes by a deadline. */
    public CompletableFuture<Void> write(WriteRequest request) {
        return measure(request, () -> start(request));
    }

    /**
     * Like {@link #write}, for a caller that has already passed a deletion's updates through {@link DeletionWrites}.
     * Such an update holds a place in the window, and would wait in vain for a second one if the window is full.
     */
    public CompletableFuture<Void> writePastWindow(WriteRequest request) {
        return measure(
                request, () -> queue(request, request.deletesPartition() ? DeletionWrites.cap(timeout) : timeout));
    }

    private CompletableFuture<Void> measure(WriteRequest request, Supplier<CompletableFuture<Void>> write) {
        long began = ticker.nanoTime();
        if (request.event() instanceof MetadataEvent.AddSegment) {
            metrics.led().onUploadStarted(request.partition());
        }
        return write.get().whenComplete((done, failure) -> {
            metrics.call(request.call()).record(ticker.nanoTime() - began);
            if (failure == null) {
                onCommitted(request);
            } else {
                metrics.recordFailure(request.call());
            }
        });
    }

    private CompletableFuture<Void> start(WriteRequest request) {
        if (!request.deletesPartition()) {
            return queue(request, timeout);
        }
        // A deletion's updates may have to wait for each other, so we check the gate again when each one is sent.
        return gate.writeRefusal(ticker.nanoTime())
                .map(reason -> fail(request, reason))
                .orElseGet(() -> deletions.submit(request, timeout, this::queue));
    }

    private CompletableFuture<Void> queue(WriteRequest request, Duration limit) {
        return gate.writeRefusal(ticker.nanoTime())
                .map(reason -> fail(request, reason))
                .orElseGet(() -> queues.submit(gate.keyAfterLocalLogCheck(request.partition()), request, limit));
    }

    private void onCommitted(WriteRequest request) {
        databaseCheck.onCommit();
        if (request.event() instanceof MetadataEvent.UpdateSegment update
                && update.state() == SegmentState.COPY_SEGMENT_FINISHED) {
            metrics.led().onUploadFinished(request.partition());
        }
    }

    /** Fails a write that arrived while the cluster had no source of truth. */
    public CompletableFuture<Void> reject(WriteRequest request) {
        metrics.recordRejection(request.call());
        return fail(request, gate.whyThereIsNoSource(ticker.nanoTime()));
    }

    /** Fails a write. If it is part of a deletion, also warns the operator that Kafka will not retry. */
    private CompletableFuture<Void> fail(WriteRequest request, String reason) {
        return deletions.reject(request, "the catalogue is not accepting writes: " + reason);
    }
}
