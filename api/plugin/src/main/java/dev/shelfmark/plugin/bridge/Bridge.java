package dev.shelfmark.plugin.bridge;

import dev.shelfmark.config.RlmmConfig;
import dev.shelfmark.kafka.KafkaExceptions;
import dev.shelfmark.kafka.TopicCall;
import dev.shelfmark.plugin.bridge.InFlightWrites.Permit;
import dev.shelfmark.plugin.broker.BrokerThread;
import dev.shelfmark.plugin.cluster.Acknowledgement;
import dev.shelfmark.plugin.cluster.CallGate;
import dev.shelfmark.plugin.cluster.ClusterSnapshot;
import dev.shelfmark.plugin.cluster.ClusterWatch;
import dev.shelfmark.plugin.config.PluginEnvironment;
import dev.shelfmark.plugin.failover.Failover;
import dev.shelfmark.plugin.metrics.RlmmMetrics;
import dev.shelfmark.plugin.writes.CatalogueWrites;
import dev.shelfmark.plugin.writes.DeletionWrites;
import dev.shelfmark.plugin.writes.WriteRequest;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.retry.Ticker;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.ClusterState.SourceOfTruth;
import dev.shelfmark.store.cluster.TopicManagerStatus;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.ToLongFunction;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.errors.ReplicaNotAvailableException;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;
import org.jspecify.annotations.Nullable;

/**
 * Sends each call to the source of truth that the cluster's record names: the catalogue, or Kafka's metadata topic.
 *
 * <p>While the cluster is {@linkplain ClusterSnapshot#settled settled}, calls go straight to the catalogue, and the bridge
 * only counts the writes under way. While it is {@linkplain ClusterSnapshot#migrating migrating}, a poll confirms each
 * write, and a read polls first if the source of truth may have changed.
 *
 * <p>docs/design/why-the-bridge-is-safe.md explains why no write can be lost.
 */
public final class Bridge implements ClusterWatch.ClusterObserver {

    /**
     * During a migration, a write gets this many times the usual timeout, because it may have to wait for a cutover or
     * a rollback.
     */
    private static final int WRITE_TIMEOUT_FACTOR = 4;

    private final Catalogue catalogue;
    private final RlmmMetrics metrics;
    private final Ticker ticker;
    private final Duration confirmedWriteTimeout;
    private final InFlightWrites permits;
    private final TopicManager topic;
    private final RollbackReadiness readiness;
    private final ConfirmedWrites confirmedWrites;

    /** The last poll that a read gave up waiting for. */
    private volatile @Nullable CompletableFuture<ClusterSnapshot> overduePoll;

    /** The last poll that named the topic as the source of truth. Only the polling thread uses this field. */
    private ClusterSnapshot lastOnTopic = ClusterSnapshot.beforeFirstPoll(0);

    private boolean hasGauges;

    /**
     * The parts of the plugin through which the bridge reaches the catalogue.
     *
     * @param segmentCount counts a partition's segments, to estimate how much heap a rollback needs
     */
    public record Catalogue(
            ClusterWatch watch,
            CallGate gate,
            CatalogueWrites writes,
            DeletionWrites deletions,
            Failover failover,
            ToLongFunction<TopicIdPartition> segmentCount) {}

    /**
     * Creates the bridge. The caller must pass the results of the polls to {@code observed}.
     *
     * @param loader finds the class of Kafka's own manager
     */
    public Bridge(
            Catalogue catalogue,
            RlmmConfig config,
            ClassLoader loader,
            TopicProbe probe,
            RlmmMetrics metrics,
            PluginEnvironment environment) {
        this.catalogue = catalogue;
        this.metrics = metrics;
        this.ticker = environment.ticker();
        Duration timeout = Collections.min(List.of(config.duration(RlmmConfig.WRITE_TIMEOUT_MS), Duration.ofDays(1)));
        this.confirmedWriteTimeout = timeout.multipliedBy(WRITE_TIMEOUT_FACTOR);
        this.permits = new InFlightWrites(ticker);
        this.topic = new TopicManager(config, loader, probe, this::pollNow, environment);
        HeapEstimate heap = new HeapEstimate(catalogue.segmentCount(), environment);
        this.readiness = new RollbackReadiness(config.brokerId(), topic, heap, this::pollNow, environment);
        this.confirmedWrites = new ConfirmedWrites(config.brokerId(), permits, topic, catalogue, metrics, environment);
    }

    /** Triggers a poll, so that waiting writes and the heartbeat react at once to a change in Kafka's own manager. */
    private void pollNow() {
        CompletableFuture<ClusterSnapshot> unused = catalogue.watch().nextPoll();
    }

    @Override
    public void observed(ClusterSnapshot next) {
        if (next.source() == SourceOfTruth.CATALOGUE || !isManagerCurrent(next)) {
            topic.drop();
        }
        permits.onPoll(next);
        if (next.source() == SourceOfTruth.TOPIC) {
            lastOnTopic = next;
            topic.open();
        } else if (next.source() == SourceOfTruth.CATALOGUE && next.migrating()) {
            readiness.refresh(next);
        }
        confirmedWrites.onPoll(next);
        if (next.migrating() && !hasGauges) {
            hasGauges = true;
            addGauges();
        }
    }

    private void addGauges() {
        metrics.gauge(
                "bridge-source-of-truth",
                "where this broker reads: 1 for Kafka's topic, 2 for the catalogue, 0 while tiered storage is paused",
                () -> switch (sourceWithinLease()) {
                    case TOPIC -> 1;
                    case CATALOGUE -> 2;
                    case NEITHER -> 0;
                });
        metrics.gauge("bridge-waiting-writes", "writes in progress", confirmedWrites::waiting);
    }

    /**
     * Whether we can keep the running instance of Kafka's own manager. A new instance answers only after it has read the
     * whole topic, whereas an old one keeps answering from its cache. So we need a new instance in these cases:
     *
     * <ul>
     *   <li>A rollback has finished, and the old instance may not have read the exported records yet.
     *   <li>The revision has risen by more than one, so this process may have missed both a cutover and a rollback, for
     *       example while it was suspended.
     *   <li>The revision has fallen, so a failover may have lost a cutover that had already written its marker. A new
     *       instance stops at that marker.
     * </ul>
     */
    private boolean isManagerCurrent(ClusterSnapshot next) {
        return next.source() != SourceOfTruth.TOPIC
                || next.hasSameRecordAs(lastOnTopic)
                || (next.revision() == lastOnTopic.revision() + 1 && next.state() != ClusterState.BRIDGED);
    }

    @Override
    public Acknowledgement acknowledgement() {
        ClusterSnapshot snapshot = permits.snapshot();
        // Acknowledge nothing while tiered storage is paused, so that this broker does not appear to be working.
        Acknowledgement acknowledged = snapshot.state() == null
                ? Acknowledgement.NOTHING.withWaitingFor("tiered storage to resume: " + snapshot.reason())
                : permits.acknowledgement(obstacle(snapshot).orElse(""));
        return snapshot.migrating() ? acknowledged.withTopicManager(topicManagerStatus(snapshot)) : acknowledged;
    }

    /** Returns what keeps this broker from acknowledging a state, other than unfinished writes. */
    private Optional<String> obstacle(ClusterSnapshot snapshot) {
        if (snapshot.state() == ClusterState.DRAINING_TO_BRIDGED) {
            return catalogue.failover().obstacleToRollback();
        }
        boolean lacksTopic =
                snapshot.writable() == SourceOfTruth.TOPIC && topic.current().isEmpty();
        return lacksTopic ? Optional.of("Kafka's own manager to be started") : Optional.empty();
    }

    private TopicManagerStatus topicManagerStatus(ClusterSnapshot snapshot) {
        return switch (snapshot.source()) {
            case TOPIC -> topic.status();
            case CATALOGUE -> readiness.status();
            case NEITHER -> TopicManagerStatus.CHECKING;
        };
    }

    /** Writes an update to the source of truth. Never throws, and the future always completes by a deadline. */
    public CompletableFuture<Void> write(WriteRequest update) {
        if (isPaused(permits.snapshot())) {
            return catalogue.writes().reject(update);
        }
        return permits.beginIfSettled()
                .map(permit -> writeDirectly(update, permit))
                .orElseGet(() -> writeAndConfirm(update));
    }

    /** Whether writes fail at once. During a migration they wait for a successful poll instead. */
    private static boolean isPaused(ClusterSnapshot snapshot) {
        return !snapshot.settled() && !snapshot.migrating();
    }

    /** The write needs no confirmation, because a rollback cannot proceed while we hold its permit. */
    private CompletableFuture<Void> writeDirectly(WriteRequest update, Permit permit) {
        try {
            return catalogue
                    .writes()
                    .write(update)
                    .whenComplete((done, failure) -> permits.end(permit))
                    .thenCompose(done -> repeatIfRolledBack(update));
        } catch (RuntimeException | Error e) {
            // A permit that is never returned would block the next rollback or recovery.
            permits.end(permit);
            throw e;
        }
    }

    /** Repeats a write on the topic if a rollback went ahead without this broker, for example while it was frozen. */
    private CompletableFuture<Void> repeatIfRolledBack(WriteRequest update) {
        return permits.snapshot().source() == SourceOfTruth.TOPIC
                ? writeAndConfirm(update)
                : CompletableFuture.completedFuture(null);
    }

    private CompletableFuture<Void> writeAndConfirm(WriteRequest update) {
        return update.deletesPartition()
                ? catalogue.deletions().submit(update, confirmedWriteTimeout, confirmedWrites::submit)
                : confirmedWrites.submit(update, confirmedWriteTimeout);
    }

    /**
     * Reads from Kafka's own manager.
     *
     * @throws ReplicaNotAvailableException if that manager is not running
     */
    public <T> T readTopic(TopicCall<T> question) throws RemoteStorageException {
        return topic.read(question);
    }

    /**
     * Returns where to read from. The result was the source of truth at some moment during this call.
     *
     * @throws ReplicaNotAvailableException if a migrating cluster's state cannot be read in time
     */
    public SourceOfTruth sourceToRead() {
        ClusterSnapshot snapshot = permits.snapshot();
        // If the cluster is draining or the short lease has expired, the source of truth may have changed without this
        // broker knowing.
        boolean mayBeOutdated = snapshot.migrating()
                && (snapshot.writable() == SourceOfTruth.NEITHER || snapshot.expired(ticker.nanoTime()));
        return (mayBeOutdated ? awaitPoll() : snapshot).source();
    }

    /** Briefly waits for a poll that begins after this call. Fails at once if the store is known to be silent. */
    private ClusterSnapshot awaitPoll() {
        Optional<String> known = catalogue.watch().failing();
        if (known.isPresent()) {
            // The last poll failed, and waiting for the next one would most likely just delay the same error.
            throw unreadable(known.get());
        }
        CompletableFuture<ClusterSnapshot> next = catalogue.watch().nextPoll();
        if (next == overduePoll && !next.isDone()) {
            // The previous poll is still stuck, and the poll that an earlier read gave up on has not even begun.
            throw unreadable("the database has not answered");
        }
        long waitMs = BrokerThread.STATE_WAIT.toMillis();
        try {
            return next.get(waitMs, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw unreadable("the thread is interrupted");
        } catch (ExecutionException e) {
            throw unreadable(Objects.requireNonNullElse(e.getCause(), e).getMessage());
        } catch (TimeoutException e) {
            overduePoll = next;
            throw unreadable("no answer within " + waitMs + " ms");
        }
    }

    private static ReplicaNotAvailableException unreadable(@Nullable String why) {
        return KafkaExceptions.notReady("the cluster's state cannot be read: " + why);
    }

    /** Returns whether the source of truth can answer for a partition. Never waits for the store. */
    public boolean isReady(TopicIdPartition partition) {
        return switch (sourceWithinLease()) {
            case CATALOGUE -> catalogue.gate().isReady(partition, ticker.nanoTime());
            case TOPIC -> topic.isReady(partition);
            case NEITHER -> false;
        };
    }

    private SourceOfTruth sourceWithinLease() {
        ClusterSnapshot snapshot = permits.snapshot();
        return snapshot.expired(ticker.nanoTime()) ? SourceOfTruth.NEITHER : snapshot.source();
    }

    /** Tells Kafka's own manager which partitions this broker now leads and follows. Never blocks. */
    public void onLeadershipChanges(Set<TopicIdPartition> leaders, Set<TopicIdPartition> followers) {
        topic.onLeadershipChanges(leaders, followers);
    }

    /** Tells Kafka's own manager which partitions this broker no longer has. Never blocks. */
    public void onStopPartitions(Set<TopicIdPartition> partitions) {
        topic.onStopPartitions(partitions);
    }

    /** Waits until the deadline for writes that are being confirmed, and closes Kafka's own manager. */
    public void close(Deadline deadline) {
        confirmedWrites.close(deadline);
        readiness.close();
        topic.close();
    }
}
