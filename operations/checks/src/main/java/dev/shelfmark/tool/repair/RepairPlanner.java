package dev.shelfmark.tool.repair;

import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.check.CheckSession;
import dev.shelfmark.tool.check.finding.CheckSummary;
import dev.shelfmark.tool.check.finding.Finding;
import dev.shelfmark.tool.check.finding.FindingCause;
import dev.shelfmark.tool.check.run.BucketIndex;
import dev.shelfmark.tool.check.run.ConsistencyChecker;
import dev.shelfmark.tool.check.run.WrongBucketCheck;
import dev.shelfmark.tool.check.snapshot.CatalogueMode;
import dev.shelfmark.tool.support.cluster.ClusterIdentity;
import dev.shelfmark.tool.support.cluster.MarkerStatus;
import dev.shelfmark.tool.support.cluster.SharedTopics;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.console.Shell;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.KafkaRelease;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Chooses the kind of {@link Repair} that a catalogue needs, or fails if it cannot be repaired. The planner itself
 * changes nothing.
 */
final class RepairPlanner {

    private final CheckSession session;
    private final ConsistencyChecker checker;
    private final RepairPolicy policy;
    private final LostOffsets lostOffsets;
    private final BrokerWait brokerWait;
    private final boolean unknownTopics;

    /**
     * @param brokerWait waits for the brokers to acknowledge a repair lock, or that tiered storage is paused
     * @param unknownTopics whether {@code --unknown-topics} was given
     */
    RepairPlanner(
            CheckSession session,
            ConsistencyChecker checker,
            RepairPolicy policy,
            LostOffsets lostOffsets,
            BrokerWait brokerWait,
            boolean unknownTopics) {
        this.session = session;
        this.checker = checker;
        this.policy = policy;
        this.lostOffsets = lostOffsets;
        this.brokerWait = brokerWait;
        this.unknownTopics = unknownTopics;
    }

    Repair choose() {
        List<Finding> ofCluster = checker.clusterFindings();
        requireRepairable(ofCluster);
        Optional<Finding> alreadyPaused =
                ofCluster.stream().filter(Finding::needsRecovery).findFirst();
        if (alreadyPaused.isPresent()) {
            requireRecoverable(alreadyPaused.get(), CatalogueMode.PAUSED);
            return new OfflineRepair(
                    session, checker, policy, lostOffsets, brokerWait, alreadyPaused.get(), CatalogueMode.PAUSED);
        }

        // Check everything first, because rows that were lost must not be repaired while brokers are using them.
        RepairPlan.Builder builder = new RepairPlan.Builder(policy);
        AtomicBoolean addsRows = new AtomicBoolean();
        Set<PartitionKey> damaged = new LinkedHashSet<>();
        CheckSummary summary = checker.checkPartitions(findings -> {
            builder.add(findings);
            if (findings.stream().anyMatch(finding -> finding.cause() == FindingCause.MISSING_ROW)) {
                addsRows.set(true);
            }
            findings.stream()
                    .filter(policy::needsRecovery)
                    .filter(finding -> finding.place().partition() != null)
                    .forEach(finding -> damaged.add(finding.place().key()));
        });
        RepairPlan plan = builder.build(summary);
        if (plan.reasonToRecover() == null) {
            session.requireRightBucket(checker, CatalogueMode.IN_USE);
            return new OnlineRepair(session, checker, policy, lostOffsets);
        }
        // A repair lock needs a catalogue id and brokers. With --unknown-topics there are no brokers.
        if (checker.topics().quarantineStatus().hasCatalogueId() && !unknownTopics) {
            requireRecoverable(plan.reasonToRecover(), CatalogueMode.IN_USE);
            if (addsRows.get()) {
                requireNoSignOfACopy(plan);
            }
            return new PartitionRepair(session, checker, policy, lostOffsets, brokerWait, damaged);
        }
        requireRecoverable(plan.reasonToRecover(), CatalogueMode.PAUSED);
        return new OfflineRepair(
                session, checker, policy, lostOffsets, brokerWait, plan.reasonToRecover(), CatalogueMode.IN_USE);
    }

    /**
     * The bucket of a running copy lacks our newest segments, and has segments of its own. With a row for such a
     * segment, our brokers would delete local records that they have never uploaded. {@code --trust-bucket} is therefore
     * not enough to add rows: the lost segments must be given up too, which their leaders have to confirm.
     */
    private void requireNoSignOfACopy(RepairPlan plan) {
        BucketIndex index = checker.bucketIndex();
        if (index != null && session.trustsBucket() && plan.hasRowsToGiveUp()) {
            String topics = plan.topicsToRetire().isEmpty()
                    ? "TOPIC --age 0s"
                    : Shell.quote(String.join(",", plan.topicsToRetire()));
            String wayOn = plan.hasUnreadableRows()
                    ? "If the missing objects are lost for good, add --retire " + topics
                    : plan.waysPastEarlierLog(checker.clusterId());
            new WrongBucketCheck(checker, index, CatalogueMode.IN_USE)
                    .require(". It also has segments without a row, which a running clone of the cluster may have"
                            + " uploaded, so nothing was changed. " + wayOn);
        }
    }

    private void requireRepairable(List<Finding> ofCluster) {
        // If brokers refuse the catalogue, it may have come from a backup, so the state that it records means nothing.
        if (!checker.refusals().isCatalogueRefused() && checker.state() != ClusterState.RECOVERING) {
            checker.requireReady();
        }
        for (Finding finding : ofCluster) {
            if (finding.cause() == FindingCause.FOREIGN_BROKER) {
                throw finding.toRefusal(finding.cause().kind().advice() + " Nothing was changed");
            }
            // A process that is paused as a duplicate may belong to a second cluster, whose topics then look deleted.
            if (finding.cause() == FindingCause.PAUSED_BROKER
                    && !policy.retirableTopics().isEmpty()) {
                throw finding.toRefusal("No row may be retired until every broker works with this catalogue. "
                        + ClusterIdentity.ADVICE + ". Nothing was changed");
            }
        }
    }

    /**
     * Brokers without the plugin would never acknowledge the pause, and the cluster would be left registered as
     * recovering. A broker that refuses the catalogue proves that the cluster has used one.
     */
    private void requirePlugin(Brokers brokers) {
        if (checker.refusals().isCatalogueRefused()) {
            return;
        }
        KafkaRelease.requireFor("'shelfmark repair'", brokers);
        if (!brokers.metadataTopic().exists()) {
            return;
        }
        ClusterIdentity identity = new ClusterIdentity(session.store().store(), brokers);
        Set<Integer> without = identity.brokersWithoutPlugin();
        if (!without.isEmpty()) {
            throw CommandException.refused("nothing was changed, because these brokers run Kafka's own manager, and may"
                            + " still write to its topic: " + Formats.some(without))
                    .withSteps(List.of(
                            "If the cluster has never used a catalogue, run 'shelfmark migrate' instead.",
                            "Otherwise, restart those brokers with the plugin, and run this again."));
        }
        Set<Integer> unknown = identity.brokersWithUnknownManager(checker.now());
        if (!unknown.isEmpty() && !session.trustsBucket() && !isPausedAnyway(brokers)) {
            throw CommandException.refused("nothing was changed, because these brokers hide their settings or do not"
                            + " answer, so they may run Kafka's own manager: " + Formats.some(unknown))
                    .withSteps(List.of(
                            "Give this login DescribeConfigs on the cluster, and run this again once they answer.",
                            "If you cannot, make sure that they run the plugin, " + ClusterIdentity.CHECK_FIRST
                                    + ", and add --trust-bucket."));
        }
    }

    /** After the cutover, neither the plugin nor Kafka's own manager works in a cluster that the catalogue has lost. */
    private boolean isPausedAnyway(Brokers brokers) {
        if (session.store().clusters().find(checker.clusterId()).isPresent()) {
            return checker.state() == ClusterState.RECOVERING;
        }
        MarkerStatus marker = MarkerStatus.readInAnyState(
                session.store().administration(), session.listing(), checker.clusterId(), brokers);
        return marker.kind() == MarkerStatus.Kind.FINE;
    }

    private void requireRecoverable(Finding reason, CatalogueMode ofCatalogue) {
        Brokers brokers = session.brokers();
        if (brokers != null && ofCatalogue == CatalogueMode.PAUSED) {
            requirePlugin(brokers);
        }
        session.requireRightBucket(checker, ofCatalogue);
        // Without brokers we cannot verify the catalogue, so only go ahead if the operator expects it to stay paused.
        boolean mayStayPaused = unknownTopics || checker.state() == ClusterState.RECOVERING;
        boolean lacksBrokers = brokers == null && !mayStayPaused;
        boolean lacksBucket = checker.bucketIndex() == null && !policy.maySkipBucket();
        if (lacksBrokers || lacksBucket) {
            throw reason.toRefusal(
                    "A recovery needs --bootstrap-server and --bucket, or both in the configuration file (docs/guides/recovery.md). Nothing was changed");
        }
        BucketIndex index = checker.bucketIndex();
        if (brokers == null && index != null && index.bucket().hasInventory()) {
            throw CommandException.usage("without brokers, nothing would show that the inventory lacks the newest"
                    + " segments, so leave out --inventory");
        }
        if (brokers != null) {
            SharedTopics.requireNone(
                    session.listing(), checker.clusterId(), brokers.topics().keySet());
        }
    }
}
