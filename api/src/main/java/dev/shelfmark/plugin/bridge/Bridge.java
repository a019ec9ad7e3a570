package dev.shelfmark.plugin.bridge;

import dev.shelfmark.kafka.KafkaExceptions;
import dev.shelfmark.plugin.BrokerThread;
import dev.shelfmark.plugin.CataloguePlugin;
import dev.shelfmark.plugin.DeletionWrites;
import dev.shelfmark.plugin.MetadataService;
import dev.shelfmark.plugin.cluster.ClusterWatch;
import dev.shelfmark.plugin.cluster.ClusterWatch.Acknowledgement;
import dev.shelfmark.plugin.cluster.ClusterWatch.ClusterSnapshot;
import dev.shelfmark.plugin.config.RlmmConfig;
import dev.shelfmark.plugin.metrics.RlmmMetrics;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.retry.QuietLog;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.ClusterState.SourceOfTruth;
import java.time.Duration;
import java.util.Iterator;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.errors.ReplicaNotAvailableException;
import org.apache.kafka.common.metrics.Gauge;
import org.apache.kafka.server.log.remote.storage.RemoteLogMetadataManager;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadataUpdate;
import org.apache.kafka.server.log.remote.storage.RemotePartitionDeleteMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteResourceNotFoundException;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The plugin of a broker in bridge mode. It uses Kafka's metadata topic or the catalogue, whichever the cluster's
 * record names as the source of truth. It acts on a poll of that record only for the duration of its lease. While the
 * cluster drains, each read polls first.
 *
 * <p>docs/why-the-bridge-is-safe.md has the argument.
 */
public final class Bridge implements MetadataService, ClusterWatch.ClusterObserver {

    private static final Logger LOG = LoggerFactory.getLogger(Bridge.class);

    private final RlmmConfig config;
    private final InFlightWrites permits;
    private final CataloguePlugin catalogue;
    private final TopicManager topic;
    private final BridgedWrites writes;
    private final RlmmMetrics metrics;
    private final Duration lease;
    private final Duration writeWait;
    private final QuietLog failures = new QuietLog(Duration.ofMinutes(10));

    /** The last poll that timed out. */
    private volatile @Nullable CompletableFuture<ClusterSnapshot> silent;

    /** The last revision that named the topic as the source of truth. Used by the watch's thread only. */
    private long topicRevision;

    private Bridge(RlmmConfig config, ClassLoader loader) {
        this.config = config;
        this.lease = config.duration(RlmmConfig.MIGRATION_LEASE_MS);
        this.writeWait = config.duration(RlmmConfig.MIGRATION_WRITE_WAIT_MS);
        this.permits = new InFlightWrites(lease);
        this.topic = new TopicManager(config, loader, this::topicOpened);
        this.catalogue = CataloguePlugin.behind(config, this);
        this.metrics = catalogue.metrics();
        this.writes = new BridgedWrites(config, permits, this::nextPoll, topic, catalogue, metrics);
    }

    /**
     * Starts to poll the cluster's record. Returns without waiting for the store.
     *
     * @param loader finds the class of Kafka's own manager
     * @throws org.apache.kafka.common.config.ConfigException if Kafka's own manager rejects its settings
     */
    public static Bridge start(RlmmConfig config, ClassLoader loader) {
        Bridge bridge = new Bridge(config, loader);
        bridge.publishMetrics();
        bridge.catalogue.start();
        LOG.info("Bridge between Kafka's metadata topic and the catalogue of cluster {}", config.clusterId());
        return bridge;
    }

    private void publishMetrics() {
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

    private CompletableFuture<ClusterSnapshot> nextPoll() {
        return catalogue.watch().nextPoll();
    }

    private void topicOpened() {
        // Poll, so that writes that wait for the manager continue at once.
        CompletableFuture<ClusterSnapshot> unused = nextPoll();
    }

    @Override
    public void observed(ClusterSnapshot next) {
        ClusterSnapshot before = permits.snapshot();
        ClusterState state = next.state();
        if (state != null
                && (state.sourceOfTruth() == SourceOfTruth.CATALOGUE || !managerIsOf(state, next.revision()))) {
            topic.drop();
        }
        permits.observed(next);
        if (state != null && state.sourceOfTruth() == SourceOfTruth.TOPIC) {
            topicRevision = next.revision();
            topic.open();
        }
        next.logIfNews(before, failures, () -> log(before, next));
        writes.observed(next);
    }

    /**
     * Whether the current instance of Kafka's manager, if there is one, has read everything that counts. An instance
     * from before a rollback may not have read what the rollback exported; a new one answers only after it has. This
     * process may have missed both a cutover and a rollback, for example while it was suspended. Then the revision has
     * risen by more than one.
     */
    private boolean managerIsOf(ClusterState state, long revision) {
        return state.sourceOfTruth() != SourceOfTruth.TOPIC
                || revision == topicRevision
                || (revision == topicRevision + 1 && state != ClusterState.BRIDGED);
    }

    private void log(ClusterSnapshot before, ClusterSnapshot next) {
        ClusterState state = next.state();
        if (state == null) {
            LOG.warn("Cluster {}: closed: {}", config.clusterId(), next.reason());
            return;
        }
        String meaning = switch (state) {
            case IMPORTING, BRIDGED -> "reads and writes use Kafka's metadata topic";
            case READY -> "reads and writes use the catalogue";
            case DRAINING_TO_READY -> "reads use Kafka's metadata topic; writes wait until the cutover is done";
            case DRAINING_TO_BRIDGED -> "reads use the catalogue; writes wait until the rollback is done";
            case RESTORING -> "closed: a backup is being restored";
        };
        LOG.info(
                "Cluster {}: {} (revision {}), was {}: {}",
                config.clusterId(),
                state,
                next.revision(),
                before.state() == null ? "unknown" : before.state() + " (revision " + before.revision() + ")",
                meaning);
    }

    @Override
    public Acknowledgement acknowledgement() {
        ClusterState state = permits.snapshot().state();
        boolean needsTopic = state != null && state.sourceOfTruth() == SourceOfTruth.TOPIC && !state.draining();
        return permits.acknowledgement(
                needsTopic && topic.current().isEmpty() ? "Kafka's own metadata manager to be started" : "");
    }

    /** Returns the source of truth that reads may use without another poll. */
    private SourceOfTruth sourceOfTruth() {
        ClusterSnapshot snapshot = permits.snapshot();
        ClusterState state = snapshot.state();
        return state == null || snapshot.ageNanos() > lease.toNanos() ? SourceOfTruth.NOWHERE : state.sourceOfTruth();
    }

    @Override
    public CompletableFuture<Void> addRemoteLogSegmentMetadata(RemoteLogSegmentMetadata segment) {
        catalogue.knowsHighestOffset(Objects.requireNonNull(segment, "segment").topicIdPartition());
        return writes.submit(new BridgedWrite.Added(segment));
    }

    @Override
    public CompletableFuture<Void> updateRemoteLogSegmentMetadata(RemoteLogSegmentMetadataUpdate update) {
        BridgedWrite report = new BridgedWrite.Updated(Objects.requireNonNull(update, "update"));
        Duration limit = catalogue.deletions().limit(writeWait);
        CompletableFuture<Void> future = limit.isZero()
                ? CompletableFuture.failedFuture(
                        KafkaExceptions.notWritten(report + ": " + DeletionWrites.NOT_TRIED, null))
                : writes.submit(report, limit);
        if (BrokerThread.current() != BrokerThread.METADATA) {
            return future;
        }
        return future.whenComplete((done, failure) -> {
            if (failure != null) {
                catalogue.deletions().failed(report.partition(), failure, !limit.isZero());
            }
        });
    }

    @Override
    public CompletableFuture<Void> putRemotePartitionDeleteMetadata(RemotePartitionDeleteMetadata deletion) {
        return writes.submit(new BridgedWrite.Deleted(Objects.requireNonNull(deletion, "deletion")));
    }

    private interface Question<T> {
        T ask(RemoteLogMetadataManager manager) throws RemoteStorageException;
    }

    /** Asks Kafka's manager or the catalogue. */
    private <T> T read(Question<T> question) throws RemoteStorageException {
        SourceOfTruth source = sourceToRead();
        if (source == SourceOfTruth.CATALOGUE) {
            return question.ask(catalogue);
        }
        if (source == SourceOfTruth.NOWHERE) {
            String reason = permits.snapshot().reason();
            throw KafkaExceptions.notReady(reason.isEmpty() ? "a backup is being restored" : reason);
        }
        RemoteLogMetadataManager manager = topic.current()
                .orElseThrow(() -> KafkaExceptions.notReady("Kafka's own metadata manager is not started yet"));
        try {
            return question.ask(manager);
        } catch (IllegalStateException e) {
            throw KafkaExceptions.notReady("Kafka's own metadata manager is starting or closing: " + e.getMessage());
        } catch (RemoteResourceNotFoundException e) {
            if (topic.current().orElse(null) == manager) {
                throw e;
            }
            // The manager was closed during the call.
            throw KafkaExceptions.notReady("the cluster is being cut over or rolled back");
        }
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
            throw KafkaExceptions.notReady("the cluster's state can't be read: " + known.get());
        }
        ClusterState now = poll().state();
        return now == null ? SourceOfTruth.NOWHERE : now.sourceOfTruth();
    }

    private ClusterSnapshot poll() {
        @Nullable Throwable cause;
        CompletableFuture<ClusterSnapshot> next = nextPoll();
        if (next == silent && !next.isDone()) {
            // The watch still waits for the store, and the poll that timed out has not even begun.
            throw KafkaExceptions.notReady("the cluster's state can't be read: the store is silent");
        }
        try {
            return next.get(BrokerThread.STATE_WAIT.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            cause = e;
        } catch (ExecutionException e) {
            cause = e.getCause();
        } catch (TimeoutException e) {
            silent = next;
            cause = new TimeoutException("no answer within " + BrokerThread.STATE_WAIT.toMillis() + " ms");
        }
        throw KafkaExceptions.notReady(
                "the cluster's state can't be read: " + (cause == null ? "" : cause.getMessage()));
    }

    @Override
    public Optional<RemoteLogSegmentMetadata> remoteLogSegmentMetadata(
            TopicIdPartition partition, int epoch, long offset) throws RemoteStorageException {
        return read(manager -> manager.remoteLogSegmentMetadata(partition, epoch, offset));
    }

    @Override
    public Optional<RemoteLogSegmentMetadata> nextSegmentWithTxnIndex(
            TopicIdPartition partition, int epoch, long offset) throws RemoteStorageException {
        return read(manager -> manager.nextSegmentWithTxnIndex(partition, epoch, offset));
    }

    @Override
    public Optional<Long> highestOffsetForEpoch(TopicIdPartition partition, int epoch) throws RemoteStorageException {
        Optional<Long> highest = read(manager -> manager.highestOffsetForEpoch(partition, epoch));
        // Kafka does not ask again after a cutover.
        highest.ifPresent(offset -> catalogue.knowsHighestOffset(partition));
        return highest;
    }

    @Override
    public Iterator<RemoteLogSegmentMetadata> listRemoteLogSegments(TopicIdPartition partition)
            throws RemoteStorageException {
        try {
            return read(manager -> manager.listRemoteLogSegments(partition));
        } catch (ReplicaNotAvailableException e) {
            if (BrokerThread.current() == BrokerThread.METADATA) {
                catalogue.deletions().givenUp(partition, String.valueOf(e.getMessage()));
            }
            throw e;
        }
    }

    @Override
    public Iterator<RemoteLogSegmentMetadata> listRemoteLogSegments(TopicIdPartition partition, int epoch)
            throws RemoteStorageException {
        return read(manager -> manager.listRemoteLogSegments(partition, epoch));
    }

    @Override
    public long remoteLogSize(TopicIdPartition partition, int epoch) throws RemoteStorageException {
        return read(manager -> manager.remoteLogSize(partition, epoch));
    }

    @Override
    public boolean isReady(TopicIdPartition partition) {
        return switch (sourceOfTruth()) {
            case CATALOGUE -> catalogue.isReady(partition);
            case NOWHERE -> false;
            case TOPIC -> topicReady(partition);
        };
    }

    private boolean topicReady(TopicIdPartition partition) {
        try {
            return topic.current()
                    .map(manager -> TopicManager.hasRead(manager, partition))
                    .orElse(false);
        } catch (RuntimeException | Error e) {
            LOG.debug("Kafka's own metadata manager can't tell whether it is ready", e);
            return false;
        }
    }

    @Override
    public void onPartitionLeadershipChanges(Set<TopicIdPartition> leaders, Set<TopicIdPartition> followers) {
        catalogue.onPartitionLeadershipChanges(leaders, followers);
        topic.leadershipChanged(leaders, followers);
    }

    @Override
    public void onStopPartitions(Set<TopicIdPartition> partitions) {
        catalogue.onStopPartitions(partitions);
        topic.stopped(partitions);
    }

    @Override
    public void publishMetricsTo(BiConsumer<RlmmMetrics.Metric, Gauge<?>> publisher) {
        catalogue.publishMetricsTo(publisher);
    }

    @Override
    public void close() {
        // One deadline for both, as the catalogue may have the same writes.
        Deadline deadline = Deadline.in(config.duration(RlmmConfig.CLOSE_TIMEOUT_MS));
        writes.close(deadline);
        topic.close();
        catalogue.close(deadline);
    }
}
