/** The plugin's settings and their rules. The command validates a broker's file with them too. */
@NullMarked
package dev.shelfmark.config;

import org.jspecify.annotations.NullMarked;
