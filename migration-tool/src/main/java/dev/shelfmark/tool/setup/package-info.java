/** The commands that prepare a store, register clusters and change their states. */
@NullMarked
package dev.shelfmark.tool.setup;

import org.jspecify.annotations.NullMarked;
