package dev.shelfmark.tool.check.finding;

import java.util.List;
import java.util.Set;

/**
 * What a run found in one partition.
 *
 * @param omissions what the run could not examine in this partition
 * @param newestVersion the highest version found in the summary or in any row. A row can have the higher version if the
 *     summary was lost
 */
public record CheckedPartition(
        Finding.Place place, List<Finding> findings, Set<CheckSummary.Omission> omissions, long newestVersion) {

    public CheckedPartition withFindings(List<Finding> others) {
        return new CheckedPartition(place, others, omissions, newestVersion);
    }
}
