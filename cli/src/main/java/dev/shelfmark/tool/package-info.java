/**
 * The main class of the {@code shelfmark} command, and its help. Each subcommand is a class next to the code that it runs,
 * in {@code migration-tool} or {@code operations}.
 */
@NullMarked
package dev.shelfmark.tool;

import org.jspecify.annotations.NullMarked;
