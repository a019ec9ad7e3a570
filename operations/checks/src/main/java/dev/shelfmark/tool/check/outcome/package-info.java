/**
 * What a tiered topic must achieve, whatever may prevent it: its records can be read ({@code ReadCheck}), its uploads keep
 * up ({@code UploadCheck}), and retention deletes what it should and no more ({@code RetentionCheck}).
 */
@NullMarked
package dev.shelfmark.tool.check.outcome;

import org.jspecify.annotations.NullMarked;
