package dev.shelfmark.tool.repair;

import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.cluster.Refusals;
import dev.shelfmark.tool.cluster.SharedTopics;
import dev.shelfmark.tool.kafka.Brokers;
import dev.shelfmark.tool.repair.RepairPolicy.Permission;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Chooses how a catalogue is repaired, and refuses if it cannot be. Changes nothing.
 *
 * @param brokerTimeout how long brokers may take to see that the catalogue is closed
 */
record RepairPlanner(CheckSession session, ConsistencyChecker checker, RepairPolicy policy, Duration brokerTimeout) {

    Repair choose() {
        List<Finding> ofCluster = checker.clusterFindings();
        requireRepairable(ofCluster);
        Optional<Finding> alreadyClosed =
                ofCluster.stream().filter(Finding::needsRecovery).findFirst();
        if (alreadyClosed.isPresent()) {
            requireRecoverable(alreadyClosed.get());
            return new OfflineRepair(session, checker, policy, brokerTimeout, null);
        }

        // Everything is checked first: a catalogue that has lost something must not be changed while brokers use it.
        RepairPlan.Builder builder = new RepairPlan.Builder(policy);
        CheckSummary summary = checker.checkPartitions(builder::add);
        RepairPlan plan = builder.build(summary);
        if (plan.reasonToRecover() != null) {
            requireRecoverable(plan.reasonToRecover());
            return new OfflineRepair(session, checker, policy, brokerTimeout, plan);
        }
        session.requireRightBucket(checker, CatalogueMode.IN_USE);
        return new OnlineRepair(session, checker, policy);
    }

    private void requireRepairable(List<Finding> ofCluster) {
        ConsistencyChecker.Sources sources = checker.sources();
        // The state of a catalogue that brokers refuse may be that of a backup, so it does not count.
        boolean refused = !Refusals.ofCatalogue(sources.administration(), sources.clusterId())
                .isEmpty();
        if (!refused && checker.state() != ClusterState.RESTORING) {
            checker.requireReady();
        }
        for (Finding finding : ofCluster) {
            if (finding.kind() == FindingType.FOREIGN_BROKER) {
                throw finding.toRefusal(finding.kind().advice() + " Nothing was changed");
            }
        }
    }

    private void requireRecoverable(Finding reason) {
        session.requireRightBucket(checker, CatalogueMode.CLOSED);
        ConsistencyChecker.Sources sources = checker.sources();
        Brokers brokers = sources.brokers();
        // Without brokers it cannot open the catalogue, so the operator must expect it to stay closed.
        boolean mayStayClosed =
                sources.bucketOwnership() == BucketOwnership.ALL_TOPICS || checker.state() == ClusterState.RESTORING;
        boolean lacksBrokers = brokers == null && !mayStayClosed;
        boolean lacksBucket = checker.bucketIndex() == null && !policy.permits(Permission.SKIP_BUCKET);
        if (lacksBrokers || lacksBucket) {
            throw reason.toRefusal(
                    "A recovery needs --bootstrap-server and --bucket (docs/restore.md). Nothing was changed");
        }
        if (brokers != null) {
            SharedTopics.requireNone(
                    sources.listing(), sources.clusterId(), brokers.topics().keySet());
        }
    }
}
