/**
 * {@code check} finds what is wrong, and changes nothing. {@code repair}, {@code clean}, {@code report} and
 * {@code assess} run the same checker.
 *
 * <p>{@link dev.shelfmark.tool.check.ConsistencyChecker} reads a {@code PartitionSnapshot} of one partition at a time.
 * The classes named {@code ...Rules} turn the snapshot into findings, each with the action that would repair it. Start
 * reading at {@code SegmentRules}. {@link dev.shelfmark.tool.check.FindingType} lists the kinds of findings.
 */
@NullMarked
package dev.shelfmark.tool.check;

import org.jspecify.annotations.NullMarked;
