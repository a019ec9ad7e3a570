/** The plugin's threads and its state directory. */
@NullMarked
package dev.shelfmark.plugin.config;

import org.jspecify.annotations.NullMarked;
