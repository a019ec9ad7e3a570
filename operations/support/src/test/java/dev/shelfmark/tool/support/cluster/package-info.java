/** Clusters' records against a store that loses answers. */
@NullMarked
package dev.shelfmark.tool.support.cluster;

import org.jspecify.annotations.NullMarked;
