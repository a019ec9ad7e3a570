/**
 * The path of a write to the catalogue, with a queue for each partition, group commit, and a deadline for every future.
 */
@NullMarked
package dev.shelfmark.plugin.writes;

import org.jspecify.annotations.NullMarked;
