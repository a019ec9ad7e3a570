package dev.shelfmark.tool.check.finding;

import dev.shelfmark.tool.support.log.Gap;
import java.util.List;
import java.util.Set;

/**
 * What a run found in one partition.
 *
 * @param givenUp the gaps that are no findings, because they were given up, and the plugin passes them
 * @param omissions what the run could not examine in this partition
 * @param newestVersion the highest version found in the summary or in any row. A row can have the higher version if the
 *     summary was lost
 */
public record CheckedPartition(
        Finding.Place place,
        List<Finding> findings,
        List<Gap> givenUp,
        Set<CheckSummary.Omission> omissions,
        long newestVersion) {

    public CheckedPartition withFindings(List<Finding> others) {
        return new CheckedPartition(place, others, givenUp, omissions, newestVersion);
    }
}
