/**
 * Follows the cluster's record with a background poll, and provides the gate that refuses calls until the cluster is
 * ready.
 */
@NullMarked
package dev.shelfmark.plugin.cluster;

import org.jspecify.annotations.NullMarked;
