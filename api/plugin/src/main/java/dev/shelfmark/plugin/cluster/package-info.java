/**
 * The cluster's record as this broker sees it: the poll in the background, and the gate that keeps tiered storage paused until the cluster is ready.
 */
@NullMarked
package dev.shelfmark.plugin.cluster;

import org.jspecify.annotations.NullMarked;
