package dev.shelfmark.plugin;

import dev.shelfmark.catalogue.BoundedReads;
import dev.shelfmark.catalogue.CatalogueException;
import dev.shelfmark.catalogue.SeenVersions;
import dev.shelfmark.catalogue.SegmentCatalogue;
import dev.shelfmark.catalogue.rules.MetadataEvent;
import dev.shelfmark.kafka.KafkaExceptions;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.plugin.cluster.ClusterGate;
import dev.shelfmark.plugin.cluster.ClusterWatch;
import dev.shelfmark.plugin.config.PluginThreads;
import dev.shelfmark.plugin.config.RlmmConfig;
import dev.shelfmark.plugin.metrics.LedPartitions;
import dev.shelfmark.plugin.metrics.RlmmMetrics;
import dev.shelfmark.plugin.writes.WriteQueues;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.retry.QuietLog;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.StoreContext;
import dev.shelfmark.store.StoreException;
import java.time.Duration;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.errors.ReplicaNotAvailableException;
import org.apache.kafka.common.metrics.Gauge;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadataUpdate;
import org.apache.kafka.server.log.remote.storage.RemotePartitionDeleteMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteResourceNotFoundException;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The plugin of a broker that uses the catalogue: the gate, the catalogue, write queues, background work and metrics.
 */
public final class CataloguePlugin implements MetadataService {

    private static final Logger LOG = LoggerFactory.getLogger(CataloguePlugin.class);
    private static final long METRICS_AFTER_MS = 500;
    private static final long LEARN_INTERVAL_MS = 60_000;

    /**
     * The gate must not close because a poll of the cluster's record and the heartbeat after it take as long as the
     * store's time limits allow.
     */
    private static final Duration LEAST_TRUST = Duration.ofSeconds(30);

    private static final int PURGE_BATCH = 1_000;
    private static final int PURGE_BATCHES_AT_ONCE = 100;
    private static final int MAX_QUEUED_LOADS = 10_000;

    /** How many reads that callers can abandon may run at once. Each ends by the store's own limits. */
    private static final int READERS = 16;

    private final RlmmConfig config;
    private final RlmmMetrics metrics;
    private final CatalogueStore store;
    private final SeenVersions versions = new SeenVersions();
    private final SegmentCatalogue catalogue;
    private final WriteQueues writes;
    private final ClusterGate gate;
    private final ClusterWatch watch;
    private final ClusterWatch.@Nullable ClusterObserver bridge;
    private final ScheduledExecutorService background;
    private final ThreadPoolExecutor loads;
    private final ThreadPoolExecutor readers;
    private final DeletionWrites deletions;
    private final Set<TopicIdPartition> assigned = ConcurrentHashMap.newKeySet();
    private final FollowerPolls polls = new FollowerPolls();
    private final EarlyRetention earlyRetention = EarlyRetention.ofThisBroker();
    private final LedPartitions led = new LedPartitions(System::nanoTime);
    private final QuietLog failures = new QuietLog(Duration.ofMinutes(1));
    private final AtomicBoolean closed = new AtomicBoolean();

    private CataloguePlugin(RlmmConfig config, Duration trust, ClusterWatch.@Nullable ClusterObserver bridge) {
        this.config = config;
        this.metrics = new RlmmMetrics();
        this.store = config.provider()
                .open(new StoreContext(
                        config.storeValues(), config.retention(), StoreContext.BROKER + config.brokerId(), metrics));
        this.watch = new ClusterWatch(store, config, versions, trust);
        this.loads = new PluginThreads(config.brokerId(), "loader").pool(1, MAX_QUEUED_LOADS);
        this.readers = new PluginThreads(config.brokerId(), "reader").pool(READERS, Integer.MAX_VALUE);
        BoundedReads reads = new BoundedReads(
                store, versions, readers, () -> BrokerThread.current().patience(config));
        this.catalogue = new SegmentCatalogue(reads, config.catalogueSettings(), metrics, loads);
        this.deletions = new DeletionWrites(watch);
        this.writes = new WriteQueues(catalogue, watch::mayWrite, store.maxSegmentsPerCommit(), config, metrics);
        this.gate = new ClusterGate(config.clusterId(), trust, config.bridge(), catalogue::forget);
        this.bridge = bridge;
        this.background =
                Executors.newSingleThreadScheduledExecutor(new PluginThreads(config.brokerId(), "background"));
    }

    /** Starts the plugin of a broker that is not in bridge mode. Returns without waiting for the store. */
    public static CataloguePlugin start(RlmmConfig config) {
        Duration outage = config.catalogueSettings().outageMaxStaleness();
        Duration trust = (outage.compareTo(LEAST_TRUST) < 0 ? LEAST_TRUST : outage).plus(config.clusterStatePoll());
        CataloguePlugin plugin = new CataloguePlugin(config, trust, null);
        plugin.start();
        return plugin;
    }

    /**
     * Creates the plugin of a broker in bridge mode. The caller must {@link #start()} it.
     *
     * @param observer receives each poll of the cluster's record, and decides what this broker acknowledges
     */
    public static CataloguePlugin behind(RlmmConfig config, ClusterWatch.ClusterObserver observer) {
        return new CataloguePlugin(config, config.duration(RlmmConfig.MIGRATION_LEASE_MS), observer);
    }

    /** Starts the background work. */
    public void start() {
        watch.start(new Observer());
        // Registering the metrics takes as long as connecting, so answer first.
        Future<?> unused = background.schedule(this::publishMetrics, METRICS_AFTER_MS, TimeUnit.MILLISECONDS);
        long interval = config.duration(RlmmConfig.PURGE_INTERVAL_MS).toMillis();
        long first = ThreadLocalRandom.current().nextLong(interval) + 1;
        repeat(
                "removing records of deleted segments",
                first,
                interval,
                () -> purge(() -> store.purgeDeleted(config.clusterId(), PURGE_BATCH)));
        repeat("removing history", first, interval, () -> purge(() -> store.purgeHistory(PURGE_BATCH)));
        repeat("reading the versions of partitions", LEARN_INTERVAL_MS, LEARN_INTERVAL_MS, this::learn);
        LOG.info(
                "Shelfmark {}: catalogue of cluster {} in store '{}' for broker {}",
                watch.version(),
                config.clusterId(),
                config.provider().name(),
                config.brokerId());
    }

    /** Returns the limits for deletions of topics. */
    public DeletionWrites deletions() {
        return deletions;
    }

    /** Returns the poll of the cluster's record. */
    public ClusterWatch watch() {
        return watch;
    }

    public RlmmMetrics metrics() {
        return metrics;
    }

    /** Passes each poll to the gate and, in bridge mode, to the bridge, which then decides what is acknowledged. */
    private final class Observer implements ClusterWatch.ClusterObserver {
        @Override
        public void observed(ClusterWatch.ClusterSnapshot snapshot) {
            gate.observed(snapshot);
            if (snapshot.state() != null) {
                catalogue.storeAnswers();
            }
            if (bridge != null) {
                bridge.observed(snapshot);
            }
        }

        @Override
        public ClusterWatch.Acknowledgement acknowledgement() {
            ClusterWatch.Acknowledgement now = bridge == null ? gate.acknowledgement() : bridge.acknowledgement();
            return now.waitingFor().isEmpty()
                    ? new ClusterWatch.Acknowledgement(now.state(), now.revision(), refused())
                    : now;
        }
    }

    private void publishMetrics() {
        metrics.publishAsJmx(config.brokerId());
        led.publish(config.brokerId());
        metrics.gauge("ready", "1 when the catalogue answers, else 0", () -> ready() ? 1 : 0);
        metrics.gauge("led-partitions", "partitions that this broker leads", catalogue::ledPartitions);
        metrics.gauge("cached-segments", "segments held in memory", catalogue::cachedSegments);
        metrics.gauge("waiting-writes", "writes in progress", writes::waiting);
    }

    @Override
    public void publishMetricsTo(BiConsumer<RlmmMetrics.Metric, Gauge<?>> publisher) {
        metrics.publishTo(publisher);
    }

    private boolean ready() {
        return gate.closedBecause().isEmpty();
    }

    @Override
    public boolean isReady(TopicIdPartition partition) {
        return ready() && !versions.wentBack(key(partition));
    }

    /** Returns which partitions this broker refuses to answer for, or an empty text; part of its heartbeat. */
    private String refused() {
        List<TopicIdPartition> partitions = assigned.stream()
                .filter(partition -> versions.wentBack(key(partition)))
                .toList();
        return partitions.isEmpty()
                ? ""
                : "an operator: the catalogue has lost records of " + partitions.size() + " partitions, such as "
                        + partitions.get(0).topicPartition() + "; see docs/restore.md";
    }

    @Override
    public CompletableFuture<Void> addRemoteLogSegmentMetadata(RemoteLogSegmentMetadata segment) {
        Objects.requireNonNull(segment, "segment");
        TopicIdPartition partition = segment.remoteLogSegmentId().topicIdPartition();
        led.uploadStarted(partition);
        knowsHighestOffset(partition);
        return write("add", partition, KafkaMapping.event(segment));
    }

    @Override
    public CompletableFuture<Void> updateRemoteLogSegmentMetadata(RemoteLogSegmentMetadataUpdate update) {
        Objects.requireNonNull(update, "update");
        TopicIdPartition partition = update.remoteLogSegmentId().topicIdPartition();
        return write(
                "update",
                partition,
                KafkaMapping.event(update).because(BrokerThread.current().deletionReason()));
    }

    @Override
    public CompletableFuture<Void> putRemotePartitionDeleteMetadata(RemotePartitionDeleteMetadata deletion) {
        Objects.requireNonNull(deletion, "deletion");
        TopicIdPartition partition = deletion.topicIdPartition();
        return write("delete-partition", partition, KafkaMapping.event(deletion));
    }

    private CompletableFuture<Void> write(String call, TopicIdPartition partition, MetadataEvent event) {
        long began = System.nanoTime();
        boolean deletesTopic = BrokerThread.current() == BrokerThread.METADATA;
        Duration limit = deletions.limit(config.duration(RlmmConfig.WRITE_TIMEOUT_MS));
        Optional<String> notTried = gate.closedBecause()
                .map(reason -> "the catalogue takes no writes now: " + reason)
                .or(() -> limit.isZero() ? Optional.of(DeletionWrites.NOT_TRIED) : Optional.empty());
        CompletableFuture<Void> future = notTried.isPresent()
                ? CompletableFuture.failedFuture(
                        KafkaExceptions.notWritten("partition " + key(partition) + ": " + notTried.get(), null))
                : writes.submit(key(partition), partition.topic(), event, limit);
        return future.whenComplete((done, failure) -> {
            metrics.call(call).record(System.nanoTime() - began);
            if (failure == null) {
                watch.committed();
                if (event instanceof MetadataEvent.UpdateSegment update
                        && update.state() == SegmentState.COPY_SEGMENT_FINISHED) {
                    led.uploadFinished(partition);
                }
            } else {
                metrics.failed(call);
                if (deletesTopic) {
                    deletions.failed(partition, failure, notTried.isEmpty());
                }
            }
        });
    }

    @Override
    public Optional<RemoteLogSegmentMetadata> remoteLogSegmentMetadata(
            TopicIdPartition partition, int epoch, long offset) throws RemoteStorageException {
        return read("lookup", () -> catalogue.lookup(key(partition), epoch, offset, as(partition)));
    }

    @Override
    public Optional<RemoteLogSegmentMetadata> nextSegmentWithTxnIndex(
            TopicIdPartition partition, int epoch, long offset) throws RemoteStorageException {
        return read(
                "next-with-txn-index", () -> catalogue.nextWithTxnIndex(key(partition), epoch, offset, as(partition)));
    }

    @Override
    public Optional<Long> highestOffsetForEpoch(TopicIdPartition partition, int epoch) throws RemoteStorageException {
        Optional<Long> highest = read(
                "highest-offset",
                () -> BrokerThread.current() == BrokerThread.FOLLOWER
                        ? polls.highestOffset(catalogue, key(partition), epoch)
                        : catalogue.highestOffset(key(partition), epoch));
        highest.ifPresent(offset -> knowsHighestOffset(partition));
        return highest;
    }

    /**
     * Lets retention run, because Kafka was told a highest offset or has begun an upload. A leader asks only once, before
     * its first upload, even if nothing was tiered then.
     */
    public void knowsHighestOffset(TopicIdPartition partition) {
        earlyRetention.answered(partition);
    }

    @Override
    public Iterator<RemoteLogSegmentMetadata> listRemoteLogSegments(TopicIdPartition partition)
            throws RemoteStorageException {
        try {
            Iterator<RemoteLogSegmentMetadata> segments =
                    read("list", () -> catalogue.list(key(partition), as(partition)));
            if (BrokerThread.current() == BrokerThread.RETENTION && segments.hasNext()) {
                earlyRetention.check(partition);
            }
            return led.measured(partition, segments);
        } catch (ReplicaNotAvailableException e) {
            if (BrokerThread.current() == BrokerThread.METADATA) {
                deletions.givenUp(partition, String.valueOf(e.getMessage()));
            }
            throw e;
        }
    }

    @Override
    public Iterator<RemoteLogSegmentMetadata> listRemoteLogSegments(TopicIdPartition partition, int epoch)
            throws RemoteStorageException {
        return read("list-epoch", () -> catalogue.list(key(partition), epoch, as(partition)));
    }

    @Override
    public long remoteLogSize(TopicIdPartition partition, int epoch) throws RemoteStorageException {
        return read("size", () -> catalogue.sizeInBytes(key(partition), epoch));
    }

    private <T> T read(String call, Supplier<T> answer) throws RemoteStorageException {
        long began = System.nanoTime();
        try {
            Optional<String> closedBecause = gate.closedBecause(began);
            if (closedBecause.isPresent()) {
                metrics.failed(call);
                throw KafkaExceptions.notReady(closedBecause.get());
            }
            return answer.get();
        } catch (StoreException | CatalogueException e) {
            metrics.failed(call);
            String reason = String.valueOf(e.getMessage());
            // There may be thousands, and Kafka retries them without a log message.
            LOG.debug("{} can't be answered", call, e);
            failures.log(
                    e.getClass(),
                    omitted -> LOG.warn(
                            "{} can't be answered ({} more failures of this kind since the last such line): {}",
                            call,
                            omitted,
                            reason));
            if (e instanceof CatalogueException.PartitionDeleted) {
                // As in Kafka's own manager.
                throw new RemoteResourceNotFoundException(reason);
            }
            throw KafkaExceptions.notReady(reason);
        } finally {
            metrics.call(call).record(System.nanoTime() - began);
        }
    }

    private static Function<SegmentRecord, RemoteLogSegmentMetadata> as(TopicIdPartition partition) {
        return segment -> KafkaMapping.segment(partition, segment);
    }

    private PartitionKey key(TopicIdPartition partition) {
        return KafkaMapping.key(config.clusterId(), partition);
    }

    private Set<PartitionKey> keys(Collection<TopicIdPartition> partitions) {
        return partitions.stream().map(this::key).collect(Collectors.toSet());
    }

    @Override
    public void onPartitionLeadershipChanges(Set<TopicIdPartition> leaders, Set<TopicIdPartition> followers) {
        assigned.addAll(leaders);
        assigned.addAll(followers);
        earlyRetention.leads(leaders);
        earlyRetention.leadsNoMore(followers);
        led.leads(leaders);
        led.leadsNoMore(followers);
        catalogue.leads(keys(leaders));
        catalogue.follows(keys(followers));
        try {
            background.execute(this::learn);
        } catch (RejectedExecutionException closing) {
            // Nothing is answered any more.
        }
    }

    private void learn() {
        try {
            if (ready()) {
                catalogue.learn(keys(assigned));
            }
        } catch (StoreException | CatalogueException e) {
            LOG.debug("Cluster {}: the versions of partitions can't be read yet", config.clusterId(), e);
        }
    }

    @Override
    public void onStopPartitions(Set<TopicIdPartition> partitions) {
        earlyRetention.leadsNoMore(partitions);
        led.leadsNoMore(partitions);
        polls.forget(keys(partitions));
        catalogue.stops(keys(partitions));
        partitions.forEach(assigned::remove);
    }

    private void purge(IntSupplier batch) {
        int purged = PURGE_BATCH;
        for (int i = 0; i < PURGE_BATCHES_AT_ONCE && purged == PURGE_BATCH && ready(); i++) {
            purged = batch.getAsInt();
        }
    }

    /** Repeats a task until the plugin is closed. The JDK's own schedule would end in silence at the first failure. */
    private void repeat(String what, long delayMs, long intervalMs, Runnable task) {
        Runnable turn = () -> {
            try {
                task.run();
            } catch (StoreException e) {
                LOG.warn("Cluster {}: {} failed and will be tried again: {}", config.clusterId(), what, e.getMessage());
            } catch (RuntimeException | Error e) {
                LOG.error("Cluster {}: {} failed unexpectedly", config.clusterId(), what, e);
            } finally {
                repeat(what, intervalMs, intervalMs, task);
            }
        };
        Future<?> unused = background.schedule(turn, delayMs, TimeUnit.MILLISECONDS);
    }

    @Override
    public void close() {
        close(Deadline.in(config.duration(RlmmConfig.CLOSE_TIMEOUT_MS)));
    }

    /** Same as {@link #close()}, but waits for writes under way until a given deadline. */
    public void close(Deadline deadline) {
        if (!closed.compareAndSet(false, true)) {
            return;
        }
        gate.close();
        close("queues", () -> writes.close(deadline));
        close("watch", watch::close);
        close("background work", background::shutdownNow);
        close("loader", loads::shutdownNow);
        close("readers", readers::shutdownNow);
        close("store", store::close);
        close("metrics", metrics::close);
        close("metrics of partitions", led::close);
    }

    /** A part that cannot be closed must not keep the others open, because close is called only once. */
    private static void close(String part, Runnable closing) {
        try {
            closing.run();
        } catch (RuntimeException | Error e) {
            LOG.warn("The plugin's {} could not be closed", part, e);
        }
    }
}
