package dev.shelfmark.tool.check;

import java.util.List;
import java.util.Set;

/**
 * What a pass has found in one partition.
 *
 * @param omissions what the pass could not examine of this partition
 * @param newestVersion the highest version of the head and the rows. Rows may have outlived their head
 */
public record CheckedPartition(
        Finding.Place place, List<Finding> findings, Set<CheckSummary.Omission> omissions, long newestVersion) {}
