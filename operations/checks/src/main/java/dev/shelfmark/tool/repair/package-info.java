/**
 * {@code repair}: changes rows, according to the findings of the checker. {@code RepairPolicy} decides which rows are
 * changed, and only {@code RepairExecutor} changes them.
 */
@NullMarked
package dev.shelfmark.tool.repair;

import org.jspecify.annotations.NullMarked;
