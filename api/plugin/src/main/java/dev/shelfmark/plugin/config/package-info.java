/** The plugin's settings and threads. */
@NullMarked
package dev.shelfmark.plugin.config;

import org.jspecify.annotations.NullMarked;
