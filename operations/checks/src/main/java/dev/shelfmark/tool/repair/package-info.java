/**
 * {@code repair} changes rows, and {@code clean} deletes objects. Both act on the findings of
 * {@link dev.shelfmark.tool.check.run.ConsistencyChecker}.
 *
 * <p>{@code RepairPolicy} decides which rows are changed, and only {@code RepairExecutor} changes them. The checker's
 * {@code OrphanRules} decide which objects may be deleted, and only {@code ObjectDeleter} deletes them.
 */
@NullMarked
package dev.shelfmark.tool.repair;

import org.jspecify.annotations.NullMarked;
