/**
 * A compact, immutable index of one partition's live segments, which can be searched by epoch and offset.
 *
 * <p>The catalogue uses it through {@link dev.shelfmark.catalogue.index.PartitionIndex}.
 */
@NullMarked
package dev.shelfmark.catalogue.index;

import org.jspecify.annotations.NullMarked;
