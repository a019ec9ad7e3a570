/**
 * {@code check} finds, {@code repair} mends rows, {@code clean} deletes objects.
 *
 * <p>All three run the same {@link dev.shelfmark.tool.repair.ConsistencyChecker}. It gathers the {@code PartitionSnapshot} of one partition
 * at a time. {@code RowRules} and {@code SegmentRules} turn that into findings, each of a
 * {@link dev.shelfmark.tool.repair.FindingType} and with the action that mends it. Only {@code RepairExecutor} changes rows, and only
 * {@code ObjectDeleter} deletes objects. {@code SegmentRules.unowned} decides which objects may be deleted.
 */
@NullMarked
package dev.shelfmark.tool.repair;

import org.jspecify.annotations.NullMarked;
