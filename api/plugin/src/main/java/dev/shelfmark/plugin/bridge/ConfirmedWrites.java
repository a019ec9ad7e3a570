package dev.shelfmark.plugin.bridge;

import dev.shelfmark.plugin.bridge.InFlightWrites.Permit;
import dev.shelfmark.plugin.cluster.ClusterSnapshot;
import dev.shelfmark.plugin.config.PluginEnvironment;
import dev.shelfmark.plugin.metrics.RlmmMetrics;
import dev.shelfmark.plugin.writes.PendingWrites;
import dev.shelfmark.plugin.writes.PendingWrites.Write;
import dev.shelfmark.plugin.writes.WriteRequest;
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
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.server.log.remote.storage.RemoteLogMetadataManager;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes updates during a migration, when the source of truth can change at any moment. An update is acknowledged only
 * once a poll of the cluster's record, begun after the write, still names the same source of truth. If the source of
 * truth has changed, the update is also written to the new one and confirmed in the same way. This stays correct
 * however long a thread pauses before it writes.
 *
 * <p>For example, a broker records a finished upload in Kafka's topic, and the cutover finishes just then. The next
 * poll names the catalogue, but the import may have missed that upload. So the broker writes the upload to the
 * catalogue as well, and only then acknowledges it to Kafka.
 *
 * <p>One thread sends the updates in order, and handles the results. Updates that cannot be sent yet wait until their
 * deadline.
 */
final class ConfirmedWrites {

    private static final Logger LOG = LoggerFactory.getLogger(ConfirmedWrites.class);
    private static final long RETRY_MS = 200;

    private final InFlightWrites permits;
    private final TopicManager topic;
    private final Bridge.Catalogue catalogue;
    private final RlmmMetrics metrics;
    private final ScheduledExecutorService thread;
    private final PendingWrites pendingWrites;

    /** Updates that have not been sent yet. This and the following fields are used by {@link #thread} only. */
    private final Deque<Write> held = new ArrayDeque<>();

    /** Updates that have been written, but that their first poll could not confirm. */
    private final List<Written> unconfirmed = new ArrayList<>();

    private boolean retrying;

    ConfirmedWrites(
            int brokerId,
            InFlightWrites permits,
            TopicManager topic,
            Bridge.Catalogue catalogue,
            RlmmMetrics metrics,
            PluginEnvironment environment) {
        this.permits = permits;
        this.topic = topic;
        this.catalogue = catalogue;
        this.metrics = metrics;
        this.thread = environment.scheduler(brokerId, "bridge");
        // Deadlines need their own thread, because Kafka's producer may block the sending thread.
        this.pendingWrites = new PendingWrites(
                environment.scheduler(brokerId, "bridge-deadlines"), this::whyOverdue, environment.ticker());
    }

    private record Written(Write write, SourceOfTruth where) {}

    /**
     * Queues an update. The future completes when the source of truth has the update, and fails if the update is refused
     * or its deadline passes. A deletion's updates must come through {@code DeletionWrites}.
     */
    CompletableFuture<Void> submit(WriteRequest update, Duration limit) {
        return pendingWrites.submit(update, limit, write -> thread.execute(() -> enqueue(write)));
    }

    private void enqueue(Write write) {
        held.add(write);
        send();
    }

    private String whyOverdue() {
        ClusterSnapshot snapshot = permits.snapshot();
        ClusterState state = snapshot.state();
        String why = state == null
                ? "the cluster's state is not known: " + snapshot.reason()
                : "the cluster is " + state + " since revision " + snapshot.revision()
                        + (state.draining() ? "; 'shelfmark state' shows the next step" : "");
        return "during a migration: " + why;
    }

    int waiting() {
        return pendingWrites.size();
    }

    /** Handles a poll: confirms updates and sends those that were waiting. */
    void onPoll(ClusterSnapshot snapshot) {
        if (pendingWrites.size() == 0) {
            // Return early, so that the thread is never started in a cluster that does not migrate.
            return;
        }
        thread.execute(() -> {
            List<Written> again = List.copyOf(unconfirmed);
            unconfirmed.clear();
            // These writes have already waited for one poll, so this poll certainly began after them.
            again.forEach(written -> confirmOrRepeat(written, snapshot));
            send();
        });
    }

    /**
     * Sends the updates that may be sent now. A partition's updates keep their order. An update that must wait delays
     * only its own partition.
     */
    private void send() {
        Set<TopicIdPartition> waiting = new HashSet<>();
        for (Iterator<Write> each = held.iterator(); each.hasNext(); ) {
            Write next = each.next();
            if (next.isDone()) {
                each.remove();
            } else if (!waiting.contains(next.request.partition())) {
                Optional<Permit> permit = permits.begin();
                if (permit.isEmpty()) {
                    return;
                } else if (send(next, permit.get())) {
                    each.remove();
                } else {
                    waiting.add(next.request.partition());
                }
            }
        }
    }

    /** Returns true if the update was sent or has failed, false if it must be tried again. */
    private boolean send(Write pending, Permit permit) {
        CompletableFuture<Void> answer;
        try {
            if (permit.source() == SourceOfTruth.TOPIC) {
                // A manager that has not read the partition yet would write the update, but then fail to read it back.
                Optional<RemoteLogMetadataManager> manager = topic.readyFor(pending.request.partition());
                if (manager.isEmpty()) {
                    return retryLater(permit);
                }
                answer = pending.request.toTopic().on(manager.get());
            } else {
                answer = catalogue.writes().writePastWindow(pending.request);
            }
        } catch (IllegalStateException notStarted) {
            // Kafka's own manager is starting or closing, and has sent nothing.
            LOG.debug("{}: not sent yet", pending.request, notStarted);
            return retryLater(permit);
        } catch (RemoteStorageException | RuntimeException | Error e) {
            // We also catch errors, because a permit that is never returned would block the next cutover or rollback.
            permits.end(permit);
            pending.fail("not written: " + e.getMessage(), e);
            return true;
        }
        CompletableFuture<Void> unused = answer.whenComplete((done, failure) -> {
            permits.end(permit);
            thread.execute(() -> onAnswer(pending, permit.source(), failure));
        });
        return true;
    }

    private boolean retryLater(Permit permit) {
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
                // We are probably out of memory. The next poll will send the update anyway.
            }
        }
        return false;
    }

    private void onAnswer(Write pending, SourceOfTruth where, @Nullable Throwable failure) {
        if (failure != null) {
            pending.fail("the write has failed, or its outcome is unknown: " + failure.getMessage(), failure);
            return;
        }
        Written written = new Written(pending, where);
        CompletableFuture<ClusterSnapshot> unused = catalogue
                .watch()
                .nextPoll()
                .whenComplete((snapshot, unknown) -> thread.execute(() -> {
                    if (unknown != null) {
                        unconfirmed.add(written);
                    } else {
                        confirmOrRepeat(written, snapshot);
                    }
                }));
    }

    /**
     * Handles a written update, given a poll that began after the write. We acknowledge the update if the source of
     * truth is the same, and write it again if not. If the cluster is draining or its state is unknown, we wait.
     */
    private void confirmOrRepeat(Written written, ClusterSnapshot snapshot) {
        Write pending = written.write();
        if (pending.isDone()) {
            return;
        }
        if (snapshot.writable() == SourceOfTruth.NEITHER) {
            unconfirmed.add(written);
        } else if (snapshot.writable() == written.where()) {
            pending.complete(null);
        } else {
            metrics.increment(
                    "bridge-writes-carried-over-total",
                    "writes that were repeated because the source of truth had changed");
            LOG.info(
                    "{} was written to the {} just before the cluster's state changed to {} (revision {}), so it is now written to the {} too",
                    pending.request,
                    written.where(),
                    snapshot.state(),
                    snapshot.revision(),
                    snapshot.writable());
            enqueue(pending);
        }
    }

    void close(Deadline deadline) {
        pendingWrites.close(deadline, thread);
    }
}
