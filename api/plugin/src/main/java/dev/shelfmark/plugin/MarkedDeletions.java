package dev.shelfmark.plugin;

import dev.shelfmark.catalogue.rules.DeletionMark;
import dev.shelfmark.catalogue.rules.MetadataEvent;
import dev.shelfmark.catalogue.rules.WriteOutcome;
import dev.shelfmark.kafka.KafkaExceptions;
import dev.shelfmark.plugin.broker.BrokerThread;
import dev.shelfmark.plugin.writes.WriteRequest;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.StateChangeReason;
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
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicIdPartition;
import org.jspecify.annotations.Nullable;

/**
 * Makes the deletion of a large partition cost Kafka's metadata thread one commit. That thread lists all segments, reports each
 * as DELETE_SEGMENT_STARTED, deletes the objects, and reports each as DELETE_SEGMENT_FINISHED. It waits only after the last
 * report of a kind, so this class gathers them:
 *
 * <ul>
 *   <li>The first kind becomes the partition's {@link DeletionMark}.
 *   <li>The second kind becomes one entry of the journal, from which the rows follow in the background.
 * </ul>
 *
 * <p>If a round is refused or remains incomplete, its reports are written one by one. Thread-safe.
 */
final class MarkedDeletions {
    private final BiFunction<TopicIdPartition, List<UUID>, CompletableFuture<Void>> defer;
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

    /** The reports of one state that are expected for the listed segments of a partition. */
    private record Round(
            TopicIdPartition partition, SegmentState state, List<UUID> listed, Set<UUID> missing, List<Held> held) {
        Round(TopicIdPartition partition, SegmentState state, List<UUID> listed) {
            this(partition, state, listed, new HashSet<>(listed), new ArrayList<>());
        }

        /** Whether a report is one of those that are missing. If so, it no longer is. */
        boolean takes(WriteRequest request) {
            return request.event() instanceof MetadataEvent.UpdateSegment update
                    && update.reason() == StateChangeReason.TOPIC_DELETION
                    && update.state() == state
                    && request.partition().equals(partition)
                    && missing.remove(update.segmentId());
        }
    }

    /** @param defer records that the objects of marked segments are deleted, or fails with a refusal */
    MarkedDeletions(
            BiFunction<TopicIdPartition, List<UUID>, CompletableFuture<Void>> defer,
            ScheduledExecutorService timer,
            Clock clock) {
        this.defer = defer;
        this.clock = clock;
        this.timer = timer;
    }

    /** Expects the reports of the segments that the metadata thread has just listed. */
    void onListed(TopicIdPartition partition, List<UUID> segmentIds) {
        begin(new Round(partition, SegmentState.DELETE_SEGMENT_STARTED, segmentIds));
    }

    /** Expects no more reports. Kafka sends no second round if it fails to delete an object. */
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
        boolean marks = complete.state() == SegmentState.DELETE_SEGMENT_STARTED;
        CompletableFuture<Void> written =
                started(() -> marks ? mark(complete) : defer.apply(complete.partition(), complete.listed()));
        CompletableFuture<Void> unused = written.whenComplete((done, failure) -> {
            if (failure != null && KafkaExceptions.isRefusal(failure)) {
                writeOneByOne(complete);
                return;
            }
            try {
                if (failure == null && marks) {
                    begin(new Round(complete.partition(), SegmentState.DELETE_SEGMENT_FINISHED, complete.listed()));
                }
            } finally {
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
