package dev.shelfmark.tool.repair;

import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.QuarantineNotice;
import dev.shelfmark.store.cluster.QuarantinedPartition;
import dev.shelfmark.tool.check.CheckSession;
import dev.shelfmark.tool.check.finding.CheckSummary;
import dev.shelfmark.tool.check.finding.Finding;
import dev.shelfmark.tool.check.finding.FindingCause;
import dev.shelfmark.tool.check.run.CheckScope;
import dev.shelfmark.tool.check.run.ConsistencyChecker;
import dev.shelfmark.tool.check.snapshot.CatalogueMode;
import dev.shelfmark.tool.support.cli.PartitionFilter;
import dev.shelfmark.tool.support.cluster.ClusterRecords;
import dev.shelfmark.tool.support.cluster.Statuses;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.failure.ExitCode;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.log.CatalogueGaps;
import dev.shelfmark.tool.support.log.Gap;
import dev.shelfmark.tool.support.log.GivenUpGaps;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicIdPartition;

/**
 * Recovers a catalogue that has lost rows. The repair pauses tiered storage in the whole cluster, rebuilds the rows,
 * verifies that they cover the brokers' logs, and resumes tiered storage. A partition without a leader cannot be
 * verified, so it stays locked until a later {@link PartitionRepair} unlocks it.
 */
final class OfflineRepair implements Repair {

    private final CheckSession session;
    private final ConsistencyChecker checker;
    private final RepairPolicy policy;
    private final LostOffsets lostOffsets;
    private final BrokerWait brokerWait;
    private final Finding reason;
    private final CatalogueMode modeBefore;

    /**
     * @param brokerWait waits for the brokers to see that tiered storage is paused
     * @param reason the finding that makes a recovery necessary
     * @param modeBefore whether brokers were using the catalogue at the time of that finding
     */
    OfflineRepair(
            CheckSession session,
            ConsistencyChecker checker,
            RepairPolicy policy,
            LostOffsets lostOffsets,
            BrokerWait brokerWait,
            Finding reason,
            CatalogueMode modeBefore) {
        this.session = session;
        this.checker = checker;
        this.policy = policy;
        this.lostOffsets = lostOffsets;
        this.brokerWait = brokerWait;
        this.reason = reason;
        this.modeBefore = modeBefore;
    }

    @Override
    public List<CheckScope> scopes() {
        return List.of(CheckScope.pausedExcept(leaderlessPartitions()));
    }

    @Override
    public ExitCode preview() {
        Set<PartitionKey> leaderless = leaderlessPartitions();
        RepairPlan plan = RepairRun.previewing(session, checker, policy).runOnce(CheckScope.pausedExcept(leaderless));
        session.print("with --yes, tiered storage is paused during the repair, so brokers cannot upload or"
                + " read tiered data");
        Optional<String> why = reasonToStayPaused(plan, leaderless);
        if (why.isPresent()) {
            String aboutRows = plan.hasRowsToGiveUp() ? ". Until then, no row would be changed" : "";
            throw CommandException.refused("tiered storage would remain paused: " + why.get() + aboutRows);
        }
        return report(plan, quarantinesOf(leaderless));
    }

    @Override
    public ExitCode apply() {
        Brokers brokers = session.brokers();
        if (brokers == null) {
            recoverAndStayPaused();
            return ExitCode.OK;
        }
        return recoverAndResume(brokers);
    }

    private ExitCode recoverAndResume(Brokers brokers) {
        boolean wasReady = checker.state() == ClusterState.READY;
        if (wasReady) {
            requireTieringWouldResume(brokers);
        }
        List<QuarantinedPartition> unproved;
        RepairPlan plan;
        try (Recovery recovery = pauseTiering()) {
            awaitBrokers(recovery, brokers);
            requireNoWorkingCopy(recovery, brokers);
            Set<PartitionKey> leaderless = leaderlessPartitions();
            if (!wasReady) {
                requireNoRowsToGiveUp(CheckScope.pausedExcept(leaderless));
            }
            plan = repairRows(recovery, leaderless);
            recovery.writeBarrier();
            requireCoverage(brokers, leaderless);
            lostOffsets.beforeResuming(CheckScope.pausedExcept(leaderless));
            unproved = quarantinesOf(leaderless);
            recovery.resume(
                    checker.refusals(),
                    unproved,
                    new PartitionLocker(session.store().administration(), brokers, brokerWait));
        }
        session.print("cluster " + checker.clusterId() + " is ready: tiered storage will resume within seconds");
        return report(plan, unproved);
    }

    private void recoverAndStayPaused() {
        try (Recovery recovery = pauseTiering()) {
            requireNoRowsToGiveUp(CheckScope.pausedExcept(Set.of()));
            repairRows(recovery, Set.of());
            recovery.markRecovered();
        }
        session.print("tiered storage remains paused, because the catalogue could not be verified without"
                + " brokers; see docs/guides/restore.md");
    }

    /**
     * Refuses to pause tiered storage if the repair would be unable to resume it. Once a repair has paused a cluster,
     * the cluster cannot become ready until a repair succeeds, so pausing would make things worse: while the cluster is
     * ready, some brokers may still work, and the others may recover once the cause is gone.
     */
    private void requireTieringWouldResume(Brokers brokers) {
        Set<PartitionKey> leaderless = leaderlessPartitions();
        CheckScope scope = CheckScope.pausedExcept(leaderless);
        RepairPlan.Builder builder = new RepairPlan.Builder(policy);
        CheckSummary summary = checker.checkPartitions(scope, builder::add);
        if (hasGapOutsideSelection(brokers, leaderless)) {
            builder.addLoss(FindingCause.GAP);
        }
        Optional<String> why = reasonToStayPaused(builder.build(summary), leaderless);
        if (why.isPresent()) {
            showUnrepaired(scope);
            throw reason.toRefusal(
                    "The repair would have to pause tiered storage, and could not resume it afterwards: " + why.get()
                            + ". Nothing was changed. To pause tiered storage anyway, follow docs/guides/recovery.md");
        }
    }

    /**
     * If the bucket or the log lacks segments of the catalogue, it may be a copy's, whose own uploads must get no rows.
     * We refuse before the first write, since those segments would keep tiered storage from resuming.
     */
    private void requireNoRowsToGiveUp(CheckScope scope) {
        if (checker.topics().listed().isEmpty() && checker.topics().unreadable().isEmpty()) {
            return;
        }
        RepairPlan.Builder builder = new RepairPlan.Builder(policy);
        RepairPlan plan = builder.build(checker.checkPartitions(scope, builder::add));
        if (plan.hasRowsToGiveUp()) {
            showUnrepaired(scope);
            throw staysPaused(plan.reasonToStayPaused(checker).orElseThrow() + ". No row was changed");
        }
    }

    private void showUnrepaired(CheckScope scope) {
        try (RepairRun run = RepairRun.previewing(session, checker, policy)) {
            run.showUnrepaired(scope);
        }
    }

    private boolean hasGapOutsideSelection(Brokers brokers, Set<PartitionKey> leaderless) {
        PartitionFilter filter = session.filter();
        return filter.isPartial()
                && gaps(brokers, leaderless).stream()
                        .map(Gap::partition)
                        .anyMatch(other -> !filter.selects(keyOf(other), other.topic()));
    }

    /**
     * Returns the tiered partitions that have no leader, including those outside the operator's selection, because
     * giving the catalogue a new id affects all partitions.
     */
    private Set<PartitionKey> leaderlessPartitions() {
        Brokers brokers = session.brokers();
        if (brokers == null) {
            return Set.of();
        }
        return brokers.leaderlessTieredPartitions().stream().map(this::keyOf).collect(Collectors.toSet());
    }

    private List<QuarantinedPartition> quarantinesOf(Set<PartitionKey> leaderless) {
        List<QuarantinedPartition> entries = new ArrayList<>();
        if (!leaderless.isEmpty()) {
            checker.checkEach(
                    CheckScope.locked(leaderless), partition -> entries.add(PartitionLocker.entryOf(partition)));
        }
        return entries;
    }

    private ExitCode report(RepairPlan plan, List<QuarantinedPartition> unproved) {
        for (QuarantinedPartition partition : unproved) {
            session.print(partition.topicName() + "-" + partition.key().partition() + " stays quarantined: "
                    + CheckSummary.NO_LEADER);
        }
        plan.unfinished().forEach(session::print);
        return unproved.isEmpty() && plan.unfinished().isEmpty() ? ExitCode.OK : ExitCode.REFUSED;
    }

    private Recovery pauseTiering() {
        ClusterRecords clusters = session.store().clusters();
        Recovery recovery = new Recovery(
                session.store().administration(),
                clusters,
                checker.clusterId(),
                () -> clusters.claim(
                        checker.clusterId(),
                        ClusterState.RECOVERING,
                        session::print,
                        session.context()::requireRunning),
                RenewedClaim.RENEWAL);
        session.print("tiered storage is paused in cluster " + checker.clusterId());
        return recovery;
    }

    /**
     * Waits until all running brokers have paused, or until one has refused the catalogue, which pauses them all. A
     * broker that refuses also reports the catalogue id that it expects, which the recovery needs in order to replace
     * that id.
     */
    private void awaitBrokers(Recovery recovery, Brokers brokers) {
        Set<Integer> active = brokers.activeBrokers();
        if (brokerWait.until(
                () -> havePaused(active, recovery) || checker.refusals().isCatalogueRefused())) {
            return;
        }
        if (brokers.metadataTopic().exists()) {
            throw staysPaused("not every broker uses this database, and some may still write to Kafka's metadata"
                    + " topic. Restart those brokers with the plugin. If the cluster has never used a catalogue, set its state"
                    + " to importing and run 'shelfmark migrate'");
        }
        session.progress()
                .warning("not every broker has confirmed that it uses this database. If a broker refuses"
                        + " the catalogue later, repeat the repair");
    }

    private boolean havePaused(Set<Integer> brokers, Recovery recovery) {
        var heartbeats = session.store().administration().heartbeats(checker.clusterId());
        return Statuses.brokersWithout(brokers, heartbeats, recovery::isAcknowledgedBy)
                .isEmpty();
    }

    /** We leave the cluster paused, because only a repair with its own brokers can show that it may resume. */
    private void requireNoWorkingCopy(Recovery recovery, Brokers brokers) {
        Set<Integer> paused = session.store().administration().heartbeats(checker.clusterId()).stream()
                .filter(recovery::isAcknowledgedBy)
                .map(BrokerHeartbeat::brokerId)
                .collect(Collectors.toSet());
        Optional<String> copy = new CopyProbe(session, checker, brokers)
                .evidence(checker.topics().selected(), paused);
        if (copy.isPresent()) {
            throw staysPaused(copy.get() + ". No row was changed. To resume, run this again with the brokers and the"
                    + " bucket that belong to this catalogue");
        }
    }

    private RepairPlan repairRows(Recovery recovery, Set<PartitionKey> leaderless) {
        RepairExecutor executor = new RepairExecutor(session.store().store(), recovery::check);
        RepairPlan plan = RepairRun.applying(session, checker, policy, executor, lostOffsets)
                .runOnce(CheckScope.pausedExcept(leaderless));
        Optional<String> why = reasonToStayPaused(plan, leaderless);
        if (why.isPresent()) {
            throw staysPaused(why.get());
        }
        return plan;
    }

    private Optional<String> reasonToStayPaused(RepairPlan plan, Set<PartitionKey> leaderless) {
        PartitionFilter filter = session.filter();
        // If tiered storage was already paused before this run, the cause may be in any topic. Without brokers,
        // nothing else verifies the other topics, and a restore relies on the record that all were compared.
        if (filter.isPartial() && (modeBefore == CatalogueMode.PAUSED || session.brokers() == null)) {
            return Optional.of("only " + filter + " was checked, so run this again for all topics");
        }
        if (leaderless.size() > QuarantineNotice.MAX_NAMED) {
            return Optional.of(Formats.count(leaderless.size()) + " partitions have no leader, and only "
                    + Formats.count(QuarantineNotice.MAX_NAMED)
                    + " can stay quarantined. Start their replicas, or delete their topics, and run this again");
        }
        return plan.reasonToStayPaused(checker);
    }

    /** Verifies the repaired rows by reading the store as a broker would, instead of trusting the findings. */
    private void requireCoverage(Brokers brokers, Set<PartitionKey> leaderless) {
        if (policy.acceptsDataLoss()) {
            return;
        }
        List<Gap> gaps = gaps(brokers, leaderless);
        if (!gaps.isEmpty()) {
            String wayOn = session.filter().isPartial()
                    ? "; run this again for all topics"
                    : ". If running this again does not help, accept the loss with --accept-data-loss "
                            + checker.clusterId();
            throw staysPaused("the catalogue has no segment for " + Gap.describe(gaps) + wayOn);
        }
    }

    private List<Gap> gaps(Brokers brokers, Set<PartitionKey> leaderless) {
        List<Gap> gaps = CatalogueGaps.find(brokers, session.store().store(), id -> !leaderless.contains(keyOf(id)));
        return GivenUpGaps.notAccepted(
                CatalogueGaps.withoutExpired(gaps, brokers, session.listing(), checker.now()),
                session.listing(),
                checker.clusterId());
    }

    private PartitionKey keyOf(TopicIdPartition id) {
        return KafkaMapping.key(checker.clusterId(), id);
    }

    private static CommandException staysPaused(String why) {
        return CommandException.refused("tiered storage remains paused: " + why);
    }
}
