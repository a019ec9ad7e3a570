/** The terminal, for all commands: tables, progress, and signals. */
@NullMarked
package dev.shelfmark.tool.support.console;

import org.jspecify.annotations.NullMarked;
