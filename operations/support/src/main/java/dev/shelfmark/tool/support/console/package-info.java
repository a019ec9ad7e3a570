/** Console input and output for all commands: tables, messages, progress and signals. */
@NullMarked
package dev.shelfmark.tool.support.console;

import org.jspecify.annotations.NullMarked;
