/** Compares the plugin's picture of a log with that of the commands. */
@NullMarked
package dev.shelfmark.plugin.broker;

import org.jspecify.annotations.NullMarked;
