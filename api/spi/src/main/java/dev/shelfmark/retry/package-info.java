/** Deadlines, backoff and the causes of failures, shared by the plugin, the stores and the command. */
@NullMarked
package dev.shelfmark.retry;

import org.jspecify.annotations.NullMarked;
