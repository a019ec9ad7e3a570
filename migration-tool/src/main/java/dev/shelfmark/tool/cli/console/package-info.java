/** The terminal, for all commands: tables, progress, signals, and error messages. */
@NullMarked
package dev.shelfmark.tool.cli.console;

import org.jspecify.annotations.NullMarked;
