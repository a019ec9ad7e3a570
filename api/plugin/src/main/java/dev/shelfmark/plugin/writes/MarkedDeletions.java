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
 * <p>Kafka's metadata thread lists all segments, reports each as DELETE_SEGMENT_STARTED, and waits only after the last report.
 * This class gathers those reports, and writes the partition's {@link DeletionMark} in their place. If the mark is refused, for
 * example because an upload has added a segment since the list, or if some reports never come, the reports are written one by
 * one. Thread-safe.
 */
final class MarkedDeletions {
    private final Clock clock;
    private final ScheduledExecutorService timer;

    /** The reports that are being gathered. Kafka deletes one partition at a time. Guarded by this object's lock. */
    private @Nullable Round round;

    private boolean isClosed;

    /** A report that waits for the others of its round. */
    private record Held(
            WriteRequest request,
            Function<WriteRequest, CompletableFuture<Void>> write,
            CompletableFuture<Void> outcome) {}

    /** The reports that are expected for the listed segments of a partition. */
    private record Round(TopicIdPartition partition, List<UUID> listed, Set<UUID> missing, List<Held> held) {
        Round(TopicIdPartition partition, List<UUID> listed) {
            this(partition, listed, new HashSet<>(listed), new ArrayList<>());
        }

        /** Whether a report is one of those that are missing. If so, it no longer is. */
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

    /** Expects the reports of the segments that the metadata thread has just listed. */
    void onListed(TopicIdPartition partition, List<UUID> segmentIds) {
        begin(new Round(partition, segmentIds));
    }

    /** Expects no more reports, and writes those that still wait. */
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
     * Returns the outcome of a report of the metadata thread.
     *
     * @param write writes this report by itself, or the mark in its place. The future completes by a deadline
     */
    CompletableFuture<Void> submit(WriteRequest request, Function<WriteRequest, CompletableFuture<Void>> write) {
        Held report = new Held(request, write, new CompletableFuture<>());
        Round joined;
        boolean isComplete = false;
        synchronized (this) {
            joined = round != null && round.takes(request) ? round : null;
            if (joined != null) {
                hold(joined, report);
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
        return report.outcome();
    }

    private void hold(Round joined, Held report) {
        if (joined.held().isEmpty()) {
            Future<?> unused =
                    timer.schedule(() -> giveUp(joined), BrokerThread.METADATA_WAIT.toMillis(), TimeUnit.MILLISECONDS);
        }
        joined.held().add(report);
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
                complete.held().forEach(report -> end(report, failure));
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
        for (Held report : round.held()) {
            CompletableFuture<Void> unused = started(() -> report.write().apply(report.request()))
                    .whenComplete((done, failure) -> end(report, failure));
        }
    }

    private static CompletableFuture<Void> started(Supplier<CompletableFuture<Void>> write) {
        try {
            return write.get();
        } catch (RuntimeException | Error e) {
            // For example an OutOfMemoryError. Kafka would wait for the outcome forever.
            return CompletableFuture.failedFuture(e);
        }
    }

    private static void end(Held report, @Nullable Throwable failure) {
        if (failure == null) {
            report.outcome().complete(null);
        } else {
            report.outcome().completeExceptionally(failure);
        }
    }

    /** Gathers no more reports, and passes on those that wait. */
    void close() {
        synchronized (this) {
            isClosed = true;
        }
        begin(null);
    }
}
