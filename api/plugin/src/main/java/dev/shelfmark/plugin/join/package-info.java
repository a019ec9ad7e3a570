/**
 * Keeps a replica whose join from the remote tier has stalled from deleting records. {@link
 * dev.shelfmark.plugin.join.JoinNote} has the rule, and {@link dev.shelfmark.plugin.join.LateReplicas} applies it.
 */
@NullMarked
package dev.shelfmark.plugin.join;

import org.jspecify.annotations.NullMarked;
