package dev.shelfmark.plugin.writes;

import dev.shelfmark.catalogue.rules.DeletionMark;
import dev.shelfmark.catalogue.rules.MetadataEvent;
import dev.shelfmark.catalogue.rules.WriteOutcome;
import dev.shelfmark.kafka.KafkaExceptions;
import dev.shelfmark.plugin.broker.BrokerThread;
import dev.shelfmark.store.SegmentState;
import java.time.Clock;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicIdPartition;
import org.jspecify.annotations.Nullable;

/**
 * Begins the deletion of a whole partition with a single commit, so that no failure can leave it half begun.
 *
 * <p>Kafka's metadata thread lists all segments, reports each as DELETE_SEGMENT_STARTED, and waits only after the last
 * update. This class gathers those updates, and writes the partition's {@link DeletionMark} in their place. If the mark
 * is refused, for example because an upload has added a segment since Kafka listed them, or if some updates never
 * arrive, the updates are written one by one. Thread-safe.
 */
final class MarkedDeletions {
    private final Clock clock;
    private final ScheduledExecutorService timer;

    /** The updates that are being gathered. Kafka deletes one partition at a time. Guarded by this object's lock. */
    private @Nullable Round round;

    private boolean isClosed;

    /** An update that is held back until all updates of its partition have arrived. */
    private record Held(
            WriteRequest request,
            Function<WriteRequest, CompletableFuture<Void>> write,
            CompletableFuture<Void> outcome) {}

    /**
     * One partition's deletion: the segments that Kafka has listed, and the updates that have arrived for them so far.
     */
    private record Round(TopicIdPartition partition, List<UUID> listed, Set<UUID> missing, List<Held> held) {
        Round(TopicIdPartition partition, List<UUID> listed) {
            this(partition, listed, new HashSet<>(listed), new ArrayList<>());
        }

        /** If the update is one that we are still expecting, ticks it off and returns true. */
        boolean takes(WriteRequest request) {
            return request.event() instanceof MetadataEvent.UpdateSegment update
                    && update.state() == SegmentState.DELETE_SEGMENT_STARTED
                    && request.partition().equals(partition)
                    && missing.remove(update.segmentId());
        }
    }

    MarkedDeletions(ScheduledExecutorService timer, Clock clock) {
        this.clock = clock;
        this.timer = timer;
    }

    /** Starts collecting the updates for the segments that the metadata thread has just listed. */
    void onListed(TopicIdPartition partition, List<UUID> segmentIds) {
        begin(new Round(partition, segmentIds));
    }

    /** Stops collecting updates for the current deletion, and writes any that are still held back. */
    void onDeletionEnded() {
        begin(null);
    }

    private void begin(@Nullable Round next) {
        Round incomplete;
        synchronized (this) {
            incomplete = round;
            round = isClosed ? null : next;
        }
        if (incomplete != null) {
            writeOneByOne(incomplete);
        }
    }

    /**
     * Writes an update from the metadata thread, or holds it back for the deletion mark. Returns the update's outcome.
     *
     * @param write writes this update by itself, or the mark in its place. The future completes by a deadline
     */
    CompletableFuture<Void> submit(WriteRequest request, Function<WriteRequest, CompletableFuture<Void>> write) {
        Held update = new Held(request, write, new CompletableFuture<>());
        Round joined;
        boolean isComplete = false;
        synchronized (this) {
            joined = round != null && round.takes(request) ? round : null;
            if (joined != null) {
                hold(joined, update);
                isComplete = joined.missing().isEmpty();
                round = isComplete ? null : joined;
            }
        }
        if (joined == null) {
            return write.apply(request);
        }
        if (isComplete) {
            writeTogether(joined);
        }
        return update.outcome();
    }

    private void hold(Round joined, Held update) {
        if (joined.held().isEmpty()) {
            Future<?> unused =
                    timer.schedule(() -> giveUp(joined), BrokerThread.METADATA_WAIT.toMillis(), TimeUnit.MILLISECONDS);
        }
        joined.held().add(update);
    }

    @SuppressWarnings("ReferenceEquality")
    private void giveUp(Round overdue) {
        synchronized (this) {
            if (round != overdue) {
                return;
            }
            round = null;
        }
        writeOneByOne(overdue);
    }

    private void writeTogether(Round complete) {
        CompletableFuture<Void> unused = started(() -> mark(complete)).whenComplete((done, failure) -> {
            if (failure != null && KafkaExceptions.isRefusal(failure)) {
                writeOneByOne(complete);
            } else {
                complete.held().forEach(update -> end(update, failure));
            }
        });
    }

    private CompletableFuture<Void> mark(Round complete) {
        MetadataEvent mark = new MetadataEvent.MarkSegments(complete.listed(), clock.millis());
        return complete.held().get(0).write().apply(new WriteRequest("update", complete.partition(), mark, topic -> {
            throw KafkaExceptions.refused(
                    new WriteOutcome.Refused(false, "Kafka's metadata topic has no deletion mark"));
        }));
    }

    private static void writeOneByOne(Round round) {
        for (Held update : round.held()) {
            CompletableFuture<Void> unused = started(() -> update.write().apply(update.request()))
                    .whenComplete((done, failure) -> end(update, failure));
        }
    }

    private static CompletableFuture<Void> started(Supplier<CompletableFuture<Void>> write) {
        try {
            return write.get();
        } catch (RuntimeException | Error e) {
            // Even an OutOfMemoryError must fail the future, or Kafka would wait for it forever.
            return CompletableFuture.failedFuture(e);
        }
    }

    private static void end(Held update, @Nullable Throwable failure) {
        if (failure == null) {
            update.outcome().complete(null);
        } else {
            update.outcome().completeExceptionally(failure);
        }
    }

    /** Stops collecting updates, and writes those that are waiting. */
    void close() {
        synchronized (this) {
            isClosed = true;
        }
        begin(null);
    }
}
