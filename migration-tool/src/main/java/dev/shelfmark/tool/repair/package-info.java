/**
 * {@code check} finds what is wrong, {@code repair} changes rows, {@code clean} deletes objects.
 *
 * <p>All three run the same {@link dev.shelfmark.tool.repair.ConsistencyChecker}. It reads a {@code PartitionSnapshot}
 * of one partition at a time. The classes named {@code ...Rules} turn that into findings, each with the action that
 * repairs it. Start reading at {@code SegmentRules}.
 *
 * <p>{@code RepairPolicy} decides which rows are changed, and only {@code RepairExecutor} changes them.
 * {@code OrphanRules} decides which objects may be deleted, and only {@code ObjectDeleter} deletes them.
 */
@NullMarked
package dev.shelfmark.tool.repair;

import org.jspecify.annotations.NullMarked;
