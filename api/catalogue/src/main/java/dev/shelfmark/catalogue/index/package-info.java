/**
 * The cached form of one partition's live segments: compact, immutable, searched by epoch and offset.
 *
 * <p>The catalogue uses it through {@link dev.shelfmark.catalogue.index.PartitionIndex}.
 */
@NullMarked
package dev.shelfmark.catalogue.index;

import org.jspecify.annotations.NullMarked;
