package dev.shelfmark.plugin.bridge;

import dev.shelfmark.config.RlmmConfig;
import dev.shelfmark.kafka.KafkaExceptions;
import dev.shelfmark.plugin.CataloguePlugin;
import dev.shelfmark.plugin.broker.BrokerThread;
import dev.shelfmark.plugin.cluster.ClusterWatch;
import dev.shelfmark.plugin.cluster.ClusterWatch.Acknowledgement;
import dev.shelfmark.plugin.cluster.ClusterWatch.ClusterSnapshot;
import dev.shelfmark.plugin.metrics.RlmmMetrics;
import dev.shelfmark.plugin.writes.WriteRequest;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.ClusterState.SourceOfTruth;
import dev.shelfmark.store.cluster.TopicManagerStatus;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.errors.ReplicaNotAvailableException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The plugin of a broker in bridge mode. It uses Kafka's metadata topic or the catalogue, whichever the cluster's
 * record names as the source of truth. It acts on a poll of that record only for the duration of its lease. While the
 * cluster drains, each read polls first.
 *
 * <p>docs/design/why-the-bridge-is-safe.md has the argument.
 */
public final class Bridge implements ClusterWatch.ClusterObserver {

    private static final Logger LOG = LoggerFactory.getLogger(Bridge.class);

    private final RlmmConfig config;
    private final InFlightWrites permits;
    private final CataloguePlugin catalogue;
    private final TopicManager topic;
    private final RollbackReadiness readiness;
    private final ConfirmedWrites writes;
    private final Duration lease;

    /** The last poll that timed out. */
    private volatile @Nullable CompletableFuture<ClusterSnapshot> silent;

    /** The last poll that named the topic as the source of truth. Used by the watch's thread only. */
    private ClusterSnapshot lastOnTopic = ClusterSnapshot.beforeFirstPoll();

    /**
     * Creates the bridge and its {@link #catalogue}, which the caller must start.
     *
     * @param loader finds the class of Kafka's own manager
     * @param probe says whether Kafka's own manager could start
     * @throws org.apache.kafka.common.config.ConfigException if Kafka's own manager rejects its settings
     */
    public Bridge(RlmmConfig config, ClassLoader loader, TopicProbe probe) {
        this.config = config;
        this.lease = config.lease();
        this.permits = new InFlightWrites(lease);
        this.topic = new TopicManager(config, loader, probe, this::pollNow);
        this.readiness = new RollbackReadiness(config.brokerId(), topic::probe, this::pollNow);
        this.catalogue = new CataloguePlugin(config);
        this.writes = new ConfirmedWrites(config.brokerId(), permits, topic, catalogue);
        LOG.info("Bridge between Kafka's metadata topic and the catalogue of cluster {}", config.clusterId());
        RlmmMetrics metrics = catalogue.metrics();
        metrics.gauge(
                "bridge-source-of-truth",
                "where this broker reads: 1 Kafka's topic, 2 the catalogue, 0 neither (closed)",
                () -> switch (sourceOfTruth()) {
                    case TOPIC -> 1;
                    case CATALOGUE -> 2;
                    case NOWHERE -> 0;
                });
        metrics.gauge("bridge-waiting-writes", "writes in progress", writes::waiting);
    }

    /** Returns the plugin that answers while the catalogue is the source of truth. */
    public CataloguePlugin catalogue() {
        return catalogue;
    }

    /** Returns the holder of Kafka's own manager, which answers while the topic is the source of truth. */
    public TopicManager topic() {
        return topic;
    }

    /** Polls at once, so that waiting writes and the heartbeat need not wait for news of Kafka's manager. */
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
        } else if (next.source() == SourceOfTruth.CATALOGUE) {
            readiness.refresh(next.revision());
        }
        writes.onPoll(next);
    }

    /**
     * Whether the current instance of Kafka's manager, if there is one, has read everything that counts. An instance
     * from before a rollback may not have read what the rollback exported; a new one answers only after it has. This
     * process may have missed both a cutover and a rollback, for example while it was suspended. Then the revision has
     * risen by more than one. If it has fallen, a failover may have lost a cutover that had fenced the topic. An old
     * instance would go on answering from its cache; a new one answers only if there is no fence.
     */
    private boolean isManagerCurrent(ClusterSnapshot next) {
        return next.source() != SourceOfTruth.TOPIC
                || next.hasSameRecordAs(lastOnTopic)
                || (next.revision() == lastOnTopic.revision() + 1 && next.state() != ClusterState.BRIDGED);
    }

    @Override
    public Acknowledgement acknowledgement() {
        ClusterSnapshot snapshot = permits.snapshot();
        if (snapshot.state() == null) {
            // Heartbeats go on while the guard is closed, and must not look like those of a broker that works.
            return new Acknowledgement(null, 0, "the catalogue to open: " + snapshot.reason(), topicManagerStatus());
        }
        Acknowledgement acknowledged =
                permits.acknowledgement(obstacle(snapshot).orElse(""));
        return new Acknowledgement(
                acknowledged.state(), acknowledged.revision(), acknowledged.waitingFor(), topicManagerStatus());
    }

    /** Returns what keeps this broker from acknowledging a state, apart from writes. */
    private Optional<String> obstacle(ClusterSnapshot snapshot) {
        if (snapshot.state() == ClusterState.DRAINING_TO_BRIDGED) {
            return catalogue.failover().obstacleToRollback();
        }
        boolean lacksTopic =
                snapshot.writable() == SourceOfTruth.TOPIC && topic.current().isEmpty();
        return lacksTopic ? Optional.of("Kafka's own metadata manager to be started") : Optional.empty();
    }

    private TopicManagerStatus topicManagerStatus() {
        return switch (permits.snapshot().source()) {
            case TOPIC -> topic.status();
            case CATALOGUE -> readiness.status();
            case NOWHERE -> TopicManagerStatus.CHECKING;
        };
    }

    /** Returns the source of truth that reads may use without another poll. */
    private SourceOfTruth sourceOfTruth() {
        ClusterSnapshot snapshot = permits.snapshot();
        return snapshot.ageNanos() > lease.toNanos() ? SourceOfTruth.NOWHERE : snapshot.source();
    }

    /** Writes a report to the source of truth. Throws nothing; the future completes by a deadline. */
    public CompletableFuture<Void> write(WriteRequest report) {
        Duration wait = config.duration(RlmmConfig.MIGRATION_WRITE_WAIT_MS);
        return BrokerThread.current() == BrokerThread.METADATA
                ? catalogue.deletions().submit(report, wait, writes::submit)
                : writes.submit(report, wait);
    }

    /**
     * Whether a read must ask the {@link #topic} and not the {@link #catalogue}.
     *
     * @throws ReplicaNotAvailableException if it may ask neither
     */
    public boolean readsTopic() {
        SourceOfTruth source = sourceToRead();
        if (source == SourceOfTruth.NOWHERE) {
            String reason = permits.snapshot().reason();
            throw KafkaExceptions.notReady(reason.isEmpty() ? "a backup is being restored" : reason);
        }
        return source == SourceOfTruth.TOPIC;
    }

    /**
     * Returns what was the source of truth at some moment during this call. Within the lease and while the cluster does
     * not drain, the cluster cannot have cut over without this broker's acknowledgement. Otherwise polls the record.
     */
    private SourceOfTruth sourceToRead() {
        ClusterSnapshot snapshot = permits.snapshot();
        ClusterState state = snapshot.state();
        if (state != null && !state.draining() && snapshot.ageNanos() <= lease.toNanos()) {
            return state.sourceOfTruth();
        }
        Optional<String> known = catalogue.watch().failing();
        if (known.isPresent()) {
            // The watch keeps polling. Waiting for it would give the same result, only later.
            throw unreadable(known.get());
        }
        CompletableFuture<ClusterSnapshot> next = catalogue.watch().nextPoll();
        if (next == silent && !next.isDone()) {
            // The watch still waits for the store, and the poll that timed out has not even begun.
            throw unreadable("the store is silent");
        }
        long waitMs = BrokerThread.STATE_WAIT.toMillis();
        try {
            return next.get(waitMs, TimeUnit.MILLISECONDS).source();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw unreadable("the thread is interrupted");
        } catch (ExecutionException e) {
            throw unreadable(Objects.requireNonNullElse(e.getCause(), e).getMessage());
        } catch (TimeoutException e) {
            silent = next;
            throw unreadable("no answer within " + waitMs + " ms");
        }
    }

    private static ReplicaNotAvailableException unreadable(@Nullable String why) {
        return KafkaExceptions.notReady("the cluster's state cannot be read: " + why);
    }

    /** Returns whether the source of truth can answer for a partition. Never waits for the store. */
    public boolean isReady(TopicIdPartition partition) {
        return switch (sourceOfTruth()) {
            case CATALOGUE -> catalogue.isReady(partition);
            case NOWHERE -> false;
            case TOPIC -> topic.isReady(partition);
        };
    }

    /** Waits for writes under way until the deadline, and closes Kafka's manager. Leaves the catalogue open. */
    public void close(Deadline deadline) {
        writes.close(deadline);
        readiness.close();
        topic.close();
    }
}
