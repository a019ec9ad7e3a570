package dev.shelfmark.plugin.cluster;

import dev.shelfmark.config.RlmmConfig;
import dev.shelfmark.plugin.config.PluginEnvironment;
import dev.shelfmark.plugin.guard.BrokerIdentity;
import dev.shelfmark.plugin.guard.DatabaseCheck;
import dev.shelfmark.plugin.guard.Verdict;
import dev.shelfmark.retry.Ticker;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.cluster.ClusterRecord;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Polls the cluster's record on a thread of its own, and writes this broker's heartbeat. Because this happens in the
 * background, Kafka's threads do not normally wait for a poll, and the plugin recovers by itself when the store becomes
 * available.
 */
public final class ClusterWatch implements AutoCloseable {

    public static final String VERSION = Objects.requireNonNullElse(
            ClusterWatch.class.getPackage().getImplementationVersion(), "(unpackaged build)");

    private static final Logger LOG = LoggerFactory.getLogger(ClusterWatch.class);

    /** The longest interval between polls during an outage, a pause or a migration. */
    private static final Duration FAST_POLL = Duration.ofSeconds(1);

    private static final Duration LEAVING = Duration.ofSeconds(1);

    private final CatalogueStore store;
    private final String clusterId;
    private final RlmmConfig config;
    private final Duration poll;
    private final Duration fastPoll;
    private final DatabaseCheck databaseCheck;
    private final Safeguards safeguards = new Safeguards();
    private final HeartbeatWriter heartbeats;
    private final Ticker ticker;
    private final ScheduledExecutorService thread;
    private volatile @Nullable ClusterObserver observer;
    private @Nullable CompletableFuture<ClusterSnapshot> requested;
    private @Nullable Future<?> scheduledPoll;
    private boolean verified;
    private boolean outageLogged;
    private boolean failureLogged;
    private volatile long polledServerChanges;
    private volatile boolean closing;
    private volatile boolean lastAnswerWasSettled;
    private volatile @Nullable String failure;
    private volatile ClusterSnapshot snapshot;

    /** Creates the watch and connects to the store in the background. Polls begin with {@link #start}. */
    public ClusterWatch(
            CatalogueStore store,
            RlmmConfig config,
            BrokerIdentity broker,
            DatabaseCheck databaseCheck,
            PluginEnvironment environment) {
        this.store = store;
        this.clusterId = config.clusterId();
        this.config = config;
        this.poll = config.clusterStatePoll();
        this.fastPoll = Collections.min(List.of(poll, FAST_POLL));
        this.databaseCheck = databaseCheck;
        this.heartbeats = new HeartbeatWriter(store, config, broker.process(), safeguards, fastPoll, environment);
        this.ticker = environment.ticker();
        this.snapshot = ClusterSnapshot.beforeFirstPoll(ticker.nanoTime());
        this.thread = environment.scheduler(config.brokerId(), "watch");
        thread.execute(this::connect);
    }

    private void connect() {
        try {
            store.verify();
            verified = true;
        } catch (RuntimeException | Error e) {
            // The first poll tries again and reports the failure.
            LOG.debug("Cluster {}: the database cannot be reached yet", clusterId, e);
        }
    }

    /** Receives the results of the polls, on the watch's thread. */
    public interface ClusterObserver {
        /**
         * Called after each poll, even if nothing has changed. The exception is an outage, during which the last known
         * state is kept and this method is not called.
         */
        void observed(ClusterSnapshot snapshot);

        /** Returns what this broker's heartbeat may acknowledge. */
        Acknowledgement acknowledgement();
    }

    public Safeguards safeguards() {
        return safeguards;
    }

    public ClusterSnapshot snapshot() {
        return snapshot;
    }

    /** Returns why the last poll failed; empty if it succeeded or there was none. */
    public Optional<String> failing() {
        return Optional.ofNullable(failure);
    }

    /**
     * Whether the last poll that the database answered found the cluster {@linkplain ClusterSnapshot#settled settled},
     * however long ago that was. A rejected login is no answer, because it says nothing about the cluster.
     */
    public boolean wasLastSeenSettled() {
        return lastAnswerWasSettled && !closing;
    }

    public void start(ClusterObserver receiver) {
        observer = receiver;
        thread.execute(this::pollAgain);
    }

    private void pollAgain() {
        try {
            poll();
        } catch (StoreException e) {
            LOG.debug("Cluster {}: its state cannot be read", clusterId, e);
        } finally {
            pollLater();
        }
    }

    private void pollLater() {
        boolean isCalm = failure == null
                && snapshot.settled()
                && !databaseCheck.awaitsExamination()
                && !databaseCheck.isContested();
        Duration next = isCalm ? poll : fastPoll;
        // Jitter, so that brokers that were started together do not poll together.
        long nanos = (long) (next.toNanos() * ticker.jitter().nextDouble(0.8, 1.0));
        if (scheduledPoll != null) {
            scheduledPoll.cancel(false);
        }
        scheduledPoll = thread.schedule(this::pollAgain, nanos, TimeUnit.NANOSECONDS);
    }

    /** Triggers an immediate poll if a request has reached a different server than the last poll did. Never blocks. */
    public void pollIfServerChanged() {
        long serverChanges = store.serverChanges();
        if (serverChanges != polledServerChanges) {
            polledServerChanges = serverChanges;
            thread.execute(this::pollAgain);
        }
    }

    /**
     * Returns the result of a poll that begins after this call. Callers that arrive during a poll share the next one.
     * The future fails with a {@link StoreException} if the store cannot be read.
     */
    public synchronized CompletableFuture<ClusterSnapshot> nextPoll() {
        if (requested == null) {
            if (closing) {
                return CompletableFuture.failedFuture(new StoreException.Unavailable("the plugin is closed", null));
            }
            requested = new CompletableFuture<>();
            thread.execute(this::pollOnRequest);
        }
        return requested;
    }

    private void pollOnRequest() {
        CompletableFuture<ClusterSnapshot> answer;
        synchronized (this) {
            answer = requested;
            requested = null;
        }
        if (answer == null) {
            return;
        }
        try {
            answer.complete(poll());
        } catch (RuntimeException | Error e) {
            answer.completeExceptionally(e);
        }
    }

    private ClusterSnapshot poll() {
        ClusterObserver observer = Objects.requireNonNull(this.observer, "the watch is not started");
        if (closing) {
            throw new StoreException.Unavailable("the plugin is closed", null);
        }
        long began = ticker.nanoTime();
        try {
            if (!verified) {
                store.verify();
                verified = true;
            }
            Examination examination = examine(began);
            ClusterSnapshot next = examination.snapshot();
            lastAnswerWasSettled = next.settled();
            failureLogged = false;
            failure = null;
            if (outageLogged) {
                outageLogged = false;
                LOG.info("Cluster {}: the database can be reached again", clusterId);
            }
            observer.observed(next);
            if (!databaseCheck.isContested()) {
                heartbeats.beatIfDue(observer.acknowledgement(), next, snapshot.revision());
            }
            snapshot = next;
            if (examination.verdict() instanceof Verdict.Admitted admitted) {
                publishRecord(admitted);
            }
            return next;
        } catch (StoreException.Unavailable | StoreException.OutcomeUnknown e) {
            failure = String.valueOf(e.getMessage());
            unreachable(observer, String.valueOf(e.getMessage()));
            throw e;
        } catch (StoreException e) {
            if (!(e instanceof StoreException.AccessDenied)) {
                lastAnswerWasSettled = false;
            }
            verified = false;
            failure = String.valueOf(e.getMessage());
            unknown(observer, String.valueOf(e.getMessage()), began);
            throw e;
        } catch (RuntimeException | Error e) {
            // Catch everything, so that polling continues and any thread that waits for this poll gets an answer.
            if (!failureLogged) {
                failureLogged = true;
                LOG.error(
                        "Cluster {}: reading the cluster's state failed unexpectedly (logged once until a read succeeds)",
                        clusterId,
                        e);
            }
            failure = e.toString();
            unreachable(observer, e.toString());
            throw new StoreException.Unavailable("reading the state of cluster " + clusterId + " failed: " + e, e);
        }
    }

    private record Examination(ClusterSnapshot snapshot, Verdict verdict) {}

    private Examination examine(long began) {
        long serverChanges = store.serverChanges();
        polledServerChanges = serverChanges;
        ClusterRecord cluster = store.cluster(clusterId).orElse(null);
        Verdict verdict = databaseCheck.check(cluster, serverChanges);
        boolean migrating = cluster == null ? snapshot.migrating() : cluster.migrating();
        Duration lease = migrating ? config.shortLease() : config.longLease();
        if (cluster != null && verdict instanceof Verdict.Admitted) {
            return new Examination(
                    new ClusterSnapshot(cluster.state(), "", cluster.revision(), migrating, lease, began), verdict);
        }
        String reason = ((Verdict.Paused) verdict).reason();
        return new Examination(new ClusterSnapshot(null, reason, 0, migrating, lease, began), verdict);
    }

    private void publishRecord(Verdict.Admitted admitted) {
        try {
            databaseCheck.publishRecord(admitted);
        } catch (StoreException e) {
            // The next poll tries again. This poll succeeded regardless, so its callers must not get an error.
            LOG.debug("Cluster {}: this broker's record cannot be written yet", clusterId, e);
        }
    }

    private void unknown(ClusterObserver observer, String reason, long began) {
        ClusterSnapshot next = snapshot.unknown(reason, began);
        observer.observed(next);
        snapshot = next;
    }

    /**
     * Handles a poll that could not reach the store, or failed unexpectedly. We keep the last known state, which stays
     * valid until its lease expires.
     */
    private void unreachable(ClusterObserver observer, String reason) {
        databaseCheck.onStoreFailure();
        ClusterSnapshot before = snapshot;
        if (before.state() == null) {
            unknown(observer, reason, before.seenAtNanos());
        } else if (!outageLogged && ticker.nanoTime() - before.seenAtNanos() > 2 * poll.toNanos()) {
            outageLogged = true;
            LOG.warn("Cluster {}: the database cannot be reached (logged once per outage): {}", clusterId, reason);
        }
    }

    /**
     * Publishes this broker's record one last time, and ends its registration. We wait only briefly, so that a silent
     * store cannot hold up the shutdown.
     */
    private void leave() {
        try {
            thread.submit(() -> {
                        // Check again, because another process may have registered since the last poll.
                        if (examine(ticker.nanoTime()).verdict() instanceof Verdict.Admitted admitted) {
                            databaseCheck.publishRecord(admitted);
                            databaseCheck.leave();
                        }
                    })
                    .get(LEAVING.toMillis(), TimeUnit.MILLISECONDS);
        } catch (ExecutionException | TimeoutException e) {
            LOG.debug("Cluster {}: the next process of this broker has to wait for a moment", clusterId, e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public void close() {
        closing = true;
        if (failure == null && databaseCheck.mayWrite()) {
            leave();
        }
        thread.shutdownNow();
        databaseCheck.close();

        // This poll fails at once, which tells any waiting callers that the plugin is closed.
        pollOnRequest();
    }
}
