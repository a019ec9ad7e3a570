/** {@code restore}: brings back a lost cluster or a deleted topic. Each subcommand has a package of its own. */
@NullMarked
package dev.shelfmark.tool.restore;

import org.jspecify.annotations.NullMarked;
