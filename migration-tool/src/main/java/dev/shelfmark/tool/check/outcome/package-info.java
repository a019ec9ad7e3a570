/**
 * The rules about what a tiered topic must achieve, whatever may prevent it: uploads keep up, and retention deletes
 * what it should and no more. They take a partition's rows and its leader's answers, and know nothing about findings.
 */
@NullMarked
package dev.shelfmark.tool.check.outcome;

import org.jspecify.annotations.NullMarked;
