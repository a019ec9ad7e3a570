/** Deadlines and backoff, shared by the plugin, the stores and the command. */
@NullMarked
package dev.shelfmark.retry;

import org.jspecify.annotations.NullMarked;
