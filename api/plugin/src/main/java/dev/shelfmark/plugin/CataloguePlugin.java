package dev.shelfmark.plugin;

import dev.shelfmark.catalogue.BoundedReads;
import dev.shelfmark.catalogue.CatalogueException;
import dev.shelfmark.catalogue.SegmentCatalogue;
import dev.shelfmark.catalogue.StoreTrust;
import dev.shelfmark.catalogue.rules.MetadataEvent;
import dev.shelfmark.config.RlmmConfig;
import dev.shelfmark.kafka.KafkaExceptions;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.plugin.broker.BrokerThread;
import dev.shelfmark.plugin.broker.KafkaVersion;
import dev.shelfmark.plugin.broker.LogDirectories;
import dev.shelfmark.plugin.cluster.Acknowledgement;
import dev.shelfmark.plugin.cluster.ClusterGate;
import dev.shelfmark.plugin.cluster.ClusterSnapshot;
import dev.shelfmark.plugin.cluster.ClusterWatch;
import dev.shelfmark.plugin.cluster.ClusterWatch.ClusterObserver;
import dev.shelfmark.plugin.cluster.Safeguards;
import dev.shelfmark.plugin.config.PluginEnvironment;
import dev.shelfmark.plugin.config.StateDirectory;
import dev.shelfmark.plugin.failover.Failover;
import dev.shelfmark.plugin.guard.BrokerIdentity;
import dev.shelfmark.plugin.guard.CatalogueGuard;
import dev.shelfmark.plugin.metrics.RlmmMetrics;
import dev.shelfmark.plugin.writes.WriteQueues;
import dev.shelfmark.plugin.writes.WriteRequest;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.retry.LogThrottle;
import dev.shelfmark.retry.Ticker;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StoreContext;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.cluster.Safeguard;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.errors.ReplicaNotAvailableException;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteResourceNotFoundException;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The plugin of a broker that uses the catalogue: the gate, the catalogue, write queues, background work and metrics.
 */
public final class CataloguePlugin {

    private static final Logger LOG = LoggerFactory.getLogger(CataloguePlugin.class);
    private static final long METRICS_AFTER_MS = 1_500;

    private static final int PURGE_BATCH = 1_000;
    private static final int PURGE_BATCHES_AT_ONCE = 100;
    private static final int MAX_QUEUED_LOADS = 10_000;

    /** How many reads that callers can abandon may run at once. Each ends by the store's own limits. */
    private static final int READERS = 16;

    private final RlmmConfig config;
    private final Ticker ticker;
    private final RlmmMetrics metrics;
    private final CatalogueStore store;
    private final PluginEnvironment environment;
    private final StoreTrust trust;
    private final Failover failover;
    private final CatalogueGuard guard;
    private final SegmentCatalogue catalogue;
    private final WriteQueues writes;
    private final ClusterGate gate;
    private final ClusterWatch watch;
    private final ScheduledExecutorService background;
    private final ThreadPoolExecutor loads;
    private final ThreadPoolExecutor readers;
    private final DeletionWrites deletions;
    private final MarkedDeletions markedDeletions;
    private final LogThrottle failures = new LogThrottle(Duration.ofMinutes(1));
    private final AtomicBoolean closed = new AtomicBoolean();

    /** Opens the store without waiting for it. The caller must {@link #start} the plugin. */
    public CataloguePlugin(RlmmConfig config, PluginEnvironment environment) {
        LogDirectories logDirectories = new LogDirectories(config.logDirectory(), config.brokerId());
        logDirectories.containing(config.stateDirectory()).ifPresent(logs -> {
            throw config.stateDirectoryInside(logs);
        });
        StateDirectory stateDirectory = environment.stateDirectory(config.stateDirectory(), config.logDirectory());
        this.config = config;
        this.environment = environment;
        this.ticker = environment.ticker();
        this.metrics = new RlmmMetrics(ticker);
        this.store = config.provider()
                .open(new StoreContext(
                        config.storeValues(),
                        config.retention(),
                        StoreContext.Role.BROKER,
                        "shelfmark-broker-" + config.brokerId(),
                        metrics));
        this.trust = new StoreTrust(store::serverChanges);
        this.loads = environment.pool(config.brokerId(), "loader", 1, MAX_QUEUED_LOADS);
        this.readers = environment.pool(config.brokerId(), "reader", READERS, Integer.MAX_VALUE);
        BoundedReads reads = new BoundedReads(store, trust, readers, BrokerThread::currentReadPolicy, ticker);
        this.failover = new Failover(
                config.clusterId(),
                config.brokerId(),
                stateDirectory,
                environment.localLogs(logDirectories),
                reads,
                this::mayWrite,
                environment,
                partitionGuard ->
                        new SegmentCatalogue(reads, partitionGuard, config.catalogueSettings(), metrics, loads));
        this.catalogue = failover.catalogue();
        String process = ManagementFactory.getRuntimeMXBean().getName() + "/" + UUID.randomUUID();
        BrokerIdentity broker =
                new BrokerIdentity(config.clusterId(), config.brokerId(), process, config.clusterStatePoll());
        this.guard = new CatalogueGuard(store, broker, trust, failover, stateDirectory, logDirectories, environment);
        this.watch = new ClusterWatch(store, config, broker, guard, environment);
        this.background = environment.scheduler(config.brokerId(), "background");
        this.markedDeletions = new MarkedDeletions(background, environment.clock());
        this.deletions = new DeletionWrites(watch, store.maxSegmentsPerCommit(), markedDeletions, ticker);
        this.writes = new WriteQueues(
                catalogue.writer(), this::mayWrite, store.maxSegmentsPerCommit(), config, metrics, environment);
        this.gate = new ClusterGate(config.clusterId(), catalogue::invalidateCache);
        watchSafeguards(watch.safeguards());
    }

    private void watchSafeguards(Safeguards safeguards) {
        safeguards.watch(Safeguard.TESTED_KAFKA, KafkaVersion.ofThisBroker()::untestedNote);
        safeguards.watch(Safeguard.JOURNAL, failover::journalFailure);
        safeguards.watch(Safeguard.LOG_COMPARISON, failover::logComparisonFailure);
        safeguards.watch(Safeguard.CHECKPOINT, guard::checkpointFailure);
    }

    /**
     * Starts the background work.
     *
     * @param bridge receives each poll after the gate, and decides what this broker acknowledges
     */
    public void start(ClusterObserver bridge) {
        watch.start(new ClusterObserver() {
            @Override
            public void observed(ClusterSnapshot snapshot) {
                gate.onPoll(snapshot);
                if (snapshot.state() != null) {
                    catalogue.onStoreAvailable();
                }
                bridge.observed(snapshot);
            }

            @Override
            public Acknowledgement acknowledgement() {
                Acknowledgement now = bridge.acknowledgement();
                return now.waitingFor().isEmpty() ? now.withWaitingFor(refused()) : now;
            }
        });
        // Registering the metrics takes as long as connecting, so answer first.
        Future<?> unused = background.schedule(this::publishMetrics, METRICS_AFTER_MS, TimeUnit.MILLISECONDS);
        long interval = config.duration(RlmmConfig.PURGE_INTERVAL_MS).toMillis();
        long first = ticker.jitter().nextLong(interval) + 1;
        schedulePeriodic(
                "removing records of deleted segments",
                first,
                interval,
                () -> purge(() -> store.purgeDeleted(config.clusterId(), PURGE_BATCH)));
        schedulePeriodic("removing history", first, interval, () -> purge(() -> store.purgeHistory(PURGE_BATCH)));

        LOG.info(
                "Shelfmark {}: catalogue of cluster {} in store '{}' for broker {}",
                ClusterWatch.VERSION,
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

    /** Returns the journal and its guard. */
    public Failover failover() {
        return failover;
    }

    /** Returns the plugin's metrics. */
    public RlmmMetrics metrics() {
        return metrics;
    }

    private void publishMetrics() {
        if (environment.hasJmx()) {
            metrics.publishAsJmx(config.brokerId());
        }
        metrics.gauge("ready", "1 when the catalogue answers, else 0", () -> isOpen() ? 1 : 0);
        metrics.gauge("led-partitions", "partitions that this broker leads", catalogue::ledPartitions);
        metrics.gauge("cached-segments", "segments held in memory", catalogue::cachedSegments);
        metrics.gauge("waiting-writes", "writes in progress", writes::waiting);
        metrics.gauge("server-changes-total", "how often another database server has answered", store::serverChanges);
        failover.addGauges(metrics);
    }

    private boolean isOpen() {
        return closedBecause(ticker.nanoTime()).isEmpty();
    }

    /** Returns why nothing is answered now. The gate follows the polls; a request may notice a failover before them. */
    private Optional<String> closedBecause(long nowNanos) {
        Optional<String> reason = gate.closedBecause(nowNanos);
        if (reason.isPresent() || trust.isGranted()) {
            return reason;
        }
        watch.pollIfServerChanged();
        return Optional.of("the database has changed, and this broker is examining it");
    }

    /** Returns why a write is rejected. While a new server is examined it is not: it waits for the result. */
    private Optional<String> rejectsWritesBecause(long nowNanos) {
        return closedBecause(nowNanos).filter(reason -> !guard.awaitsExamination());
    }

    private boolean mayWrite() {
        watch.pollIfServerChanged();
        return guard.mayWrite();
    }

    /** Whether Kafka's tasks may use the catalogue for a partition. Never blocks. */
    public boolean isReady(TopicIdPartition partition) {
        return isOpen() && !failover.isQuarantined(key(partition));
    }

    /** Says in the heartbeat how many partitions are quarantined; empty for none. */
    private String refused() {
        int partitions = failover.quarantinedPartitions().size();
        return partitions == 0 ? "" : "'shelfmark repair': " + partitions + " partitions are quarantined";
    }

    /** Writes a report to the catalogue. Throws nothing; the future completes by a deadline. */
    public CompletableFuture<Void> write(WriteRequest request) {
        long began = ticker.nanoTime();
        TopicIdPartition partition = request.partition();
        if (request.event() instanceof MetadataEvent.AddSegment) {
            metrics.led().onUploadStarted(partition);
        }
        Duration timeout = config.duration(RlmmConfig.WRITE_TIMEOUT_MS);
        Optional<String> closedBecause = rejectsWritesBecause(began);
        CompletableFuture<Void> future;
        if (closedBecause.isPresent()) {
            future = deletions.reject(request, "the catalogue takes no writes now: " + closedBecause.get());
        } else if (request.deletesPartition()) {
            future = deletions.submit(request, timeout, this::writeIfStillOpen);
        } else {
            future = writes.submit(comparedKey(partition), request, timeout);
        }
        return future.whenComplete((done, failure) -> {
            metrics.call(request.call()).record(ticker.nanoTime() - began);
            if (failure != null) {
                metrics.recordFailure(request.call());
                return;
            }
            guard.onCommit();
            if (request.event() instanceof MetadataEvent.UpdateSegment update
                    && update.state() == SegmentState.COPY_SEGMENT_FINISHED) {
                metrics.led().onUploadFinished(partition);
            }
        });
    }

    /** Returns the list with which Kafka begins to delete a partition, and prepares for the reports that follow. */
    public Iterator<RemoteLogSegmentMetadata> listedForDeletion(
            TopicIdPartition partition, Iterator<RemoteLogSegmentMetadata> segments) {
        List<RemoteLogSegmentMetadata> listed = new ArrayList<>();
        segments.forEachRemaining(listed::add);
        failover.onDeletionBegun(key(partition));
        markedDeletions.onListed(
                partition,
                listed.stream()
                        .map(segment ->
                                KafkaMapping.uuid(segment.remoteLogSegmentId().id()))
                        .toList());
        return Collections.unmodifiableList(listed).iterator();
    }

    /** Writes a report that may have waited for its turn since it passed the gate. */
    private CompletableFuture<Void> writeIfStillOpen(WriteRequest request, Duration limit) {
        return rejectsWritesBecause(ticker.nanoTime())
                .map(reason -> deletions.reject(request, "the catalogue takes no writes now: " + reason))
                .orElseGet(() -> writes.submit(key(request.partition()), request, limit));
    }

    /** Asks the catalogue if the gate is open. What cannot be answered now throws an exception that Kafka retries. */
    public <T> T read(String call, Function<SegmentCatalogue, T> query) throws RemoteStorageException {
        long began = ticker.nanoTime();
        try {
            Optional<String> closedBecause = closedBecause(began);
            if (closedBecause.isPresent()) {
                metrics.recordFailure(call);
                throw KafkaExceptions.notReady(closedBecause.get());
            }
            return query.apply(catalogue);
        } catch (StoreException | CatalogueException e) {
            metrics.recordFailure(call);
            String reason = String.valueOf(e.getMessage());
            // There may be thousands, and Kafka retries them without a log message.
            LOG.debug("{} cannot be answered", call, e);
            failures.log(
                    e.getClass(),
                    omitted -> LOG.warn(
                            "{} cannot be answered ({} more failures of this kind since the last such line): {}",
                            call,
                            omitted,
                            reason));
            if (e instanceof CatalogueException.PartitionDeleted) {
                // As in Kafka's own manager.
                throw new RemoteResourceNotFoundException(reason);
            }
            throw KafkaExceptions.notReady(reason);
        } finally {
            metrics.call(call).record(ticker.nanoTime() - began);
        }
    }

    /** Returns the failure of a read that came while the cluster had no source of truth. */
    public ReplicaNotAvailableException rejectRead(String call) {
        return KafkaExceptions.notReady(countRejected(call));
    }

    /** Fails a write that came while the cluster had no source of truth. */
    public CompletableFuture<Void> rejectWrite(WriteRequest request) {
        return deletions.reject(request, "the catalogue takes no writes now: " + countRejected(request.call()));
    }

    /** Counts a call as failed, and returns the reason. */
    private String countRejected(String call) {
        metrics.call(call).record(0);
        metrics.recordFailure(call);
        return closedBecause(ticker.nanoTime()).orElse("the cluster's state has just changed");
    }

    /**
     * Reads a partition's number of segments from the store, without the cache or any guard. For estimates only.
     *
     * @throws StoreException if the store fails
     */
    public long countSegments(TopicIdPartition partition) {
        return store.read(key(partition), new Selection.HeadOnly(), segment -> {})
                .liveSegments();
    }

    /** Returns the key of a partition of this broker's cluster. */
    public PartitionKey key(TopicIdPartition partition) {
        return KafkaMapping.key(config.clusterId(), partition);
    }

    /**
     * Returns the key with which the catalogue may be asked about a partition. The first call for a partition reads Kafka's
     * files of it, so that the guard knows what this broker has dropped. Call it only while the gate is open.
     */
    public PartitionKey comparedKey(TopicIdPartition partition) {
        PartitionKey key = key(partition);
        failover.compareWithLocalLog(key, partition.topic());
        return key;
    }

    /** Keeps the order, in which Kafka also starts its tasks. */
    private Set<PartitionKey> keys(Collection<TopicIdPartition> partitions) {
        return partitions.stream().map(this::key).collect(Collectors.toCollection(LinkedHashSet::new));
    }

    private Map<PartitionKey, String> topicNames(Set<TopicIdPartition> partitions) {
        Map<PartitionKey, String> names = new HashMap<>();
        partitions.forEach(partition -> names.put(key(partition), partition.topic()));
        return names;
    }

    /** Records which partitions this broker now leads and follows. Never blocks. */
    public void onLeadershipChanges(Set<TopicIdPartition> leaders, Set<TopicIdPartition> followers) {
        failover.onLeadershipChanges(topicNames(leaders), topicNames(followers));
        metrics.led().onBecomeLeader(leaders);
        metrics.led().onResignation(followers);
        catalogue.onBecomeLeader(keys(leaders));
        catalogue.onBecomeFollower(keys(followers));
    }

    /** Forgets partitions that this broker no longer has. Never blocks. */
    public void onStopPartitions(Set<TopicIdPartition> partitions) {
        metrics.led().onResignation(partitions);
        catalogue.onStopPartitions(keys(partitions));
        failover.onStopPartitions(keys(partitions));
        markedDeletions.onDeletionEnded();
    }

    private void purge(IntSupplier batch) {
        int purged = PURGE_BATCH;
        for (int i = 0; i < PURGE_BATCHES_AT_ONCE && purged == PURGE_BATCH && isOpen(); i++) {
            purged = batch.getAsInt();
        }
    }

    /** Repeats a task until the plugin is closed. The JDK's own schedule would end in silence at the first failure. */
    private void schedulePeriodic(String what, long delayMs, long intervalMs, Runnable task) {
        Runnable turn = () -> {
            try {
                task.run();
            } catch (StoreException e) {
                LOG.warn("Cluster {}: {} failed and will be tried again: {}", config.clusterId(), what, e.getMessage());
            } catch (RuntimeException | Error e) {
                LOG.error("Cluster {}: {} failed unexpectedly", config.clusterId(), what, e);
            } finally {
                schedulePeriodic(what, intervalMs, intervalMs, task);
            }
        };
        Future<?> unused = background.schedule(turn, delayMs, TimeUnit.MILLISECONDS);
    }

    /** Returns how long a shutdown waits for writes in progress. */
    public Duration closeTimeout() {
        return config.duration(RlmmConfig.CLOSE_TIMEOUT_MS);
    }

    /** Waits for writes under way until the deadline, then closes everything. Safe to call twice. */
    public void close(Deadline deadline) {
        if (!closed.compareAndSet(false, true)) {
            return;
        }
        gate.close();
        close("deletions", markedDeletions::close);
        close("queues", () -> writes.close(deadline));
        close("watch", watch::close);
        close("journal", failover::close);
        close("background work", background::shutdownNow);
        close("loader", loads::shutdownNow);
        close("readers", readers::shutdownNow);
        close("store", store::close);
        close("metrics", metrics::close);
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
