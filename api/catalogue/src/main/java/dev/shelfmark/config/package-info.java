/**
 * The plugin's settings and their rules. The {@code shelfmark} command also uses them to validate a broker's
 * configuration file.
 */
@NullMarked
package dev.shelfmark.config;

import org.jspecify.annotations.NullMarked;
