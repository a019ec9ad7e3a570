package dev.shelfmark.plugin.bridge;

import dev.shelfmark.kafka.KafkaExceptions;
import dev.shelfmark.plugin.MetadataService;
import dev.shelfmark.plugin.bridge.InFlightWrites.Permit;
import dev.shelfmark.plugin.cluster.ClusterWatch.ClusterSnapshot;
import dev.shelfmark.plugin.config.PluginThreads;
import dev.shelfmark.plugin.config.RlmmConfig;
import dev.shelfmark.plugin.metrics.RlmmMetrics;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.ClusterState.SourceOfTruth;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.server.log.remote.storage.RemoteLogMetadataManager;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes each report to the source of truth. A report is acknowledged only after a poll of the cluster's record that
 * began after the write and still names the same source of truth. If the source of truth has changed, the report is
 * also written to the new one and confirmed in the same way. So it does not matter how long a thread was paused between
 * its permit and its write.
 *
 * <p>One thread sends the reports, in the order of the calls, and handles the answers. Reports that cannot be sent yet
 * wait until their deadline.
 */
final class BridgedWrites {

    private static final Logger LOG = LoggerFactory.getLogger(BridgedWrites.class);
    private static final long RETRY_MS = 200;

    private final InFlightWrites permits;
    private final Supplier<CompletableFuture<ClusterSnapshot>> nextPoll;
    private final TopicManager topic;
    private final MetadataService catalogue;
    private final RlmmMetrics metrics;
    private final Duration wait;
    private final ScheduledThreadPoolExecutor thread;
    private final ScheduledThreadPoolExecutor deadlines;
    private final Set<Pending> open = ConcurrentHashMap.newKeySet();

    /** Reports that are not sent yet. This and the following fields are used by {@link #thread} only. */
    private final Deque<Pending> held = new ArrayDeque<>();

    /** Reports that are written but not confirmed by a poll. */
    private final List<Pending> unconfirmed = new ArrayList<>();

    private boolean retrying;

    private volatile boolean accepting = true;

    BridgedWrites(
            RlmmConfig config,
            InFlightWrites permits,
            Supplier<CompletableFuture<ClusterSnapshot>> nextPoll,
            TopicManager topic,
            MetadataService catalogue,
            RlmmMetrics metrics) {
        this.permits = permits;
        this.nextPoll = nextPoll;
        this.topic = topic;
        this.catalogue = catalogue;
        this.metrics = metrics;
        this.wait = config.duration(RlmmConfig.MIGRATION_WRITE_WAIT_MS);
        this.thread = new ScheduledThreadPoolExecutor(1, new PluginThreads(config.brokerId(), "bridge"));
        // Not on the sending thread, which Kafka's producer may block.
        this.deadlines = new ScheduledThreadPoolExecutor(1, new PluginThreads(config.brokerId(), "bridge-deadlines"));
        this.deadlines.setRemoveOnCancelPolicy(true);
    }

    /** A report that is not done. Compared by identity. */
    private static final class Pending {
        private final BridgedWrite report;
        private final Duration limit;
        private final CompletableFuture<Void> future = new CompletableFuture<>();
        private @Nullable SourceOfTruth written;

        Pending(BridgedWrite report, Duration limit) {
            this.report = report;
            this.limit = limit;
        }

        void fail(String why, @Nullable Throwable cause) {
            future.completeExceptionally(KafkaExceptions.notWritten(report + ": " + why, cause));
        }
    }

    /**
     * Queues a report. The future completes when the source of truth has the report, and fails if the report is refused
     * or its deadline passes.
     */
    CompletableFuture<Void> submit(BridgedWrite report) {
        return submit(report, wait);
    }

    /** Same as {@link #submit(BridgedWrite)}, with a limit that may be shorter than the configured one. */
    CompletableFuture<Void> submit(BridgedWrite report, Duration limit) {
        Pending pending = new Pending(report, limit);
        open.add(pending);
        if (!accepting) {
            // Check this only after adding the report to the open ones. If it is accepted now, close() finds it there.
            pending.fail("the plugin is closed", null);
        }
        Future<?> timer = null;
        try {
            // Repeated until the future is done, because failing it can fail.
            timer = deadlines.scheduleWithFixedDelay(
                    () -> overdue(pending), limit.toMillis(), RETRY_MS, TimeUnit.MILLISECONDS);
            thread.execute(() -> {
                held.add(pending);
                send();
            });
        } catch (RejectedExecutionException e) {
            pending.fail("the plugin is closed", e);
        } catch (RuntimeException | Error e) {
            // For example an OutOfMemoryError. If it reached Kafka's task, the task would never run again.
            pending.fail("not written, or the outcome is unknown: " + e, e);
        }
        Future<?> deadline = timer;
        return pending.future.whenComplete((done, failure) -> {
            open.remove(pending);
            if (deadline != null) {
                deadline.cancel(false);
            }
        });
    }

    private void overdue(Pending pending) {
        try {
            failOverdue(pending);
        } catch (RuntimeException | Error e) {
            tellOfTimer(e);
        }
    }

    private static void tellOfTimer(Throwable failure) {
        try {
            LOG.error("Could not fail a write that is past its deadline; it will be tried again", failure);
        } catch (RuntimeException | Error untold) {
            // For example an OutOfMemoryError. An exception here would cancel the timer.
        }
    }

    private void failOverdue(Pending pending) {
        ClusterSnapshot snapshot = permits.snapshot();
        ClusterState state = snapshot.state();
        String why = state == null
                ? "the cluster's state is not known: " + snapshot.reason()
                : "the cluster is " + state + " since revision " + snapshot.revision()
                        + (state.draining() ? "; 'shelfmark state' shows the next step" : "");
        pending.fail(
                "not written within " + pending.limit.toMillis() + " ms (" + RlmmConfig.BROKER_PREFIX
                        + RlmmConfig.MIGRATION_WRITE_WAIT_MS + "): " + why
                        + ". The outcome is unknown; repeating the write is safe",
                null);
    }

    /** Returns the number of reports that are not done. */
    int waiting() {
        return open.size();
    }

    /** Handles a poll: confirms reports and sends those that were waiting. */
    void observed(ClusterSnapshot snapshot) {
        run(() -> {
            List<Pending> again = List.copyOf(unconfirmed);
            unconfirmed.clear();
            // Each was added after a poll that began after its write, and this poll began even later.
            again.forEach(pending -> judge(pending, snapshot));
            send();
        });
    }

    /**
     * Sends the reports that may be sent now. A partition's reports keep their order. A report that must wait delays
     * only its own partition.
     */
    private void send() {
        Set<TopicIdPartition> waiting = new HashSet<>();
        for (Iterator<Pending> each = held.iterator(); each.hasNext(); ) {
            Pending next = each.next();
            if (next.future.isDone()) {
                each.remove();
            } else if (!waiting.contains(next.report.partition())) {
                Optional<Permit> permit = permits.begin();
                if (permit.isEmpty()) {
                    return;
                } else if (send(next, permit.get())) {
                    each.remove();
                } else {
                    waiting.add(next.report.partition());
                }
            }
        }
    }

    /** Returns true if the report was sent or has failed, false if it must be tried again. */
    private boolean send(Pending pending, Permit permit) {
        CompletableFuture<Void> answer;
        try {
            if (permit.source() == SourceOfTruth.TOPIC) {
                Optional<RemoteLogMetadataManager> manager = topic.current();
                // A manager that has not read the partition yet would write the report, but then fail because it cannot
                // read it back.
                if (manager.isEmpty() || !TopicManager.hasRead(manager.get(), pending.report.partition())) {
                    return notNow(permit);
                }
                answer = pending.report.to(manager.get());
            } else {
                answer = pending.report.to(catalogue);
            }
        } catch (IllegalStateException notStarted) {
            // Kafka's manager is starting or closing, and has sent nothing.
            LOG.debug("{}: not sent yet", pending.report, notStarted);
            return notNow(permit);
        } catch (RemoteStorageException | RuntimeException | Error e) {
            // Errors too: a permit that is never returned would block the next cutover or rollback.
            permits.end(permit);
            pending.fail("not written: " + e.getMessage(), e);
            return true;
        }
        CompletableFuture<Void> unused = answer.whenComplete((done, failure) -> {
            permits.end(permit);
            run(() -> answered(pending, permit.source(), failure));
        });
        return true;
    }

    private boolean notNow(Permit permit) {
        permits.end(permit);
        if (!retrying) {
            try {
                Future<?> unused = thread.schedule(
                        () -> {
                            retrying = false;
                            send();
                        },
                        RETRY_MS,
                        TimeUnit.MILLISECONDS);
                retrying = true;
            } catch (RuntimeException | Error e) {
                // No memory, or the plugin is closing. The next poll sends the report too.
            }
        }
        return false;
    }

    private void answered(Pending pending, SourceOfTruth where, @Nullable Throwable failure) {
        if (failure != null) {
            pending.fail("not written, or the outcome is unknown: " + failure.getMessage(), failure);
            return;
        }
        pending.written = where;
        CompletableFuture<ClusterSnapshot> unused = nextPoll.get()
                .whenComplete((snapshot, unknown) -> run(() -> {
                    if (unknown != null) {
                        unconfirmed.add(pending);
                    } else {
                        judge(pending, snapshot);
                    }
                }));
    }

    /**
     * Decides on a written report, given a poll that began after the write: confirms it, keeps it, or writes it again.
     */
    private void judge(Pending pending, ClusterSnapshot snapshot) {
        if (pending.future.isDone()) {
            return;
        }
        ClusterState state = snapshot.state();
        if (state == null || state.draining() || state.sourceOfTruth() == SourceOfTruth.NOWHERE) {
            unconfirmed.add(pending);
        } else if (state.sourceOfTruth() == pending.written) {
            pending.future.complete(null);
        } else {
            metrics.happened(
                    "bridge-writes-carried-over-total",
                    "writes that were repeated because the source of truth had changed");
            LOG.info(
                    "{} was written to the {} before the cluster was {} (revision {}): writing it to the {} too",
                    pending.report,
                    pending.written,
                    state,
                    snapshot.revision(),
                    state.sourceOfTruth());
            held.add(pending);
            send();
        }
    }

    private void run(Runnable task) {
        try {
            thread.execute(task);
        } catch (RejectedExecutionException e) {
            LOG.debug("Closing with reports left", e);
        }
    }

    /** Accepts no more reports, waits for those under way until a deadline, and fails the rest. */
    void close(Deadline deadline) {
        accepting = false;
        deadline.await(open::isEmpty);
        thread.shutdownNow();
        deadlines.shutdownNow();
        open.forEach(pending ->
                pending.fail("the plugin was closed; the outcome is unknown; repeating the write is safe", null));
    }
}
