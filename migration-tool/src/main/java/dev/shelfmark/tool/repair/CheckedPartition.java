package dev.shelfmark.tool.repair;

import dev.shelfmark.store.Generations;
import dev.shelfmark.store.cluster.Quarantine;
import dev.shelfmark.store.cluster.QuarantinedPartition;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * What a pass has found in one partition.
 *
 * @param omissions what it could not examine of this partition
 * @param newestVersion the highest version of the head and the rows. Rows may have outlived their head
 */
record CheckedPartition(
        Finding.Place place, List<Finding> findings, Set<CheckSummary.Omission> omissions, long newestVersion) {

    /** Returns the entry that keeps brokers away from the partition. A recounted head does not end it. */
    QuarantinedPartition toLockEntry() {
        return new QuarantinedPartition(
                place.key(), place.topic(), Quarantine.underRepair(Generations.firstVersionAfter(newestVersion)));
    }

    /** Says why the partition could not be opened once its findings are repaired; empty if it could. */
    Optional<String> obstacleAfterRepair(RepairPolicy policy) {
        return obstacle(policy, 0);
    }

    /** Says why the partition cannot be opened as it is; empty if that proves it complete. */
    Optional<String> obstacle(RepairPolicy policy) {
        RepairPolicy withoutRewrites = policy.without(RepairPolicy.Permission.REWRITE_ROWS);
        long left = findings.stream()
                .filter(finding -> finding.needsRecovery() || policy.retires(finding))
                .count();
        return obstacle(withoutRewrites, (int) left);
    }

    private Optional<String> obstacle(RepairPolicy policy, int notApplied) {
        if (findings.stream()
                .anyMatch(finding -> finding.kind() == FindingType.UNREADABLE_ROW && !policy.rewrites(finding))) {
            return Optional.of("some of its rows cannot be read; add --rewrite");
        }
        RepairPlan.Builder plan = new RepairPlan.Builder(policy);
        plan.add(findings);
        plan.addNotApplied(notApplied);
        return plan.build(new CheckSummary(1, 0, omissions)).reasonToStayClosed(place.clusterId());
    }
}
