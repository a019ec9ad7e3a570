/** Writes to the catalogue: a queue per partition, group commit, and a deadline for every future. */
@NullMarked
package dev.shelfmark.plugin.writes;

import org.jspecify.annotations.NullMarked;
