/**
 * {@code check} finds, {@code repair} mends rows, {@code clean} deletes objects.
 *
 * <p>All three run the same {@link dev.shelfmark.tool.repair.Survey}. It gathers the {@code Evidence} of one partition
 * at a time. {@code RowRules} and {@code SegmentRules} turn that into findings, each of a
 * {@link dev.shelfmark.tool.repair.Kind} and with the action that mends it. Only {@code Mender} changes rows, and only
 * {@code Cleaner} deletes objects. {@code SegmentRules.unowned} decides which objects may be deleted.
 */
@NullMarked
package dev.shelfmark.tool.repair;

import org.jspecify.annotations.NullMarked;
