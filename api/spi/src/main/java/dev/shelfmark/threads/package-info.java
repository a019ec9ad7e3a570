/** Creates the threads of the plugin, the stores and the command. */
@NullMarked
package dev.shelfmark.threads;

import org.jspecify.annotations.NullMarked;
