/**
 * {@code ConsistencyChecker} starts a {@code CheckRun}, in which each partition's snapshot takes these steps:
 *
 * <ol>
 *   <li>{@code SnapshotReader} reads it. A quick check reads only an excerpt of the rows.
 *   <li>{@code PartitionCheck} applies the rules. If the verdict may be a false alarm, it judges a newer snapshot instead.
 *   <li>{@code OutcomeCheck} adds whether the partition can be read, is uploaded and keeps its retention.
 *   <li>{@code Omissions} notes what could not be examined.
 *   <li>{@code ShownFindings} chooses what the operator sees.
 * </ol>
 */
@NullMarked
package dev.shelfmark.tool.check.run;

import org.jspecify.annotations.NullMarked;
