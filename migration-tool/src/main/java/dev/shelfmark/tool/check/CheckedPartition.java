package dev.shelfmark.tool.check;

import java.util.List;
import java.util.Set;

/**
 * What a run has found in one partition.
 *
 * @param omissions what the run could not examine in this partition
 * @param newestVersion the highest version of the summary and the rows. Rows may have outlived their summary
 */
public record CheckedPartition(
        Finding.Place place, List<Finding> findings, Set<CheckSummary.Omission> omissions, long newestVersion) {}
