/**
 * The rules that turn a partition's snapshot into findings, each with the action that would repair it. Start reading at
 * {@code SegmentRules}. {@code OrphanRules} decides which objects {@code clean} may delete.
 */
@NullMarked
package dev.shelfmark.tool.check.rules;

import org.jspecify.annotations.NullMarked;
