package dev.shelfmark.tool.repair;

import com.google.common.collect.Lists;
import com.google.common.collect.Sets;
import dev.shelfmark.audit.status.QuarantineStatus;
import dev.shelfmark.store.Generations;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.Quarantine;
import dev.shelfmark.store.cluster.QuarantineNotice;
import dev.shelfmark.store.cluster.QuarantinedPartition;
import dev.shelfmark.tool.check.CheckSession;
import dev.shelfmark.tool.check.finding.CheckSummary;
import dev.shelfmark.tool.check.finding.CheckedPartition;
import dev.shelfmark.tool.check.finding.Finding;
import dev.shelfmark.tool.check.finding.FindingCause;
import dev.shelfmark.tool.check.finding.Outcome;
import dev.shelfmark.tool.check.run.CheckScope;
import dev.shelfmark.tool.check.run.ConsistencyChecker;
import dev.shelfmark.tool.check.snapshot.Topics;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.failure.ExitCode;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Recovers individual partitions while brokers keep using all other partitions. For each batch of partitions it
 *
 * <ol>
 *   <li>locks the partitions for repair, and waits for the brokers to acknowledge the lock;
 *   <li>gives up if a leader {@linkplain CopyProbe ignores the lock};
 *   <li>repairs their rows;
 *   <li>checks again, to verify that the rows cover the leaders' logs;
 *   <li>resumes each verified partition by beginning a new generation of its version, and unlocks it.
 * </ol>
 *
 * <p>A partition that cannot be verified does not hold up the others.
 */
final class PartitionRepair implements Repair {

    private final CheckSession session;
    private final ConsistencyChecker checker;
    private final RepairPolicy policy;
    private final LostOffsets lostOffsets;
    private final BrokerWait brokerWait;
    private final PartitionLocker locker;
    private final QuarantineStatus atStart;
    private final Set<PartitionKey> damaged;

    private final Set<PartitionKey> attempted = new HashSet<>();
    private final List<String> failures = new ArrayList<>();
    private int resumed;

    /**
     * Prepares the repair.
     *
     * @param damaged the partitions that are quarantined, or have a finding that needs a recovery
     */
    PartitionRepair(
            CheckSession session,
            ConsistencyChecker checker,
            RepairPolicy policy,
            LostOffsets lostOffsets,
            BrokerWait brokerWait,
            Set<PartitionKey> damaged) {
        this.session = session;
        this.checker = checker;
        this.policy = policy;
        this.lostOffsets = lostOffsets;
        this.brokerWait = brokerWait;
        this.damaged = damaged;
        this.atStart = checker.topics().quarantineStatus();
        this.locker = new PartitionLocker(
                session.store().administration(), Objects.requireNonNull(session.brokers()), brokerWait);
    }

    @Override
    public List<CheckScope> scopes() {
        return List.of(CheckScope.locked(damaged), CheckScope.inUseExcept(damaged));
    }

    @Override
    public ExitCode preview() {
        RepairPlan planOfOthers;
        try (RepairRun run = RepairRun.previewing(session, checker, policy)) {
            for (List<PartitionKey> batch : Lists.partition(List.copyOf(damaged), QuarantineNotice.MAX_NAMED)) {
                List<CheckedPartition> provable = selectProvable(batch, run);
                failures.addAll(run.run(CheckScope.locked(keysOf(provable))).unfinished());
                provable.forEach(partition -> showQuarantine(partition, Outcome.WOULD_REPAIR, run));
                resumed += provable.size();
            }
            planOfOthers = run.run(CheckScope.inUseExcept(damaged));
            run.complete();
        }
        if (resumed > 0) {
            session.print("with --yes, the command locks " + Formats.count(resumed, "partition")
                    + " for the repair; other partitions are not affected");
        }
        return finish(planOfOthers);
    }

    @Override
    public ExitCode apply() {
        RepairPlan planOfOthers;
        try (RenewedClaim claim = claim()) {
            RepairExecutor executor = new RepairExecutor(session.store().store(), claim::check);
            try (RepairRun run = RepairRun.applying(session, checker, policy, executor, lostOffsets)) {
                unlockResumedPartitions();
                for (List<PartitionKey> batch = nextBatch(); !batch.isEmpty(); batch = nextBatch()) {
                    attempted.addAll(batch);
                    repair(batch, run, executor);
                }
                checker.reloadTopics();
                planOfOthers = run.run(CheckScope.inUseExcept(attempted));
                run.complete();
            }
        }
        if (resumed > 0) {
            session.print("verified " + Formats.count(resumed, "partition")
                    + ": tiered storage will resume there within seconds");
            checker.readStatus().quarantines().stepsAfterRepair(attempted).forEach(session.progress()::next);
        }
        return finish(planOfOthers);
    }

    private RenewedClaim claim() {
        String clusterId = checker.clusterId();
        return new RenewedClaim(
                clusterId,
                session.store()
                        .clusters()
                        .claim(clusterId, ClusterState.READY, session::print, checker::requireRunning),
                RenewedClaim.RENEWAL);
    }

    /**
     * Removes the locks that an earlier run left behind if it was killed between resuming and unlocking a partition.
     */
    private void unlockResumedPartitions() {
        QuarantineStatus status = readStatus();
        locker.remove(locker.lockedKeys().stream()
                .filter(key -> status.readQuarantines(session.listing(), key).isEmpty())
                .collect(Collectors.toSet()));
    }

    /**
     * Returns the next partitions to repair, as many as the lock has room for. Brokers can only list a limited number
     * of quarantines at a time, so more may appear once earlier ones have ended.
     */
    private List<PartitionKey> nextBatch() {
        boolean areAllNamed = brokerWait.until(() -> {
            QuarantineStatus status = readStatus();
            return status.omitted() == 0 || !pending(status).isEmpty();
        });
        if (!areAllNamed && !session.filter().isPartial()) {
            failures.add("brokers have quarantined more partitions than they have listed so far; run this again");
        }
        Set<PartitionKey> locked = locker.lockedKeys();
        List<PartitionKey> pending = pending(readStatus());
        List<PartitionKey> batch = Stream.concat(
                        pending.stream().filter(locked::contains),
                        pending.stream()
                                .filter(key -> !locked.contains(key))
                                .limit(Math.max(0, QuarantineNotice.MAX_NAMED - locked.size())))
                .toList();
        if (batch.isEmpty() && !pending.isEmpty()) {
            failures.add(
                    Formats.count(pending.size(), "partition") + " cannot be repaired until the unfinished repairs of "
                            + Formats.count(locked.size()) + " other partitions have completed");
        }
        return batch;
    }

    private List<PartitionKey> pending(QuarantineStatus status) {
        Stream<PartitionKey> quarantined = status.namedPartitions().stream()
                .filter(key -> !attempted.contains(key) && !damaged.contains(key))
                .filter(checker.topics()::isSelected)
                .filter(key -> !status.readQuarantines(session.listing(), key).isEmpty());
        return Stream.concat(damaged.stream().filter(key -> !attempted.contains(key)), quarantined)
                .toList();
    }

    private void repair(List<PartitionKey> batch, RepairRun run, RepairExecutor executor) {
        checker.reloadTopics();
        List<CheckedPartition> provable = selectProvable(batch, run);
        if (provable.isEmpty()) {
            return;
        }
        Topics before = checker.topics();
        lock(provable);
        checker.reloadTopics();
        failures.addAll(run.run(CheckScope.locked(keysOf(provable))).unfinished());
        lostOffsets.beforeResuming(CheckScope.locked(keysOf(provable)));

        Set<PartitionKey> proved = proveAndResume(keysOf(provable), executor);
        locker.remove(proved);
        resumed += proved.size();
        for (CheckedPartition partition : provable) {
            PartitionKey key = partition.place().key();
            Outcome outcome = proved.contains(key) ? Outcome.REPAIRED : Outcome.LEFT;
            run.showQuarantines(partition.place(), before.quarantinesOf(key), outcome);
        }
    }

    /**
     * Returns the partitions that could be resumed after a repair, and reports the others. We do not lock those,
     * because brokers may still be serving them, and the lock would stop that indefinitely.
     */
    private List<CheckedPartition> selectProvable(List<PartitionKey> batch, RepairRun run) {
        List<CheckedPartition> provable = new ArrayList<>();
        checker.checkEach(CheckScope.locked(batch), partition -> {
            Optional<String> obstacle = obstacleAfterRepair(partition);
            if (obstacle.isEmpty()) {
                provable.add(new CheckedPartition(
                        partition.place(), List.of(), List.of(), Set.of(), partition.newestVersion()));
                return;
            }
            boolean isQuarantined = !quarantinesOf(partition).isEmpty();
            addFailure(
                    partition.place(),
                    isQuarantined
                            ? "stays quarantined"
                            : "is left as it is, because tiered storage could not resume there after the repair",
                    obstacle.get());
            run.showUnrepaired(partition.findings());
            showQuarantine(partition, Outcome.LEFT, run);
        });
        return provable;
    }

    private void lock(List<CheckedPartition> partitions) {
        List<QuarantinedPartition> entries =
                partitions.stream().map(PartitionLocker::entryOf).toList();
        Set<PartitionKey> newlyLocked = Sets.difference(Set.copyOf(keysOf(partitions)), locker.lockedKeys());
        long revision = locker.add(entries);
        session.print("locked " + Formats.count(entries.size(), "partition")
                + " for repair; other partitions are not affected");
        Set<Integer> silent = locker.awaitBrokers(revision);
        if (!silent.isEmpty()) {
            // It is safe to continue, because any commit by these brokers changes the partition's version, and the
            // verification only holds for the version that it has checked.
            session.progress()
                    .warning("some brokers have not acknowledged the repair lock: " + silent
                            + ". If they write to a locked partition, the partition will stay quarantined");
        }
        Optional<String> copy = new CopyProbe(session, checker, Objects.requireNonNull(session.brokers()))
                .evidence(keysOf(partitions), locker.brokersThatAcknowledged(revision));
        if (copy.isPresent()) {
            locker.remove(newlyLocked);
            throw CommandException.refused(copy.get() + ". This run's locks are released");
        }
    }

    /** Verifies that each partition is complete, resumes those that are, and returns them. */
    private Set<PartitionKey> proveAndResume(List<PartitionKey> keys, RepairExecutor executor) {
        // The new generation is stamped with the start of the verification, so that brokers still insist on any later
        // changes, which the verification may not have covered.
        Instant proofBegan = checker.now();
        // Read the summaries first, so that any commit during the verification causes a conflict afterwards.
        Map<PartitionKey, PartitionSummary> summaries = new HashMap<>();
        keys.forEach(key -> readSummary(key).ifPresent(summary -> summaries.put(key, summary)));
        checker.reloadTopics();
        List<Finding.Place> complete = new ArrayList<>();
        checker.checkEach(
                CheckScope.locked(keys),
                partition -> obstacleNow(partition)
                        .ifPresentOrElse(
                                why -> addFailure(partition.place(), "stays quarantined", why),
                                () -> complete.add(partition.place())));

        QuarantineStatus status = readStatus();
        Set<PartitionKey> proved = new HashSet<>();
        for (Finding.Place place : complete) {
            PartitionSummary summary = summaries.get(place.key());
            if (summary != null
                    && executor.beginGeneration(
                            place, summary, resumingVersion(status, place.key(), summary, proofBegan))) {
                proved.add(place.key());
            } else {
                addFailure(
                        place,
                        "stays quarantined",
                        "the partition changed while it was being verified; run this again");
            }
        }
        return proved;
    }

    /**
     * Explains why a partition could not be resumed even after its findings were repaired, or returns empty if it
     * could.
     */
    private Optional<String> obstacleAfterRepair(CheckedPartition partition) {
        return obstacle(partition, policy, 0);
    }

    /**
     * Explains why a partition cannot be resumed as it is now, or returns empty if the check shows it to be complete.
     */
    private Optional<String> obstacleNow(CheckedPartition partition) {
        long unrepaired = partition.findings().stream()
                .filter(finding -> finding.needsRecovery() || policy.retires(finding))
                .count();
        return obstacle(partition, policy.withoutRewriting(), (int) unrepaired);
    }

    private Optional<String> obstacle(CheckedPartition partition, RepairPolicy permitted, int notApplied) {
        if (partition.findings().stream()
                .anyMatch(finding -> finding.cause() == FindingCause.UNREADABLE_ROW && !permitted.rewrites(finding))) {
            return Optional.of("some of its rows cannot be read; add --rewrite");
        }
        RepairPlan.Builder plan = new RepairPlan.Builder(permitted);
        plan.add(partition.findings());
        plan.addNotApplied(notApplied);
        return plan.build(new CheckSummary(1, 0, 0, partition.omissions())).reasonToStayPaused(checker);
    }

    private Optional<PartitionSummary> readSummary(PartitionKey key) {
        try {
            return Optional.of(session.listing().summary(key));
        } catch (StoreException.Corrupt | StoreException.PartialCommit e) {
            // The verification will find the same damage, and report it.
            return Optional.empty();
        }
    }

    /** Returns the version that ends all of a partition's quarantines, including any that brokers have not listed. */
    private static long resumingVersion(
            QuarantineStatus status, PartitionKey key, PartitionSummary summary, Instant proofBegan) {
        long version = Generations.begin(summary.version(), proofBegan);
        for (Quarantine quarantine : status.quarantinesAt(key, summary.version())) {
            version = Math.max(version, quarantine.requiredVersion());
        }
        return version;
    }

    /**
     * Reads the quarantines. Fails if the database has failed over, because it may then have lost rows that are too new
     * to appear in our listing of the bucket.
     */
    private QuarantineStatus readStatus() {
        QuarantineStatus status = session.store().status(checker.clusterId()).quarantines();
        if (!status.hasSameHistoryAs(atStart)) {
            throw CommandException.refused("the database has failed over during the repair; run this again");
        }
        return status;
    }

    private List<Quarantine> quarantinesOf(CheckedPartition partition) {
        return checker.topics().quarantinesOf(partition.place().key());
    }

    private void showQuarantine(CheckedPartition partition, Outcome outcome, RepairRun run) {
        run.showQuarantines(partition.place(), quarantinesOf(partition), outcome);
    }

    private void addFailure(Finding.Place place, String what, String why) {
        failures.add(place.topic() + "-" + place.partition() + " " + what + ": " + why);
    }

    private ExitCode finish(RepairPlan planOfOthers) {
        failures.addAll(planOfOthers.unfinished());
        failures.stream().distinct().forEach(session::print);
        return failures.isEmpty() && planOfOthers.isResolved(checker) ? ExitCode.OK : ExitCode.REFUSED;
    }

    private static List<PartitionKey> keysOf(List<CheckedPartition> partitions) {
        return partitions.stream().map(partition -> partition.place().key()).toList();
    }
}
