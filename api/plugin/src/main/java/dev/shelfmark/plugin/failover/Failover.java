package dev.shelfmark.plugin.failover;

import dev.shelfmark.catalogue.BoundedReads;
import dev.shelfmark.catalogue.PartitionGuard;
import dev.shelfmark.catalogue.SegmentCatalogue;
import dev.shelfmark.plugin.broker.LocalLogs;
import dev.shelfmark.plugin.config.PluginEnvironment;
import dev.shelfmark.plugin.config.StateDirectory;
import dev.shelfmark.plugin.failover.JournalLine.Kind;
import dev.shelfmark.plugin.metrics.RlmmMetrics;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.retry.Ticker;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.Quarantine;
import dev.shelfmark.store.cluster.QuarantinedPartition;
import dev.shelfmark.store.cluster.RepairLock;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The entry point to this package. It connects a broker's journal, the guard that detects lost commits, and the replay
 * that restores them. Thread-safe, except where a method says otherwise.
 */
public final class Failover {

    /** Used instead of the catalogue's id while Kafka's metadata topic is the source of truth. */
    public static final String NO_CATALOGUE = "";

    static final Comparator<PartitionKey> KEY_ORDER =
            Comparator.comparing(PartitionKey::topicId).thenComparingInt(PartitionKey::partition);

    private static final Duration UPKEEP_INTERVAL = Duration.ofMinutes(1);

    private final Ticker ticker;
    private final BooleanSupplier mayWrite;
    private final Assignments assignments = new Assignments();
    private final RepairLocks locks = new RepairLocks();
    private final ThreadPoolExecutor replayThread;
    private final Journal journal;
    private final LogComparison logComparison;
    private final JournalWriter writer;
    private final JournalReplay replay;
    private final ReplayScheduler scheduler;

    private final WatermarkGuard guard;

    private volatile @Nullable SegmentCatalogue catalogue;

    private volatile ClusterState clusterState = ClusterState.RECOVERING;
    private Deadline nextUpkeep;

    /**
     * Builds the parts without reading any files. The caller must {@link #attach} the catalogue before the first poll.
     *
     * @param mayWrite whether the database is accepted, and no other process can be working as this broker
     */
    public Failover(
            String clusterId,
            int brokerId,
            StateDirectory stateDirectory,
            LocalLogs localLogs,
            BoundedReads reads,
            BooleanSupplier mayWrite,
            PluginEnvironment environment) {
        this.ticker = environment.ticker();
        this.mayWrite = mayWrite;
        this.replayThread = environment.pool(brokerId, "replay", 1, Integer.MAX_VALUE);
        this.replayThread.setRejectedExecutionHandler(new ThreadPoolExecutor.DiscardPolicy());
        this.journal = new Journal(
                stateDirectory, clusterId, brokerId, environment.scheduler(brokerId, "journal"), environment.clock());
        this.logComparison = new LogComparison(localLogs, journal, assignments);
        this.writer = new JournalWriter(journal, reads, key -> catalogue().knownSegments(key), environment.clock());
        this.replay = new JournalReplay(
                reads,
                journal,
                assignments,
                brokerId,
                () -> permission() == ReplayScheduler.Permission.COMMIT,
                environment);
        this.scheduler = new ReplayScheduler(
                clusterId,
                journal,
                replay,
                locks,
                assignments,
                logComparison::isGone,
                this::invalidate,
                this::permission,
                replayThread,
                ticker);
        this.guard = new WatermarkGuard(journal, writer, locks, scheduler);
        this.nextUpkeep = Deadline.in(Duration.ZERO, ticker);
    }

    /** Returns the guard that must check every state of a partition before the catalogue uses it. */
    public PartitionGuard guard() {
        return guard;
    }

    /** Sets the catalogue to guard. The journal takes rows from its cache, and a replay invalidates that cache. */
    public void attach(SegmentCatalogue guarded) {
        catalogue = guarded;
    }

    private SegmentCatalogue catalogue() {
        return Objects.requireNonNull(catalogue, "no catalogue is attached");
    }

    private ReplayScheduler.Permission permission() {
        if (!mayWrite.getAsBoolean()) {
            return ReplayScheduler.Permission.NONE;
        }
        return clusterState == ClusterState.READY ? ReplayScheduler.Permission.COMMIT : ReplayScheduler.Permission.READ;
    }

    private void invalidate(PartitionKey key) {
        catalogue().invalidate(key);
    }

    public Path journalPath() {
        return journal.file().path();
    }

    /** Returns why the journal's file is out of date; empty if it can be written. */
    public Optional<String> journalFailure() {
        return journal.file().failure();
    }

    /**
     * Makes sure that a partition's watermark covers the records that Kafka has deleted from the disk. Usually only the
     * first call for a partition reads files.
     */
    public void compareWithLocalLog(PartitionKey key, String topic) {
        logComparison.compareOnce(key, topic);
    }

    public Optional<String> logComparisonFailure() {
        return logComparison.failure();
    }

    /**
     * Binds the journal to a catalogue, and drops the entries of any other catalogue. The first call reads the
     * journal's file.
     *
     * @throws IOException if the file cannot be read, or is another broker's
     */
    public void useCatalogue(String catalogueId) throws IOException {
        journal.open(catalogueId);
        scheduler.clear();
    }

    /** Called after a poll has accepted the database, and before any call uses it. Only the polling thread calls it. */
    public void onPoll(ClusterState state, RepairLock repairLock) {
        boolean beginsRollback = state == ClusterState.DRAINING_TO_BRIDGED && state != clusterState;
        clusterState = state;
        locks.adopt(repairLock);
        if (beginsRollback) {
            scheduler.examineSoon(journal.partitionsWith(Kind.UPLOADS));
        }
    }

    /**
     * Returns what a rollback to Kafka's topic has to wait for, if anything. Rows that the catalogue has lost would
     * also be missing from the topic, and Kafka's own manager would not notice.
     */
    public Optional<String> obstacleToRollback() {
        if (!scheduler.isIdle()) {
            return Optional.of("the comparison of its journal with the catalogue");
        }
        List<PartitionKey> affected = partitionsWithLostCommits();
        if (affected.isEmpty()) {
            return Optional.empty();
        }
        PartitionKey first = affected.get(0);
        String name = assignments.isAssigned(first)
                ? assignments.topicNameOf(first) + "-" + first.partition()
                : first.toString();
        String where = affected.size() == 1 ? name : affected.size() + " partitions, such as " + name;
        return Optional.of("the replay of commits that the catalogue lacks in " + where
                + ". The broker replays a partition once it is the leader and the cluster is ready");
    }

    private List<PartitionKey> partitionsWithLostCommits() {
        return journal.partitionsWithLostCommits().stream()
                .filter(key -> !assignments.isUnassigned(key))
                .sorted(KEY_ORDER)
                .toList();
    }

    /** Begins the background work that is due after a poll. Only the polling thread calls it. */
    public void afterPoll() {
        if (nextUpkeep.passed()) {
            nextUpkeep = Deadline.in(UPKEEP_INTERVAL, ticker);
            journal.expire(assignments::isUnassigned);
            logComparison.retryFailures();
            scheduler.examineDeletions();
        }
        logComparison.repeatForReturned();
        scheduler.onPoll();
    }

    /**
     * Empties the cache and rechecks the journal's deletions after a possible failover. For the polling thread only.
     */
    public void onServerChanged() {
        catalogue().invalidateCache();
        scheduler.examineSoon(journal.partitionsWith(Kind.DELETIONS));
        nextUpkeep = Deadline.in(Duration.ZERO, ticker);
    }

    /**
     * Makes sure that the journal covers an epoch's highest offset, and waits for the journal to be synced.
     *
     * @throws StoreException if the rows up to that offset cannot be read, in which case Kafka must not be told the
     *     offset
     */
    public void syncBeforeAnswering(PartitionKey key, int epoch, long highestOffset) {
        writer.beforeAnswering(key, epoch, highestOffset);
    }

    /**
     * Makes sure that the journal covers a segment after which a follower may start its local log, and waits for the
     * journal to be synced. Does nothing on the leader.
     *
     * @throws StoreException if the rows cannot be read, in which case Kafka must not be told about the segment
     */
    public void syncBeforeAnswering(PartitionKey key, SegmentRecord segment) {
        if (!assignments.isLed(key)) {
            writer.beforeAnswering(key, segment);
        }
    }

    /**
     * Records that Kafka has begun to delete a partition's segments. The deletion ends when Kafka stops the partition.
     */
    public void onDeletionBegun(PartitionKey key) {
        assignments.onDeletionBegun(key);
    }

    /** Records a leadership change. Both maps give the topic's name for each partition. Never blocks. */
    public void onLeadershipChanges(Map<PartitionKey, String> leaders, Map<PartitionKey, String> followers) {
        followers.keySet().stream().filter(assignments::isLed).forEach(scheduler::onRoleChanged);
        assignments.onLeadershipChanges(leaders, followers);
    }

    /** Forgets partitions that this broker no longer has. Never blocks. */
    public void onStopPartitions(Set<PartitionKey> partitions) {
        for (PartitionKey key : partitions) {
            assignments.onStopped(key);
            scheduler.onRoleChanged(key);
            logComparison.onStopped(key);
            journal.onStopped(key);
        }
    }

    public boolean hasAssignments() {
        return assignments.hasBegun();
    }

    /** Whether Kafka's tasks must skip a partition. Lost commits stop only the leader's tasks, not a follower's. */
    public boolean isQuarantined(PartitionKey key) {
        return (assignments.isLed(key) && scheduler.quarantines().containsKey(key)) || locks.isLocked(key);
    }

    /** Whether a partition is quarantined, or might be if its log could have been compared with the journal. */
    public boolean mayLackRows(PartitionKey key) {
        return isQuarantined(key) || logComparison.hasFailed(key);
    }

    /** Whether the last poll showed a repair's lock that still applies to this state of a partition. */
    public boolean isLockedAt(PartitionKey key, PartitionSummary summary) {
        return locks.isLockedAt(key, summary);
    }

    /**
     * Whether a state of a partition has everything that this broker has acknowledged. Unlike the {@link #guard}, this
     * does not take the state for the database's, so it neither starts a replay nor lets the journal's entries expire.
     */
    public boolean hasReachedWatermark(PartitionKey key, PartitionSummary summary) {
        return journal.watermark(key).isReachedBy(summary);
    }

    /** Returns this broker's partitions that are waiting for a repair, with the most serious cause first. */
    public List<QuarantinedPartition> quarantinedPartitions() {
        Map<PartitionKey, Quarantine> causes = new HashMap<>();
        catalogue().damagedPartitions().stream()
                .filter(assignments::isLed)
                .forEach(key -> causes.put(key, Quarantine.DAMAGED));
        causes.putAll(locks.all());
        causes.putAll(scheduler.quarantines());
        return causes.keySet().stream()
                .filter(assignments::isAssigned)
                .map(key -> new QuarantinedPartition(
                        key, assignments.topicNameOf(key), Objects.requireNonNull(causes.get(key))))
                .sorted(Comparator.comparing((QuarantinedPartition partition) ->
                                partition.quarantine().cause())
                        .thenComparing(QuarantinedPartition::key, KEY_ORDER))
                .toList();
    }

    public void addGauges(RlmmMetrics metrics) {
        metrics.gauge(
                "quarantined-partitions",
                "partitions that wait for a repair",
                () -> quarantinedPartitions().size());
        metrics.gauge(
                "partitions-with-lost-commits",
                "partitions in which the catalogue lacks uploads",
                () -> partitionsWithLostCommits().size());
        metrics.gauge("replayed-changes-total", "changes of segments that were replayed", replay::changesReplayed);
        metrics.gauge("journal-entries", "entries of the journal", journal::size);
        metrics.gauge(
                "journal-writable",
                "1 while the journal's file can be written, else 0",
                () -> journalFailure().isEmpty() ? 1 : 0);
    }

    /** Stops the replay, and waits for the journal's last lines to be written. */
    public void close() {
        replayThread.shutdownNow();
        logComparison.close();
        journal.file().close();
    }
}
