/** Polls the cluster's record in the background, and provides the gates that admit calls to the catalogue. */
@NullMarked
package dev.shelfmark.plugin.cluster;

import org.jspecify.annotations.NullMarked;
