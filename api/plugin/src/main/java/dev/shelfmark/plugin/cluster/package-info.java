/** Polls the cluster's record in the background, and provides the gate that admits calls to the catalogue. */
@NullMarked
package dev.shelfmark.plugin.cluster;

import org.jspecify.annotations.NullMarked;
