package dev.shelfmark.plugin.failover;

import dev.shelfmark.catalogue.rules.DeletionMark;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.retry.Ticker;
import dev.shelfmark.store.Generations;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.cluster.Quarantine;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides which partitions {@link JournalReplay} replays, runs it on one thread, and quarantines a partition whose lost
 * commits cannot be replayed.
 *
 * <ul>
 *   <li>Only the leader replays uploads. A follower would race with a leader that uploads the same offsets again, and
 *       the catalogue would keep both copies.
 *   <li>The broker that deleted a whole partition replays the deletion, because no other journal has it.
 *   <li>If Kafka's deletion was interrupted, its deletion mark is lifted by the broker that set it, or by a leader that
 *       needs the partition again.
 *   <li>A leader whose replay does not reach the watermark quarantines the partition, until a repair or a leader
 *       change. A follower does the same if the catalogue has gone back to an earlier generation, because new uploads
 *       cannot restore a generation.
 * </ul>
 *
 * <p>For example, broker 1 has uploaded offsets 100 to 199, and a failover loses that commit. If broker 1 still leads
 * the partition, it replays the upload. If broker 2 has taken over and never learned of the upload, broker 2 uploads
 * these offsets again from its own disk, while broker 1 waits as a follower.
 *
 * <p>Thread-safe.
 */
final class ReplayScheduler implements WatermarkGuard.Listener {

    private static final Logger LOG = LoggerFactory.getLogger(ReplayScheduler.class);

    /** How long one poll's review of quarantined and locked partitions may take. The next poll continues it. */
    private static final Duration REVIEW_TIME = Duration.ofSeconds(1);

    private final String clusterId;
    private final Journal journal;
    private final JournalReplay replay;
    private final RepairLocks locks;
    private final Assignments assignments;
    private final BiPredicate<PartitionKey, String> isLogGone;
    private final Consumer<PartitionKey> onReplayed;
    private final Supplier<Permission> permission;
    private final Executor thread;
    private final Ticker ticker;

    /** The partitions to examine as soon as possible. */
    private final Set<PartitionKey> due = new ConcurrentSkipListSet<>(Failover.KEY_ORDER);

    private final Map<PartitionKey, Quarantine> quarantines = new ConcurrentHashMap<>();

    /** The partitions whose deletion we have confirmed in the catalogue, each with the time of its next check. */
    private final Map<PartitionKey, Deadline> confirmedDeletions = new ConcurrentHashMap<>();

    private final AtomicBoolean isScheduled = new AtomicBoolean();
    private final AtomicBoolean isReviewDue = new AtomicBoolean();
    private volatile boolean isExamining;

    /**
     * The quarantined and locked partitions that the current review has not reached yet. Only the replay thread uses
     * this.
     */
    private final Deque<PartitionKey> unreviewed = new ArrayDeque<>();

    /** What a replay may do, according to the last poll. */
    enum Permission {
        /** The database is not accepted, or another process may be working as this broker. */
        NONE,
        /**
         * The cluster is not ready, so a replay may not commit. We still look for lost commits, because a rollback to
         * Kafka's topic must know about them.
         */
        READ,
        /** The cluster is ready. */
        COMMIT
    }

    ReplayScheduler(
            String clusterId,
            Journal journal,
            JournalReplay replay,
            RepairLocks locks,
            Assignments assignments,
            BiPredicate<PartitionKey, String> isLogGone,
            Consumer<PartitionKey> onReplayed,
            Supplier<Permission> permission,
            Executor thread,
            Ticker ticker) {
        this.clusterId = clusterId;
        this.journal = journal;
        this.replay = replay;
        this.locks = locks;
        this.assignments = assignments;
        this.isLogGone = isLogGone;
        this.onReplayed = onReplayed;
        this.permission = permission;
        this.thread = thread;
        this.ticker = ticker;
    }

    /**
     * Queues a partition in which a read found lost commits, unless another broker is responsible for it or it is
     * already quarantined. Returns whether this broker will replay the commits.
     */
    @Override
    public boolean onLostCommits(PartitionKey key, Watermark watermark, PartitionSummary summary) {
        if (!isResponsible(key, watermark, summary) || quarantines.containsKey(key)) {
            return false;
        }
        if (due.add(key)) {
            schedule();
        }
        return assignments.isLed(key);
    }

    @Override
    public void onDeletionMark(PartitionKey key) {
        if (assignments.isLed(key)) {
            examineSoon(List.of(key));
        }
    }

    /** Whether this broker must replay or quarantine a partition that has lost commits. Other followers wait for the leader. */
    private boolean isResponsible(PartitionKey key, Watermark watermark, PartitionSummary summary) {
        return assignments.isLed(key) || (assignments.isAssigned(key) && summary.version() < watermark.minVersion());
    }

    /** Schedules these partitions for comparison with the catalogue, without waiting for Kafka to read them. */
    void examineSoon(Collection<PartitionKey> partitions) {
        due.addAll(partitions);
        schedule();
    }

    /**
     * Schedules a check that the catalogue still has the deletions recorded in the journal. We have to check
     * explicitly, because none of Kafka's reads would reveal that a deletion was lost.
     *
     * <p>If a partition's log is gone, we repeat the check only after a failover, and before the partition's entries
     * expire. Other partitions are checked every time, because their tiering may be turned on again, and we cannot tell
     * a restored snapshot from the original server.
     */
    void examineDeletions() {
        confirmedDeletions.entrySet().removeIf(confirmed -> confirmed.getValue().passed());
        examineSoon(journal.partitionsWith(JournalLine.Kind.DELETIONS).stream()
                .filter(key -> assignments.isAssigned(key) || !confirmedDeletions.containsKey(key))
                .toList());
    }

    /** Whether every partition that was due has been examined. */
    boolean isIdle() {
        // We check the set twice, because a partition is removed from it while being examined, and may be put back.
        return due.isEmpty() && !isExamining && due.isEmpty();
    }

    /** Schedules a retry of failed examinations, and a check of whether a repair has ended a quarantine or a lock. */
    void onPoll() {
        isReviewDue.set(true);
        schedule();
    }

    private void schedule() {
        if (isScheduled.compareAndSet(false, true)) {
            thread.execute(this::run);
        }
    }

    private void run() {
        isScheduled.set(false);
        try {
            List.copyOf(due).forEach(this::examineDue);
            if (isReviewDue.getAndSet(false)) {
                review();
            }
        } catch (RuntimeException | Error e) {
            LOG.error(
                    "Cluster {}: the replay of the journal has failed unexpectedly, and will be tried again",
                    clusterId,
                    e);
        }
    }

    /** Examines a partition that is due. If that fails, the next poll tries again. */
    private void examineDue(PartitionKey key) {
        isExamining = true;
        // Remove it first, so that a read that finds a loss during our examination can queue the partition again.
        due.remove(key);
        boolean isDone = false;
        try {
            isDone = examine(key);
        } finally {
            if (!isDone) {
                due.add(key);
            }
            isExamining = false;
        }
    }

    private void review() {
        if (unreviewed.isEmpty()) {
            Stream.concat(quarantines.keySet().stream(), locks.all().keySet().stream())
                    .filter(assignments::isAssigned)
                    .sorted(Failover.KEY_ORDER)
                    .forEach(unreviewed::add);
        }
        Deadline deadline = Deadline.in(REVIEW_TIME, ticker);
        while (!unreviewed.isEmpty() && !deadline.passed()) {
            examine(unreviewed.removeFirst());
        }
    }

    /** Replays a partition's lost commits, and begins or ends its quarantine. Returns false if we must try again. */
    private boolean examine(PartitionKey key) {
        Permission allowed = permission.get();
        if (allowed == Permission.NONE) {
            return false;
        }
        Watermark watermark = journal.watermark(key);
        boolean wasStopped = !assignments.isAssigned(key);
        try {
            PartitionSummary found = replay.readSummary(key);
            if (locks.isLockedAt(key, found)) {
                return true;
            }
            if (allowed == Permission.READ) {
                recordOutcome(key, watermark, found, found);
            } else if (DeletionMark.isOn(found)) {
                liftMark(key, found);
            } else {
                recordOutcome(key, watermark, found, replay(key, watermark, found));
                if (wasStopped && isLogGone.test(key, found.topicName())) {
                    confirmedDeletions.put(key, Deadline.in(Journal.HORIZON, ticker));
                }
            }
        } catch (StoreException.Corrupt | StoreException.Unsupported | StoreException.PartialCommit damaged) {
            quarantine(key, watermark.voidingVersion(), "its rows cannot be read or written: " + damaged.getMessage());
        } catch (StoreException e) {
            LOG.debug("Cluster {}: partition {} cannot be replayed now", clusterId, key, e);
            return false;
        }
        return true;
    }

    /**
     * Lifts the deletion mark from the next few batches of rows. Doing so for all rows may take hours, so the other
     * partitions that are due get a turn before we continue.
     */
    private void liftMark(PartitionKey key, PartitionSummary marked) {
        // Wait until Kafka has finished deleting. Our commits would make its updates fail, and it does not retry a
        // deletion.
        if (!assignments.isBeingDeleted(key)) {
            replay.liftMark(key, marked);
            onReplayed.accept(key);
            examineSoon(List.of(key));
        }
    }

    private PartitionSummary replay(PartitionKey key, Watermark watermark, PartitionSummary found) {
        PartitionSummary summary = replay.replayDeletions(key, found);
        return assignments.isLed(key) ? replay.replayUploads(key, watermark, summary) : summary;
    }

    private void recordOutcome(
            PartitionKey key, Watermark watermark, PartitionSummary found, PartitionSummary summary) {
        if (summary.version() != found.version()) {
            onReplayed.accept(key);
            LOG.info(
                    "Cluster {}: the database had lost commits of {}-{} ({}), and this broker has replayed its journal",
                    clusterId,
                    summary.topicName(),
                    key.partition(),
                    key);
        }
        // The summary of a deleted topic may have been removed, which is not a loss. isUnassigned misses this case on a
        // broker without tiered partitions, because Kafka never reports any assignments to such a broker.
        boolean isRemoved = summary.version() == 0 && watermark.offsets().isEmpty() && !assignments.isAssigned(key);
        if (watermark.isReachedBy(summary) || assignments.isUnassigned(key) || isRemoved) {
            journal.onReached(key);
        } else {
            journal.onLostCommits(key);
            if (isResponsible(key, watermark, summary)) {
                quarantine(
                        key,
                        Math.max(watermark.voidingVersion(), Generations.firstVersionAfter(summary.version())),
                        journal.causeOfShortfall(key, summary) + ": " + watermark.describeLoss(summary));
                return;
            }
        }

        if (quarantines.remove(key) != null) {
            LOG.info("Cluster {}: the quarantine of {}-{} has ended", clusterId, summary.topicName(), key.partition());
        }
    }

    private void quarantine(PartitionKey key, long requiredVersion, String why) {
        if (assignments.isAssigned(key) && quarantines.put(key, Quarantine.lostCommits(requiredVersion)) == null) {
            LOG.warn(
                    "Cluster {}: {}-{} ({}) is quarantined, because {}. This broker cannot replay what is missing."
                            + " Its tiered storage is paused on this broker, and other partitions are unaffected. Run 'shelfmark repair' (docs/guides/repair.md)",
                    clusterId,
                    assignments.topicNameOf(key),
                    key.partition(),
                    key,
                    why);
        }
    }

    Map<PartitionKey, Quarantine> quarantines() {
        return Collections.unmodifiableMap(quarantines);
    }

    /**
     * Ends a partition's quarantine after this broker has stopped leading or hosting it. The next read will quarantine
     * it again if necessary.
     */
    void onRoleChanged(PartitionKey key) {
        confirmedDeletions.remove(key);
        quarantines.remove(key);
    }

    /** Ends all quarantines, because the broker has accepted a different catalogue. */
    void clear() {
        quarantines.clear();
    }
}
