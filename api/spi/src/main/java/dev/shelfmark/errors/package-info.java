/** Examines and logs failures, for the plugin, the stores and the command. */
@NullMarked
package dev.shelfmark.errors;

import org.jspecify.annotations.NullMarked;
