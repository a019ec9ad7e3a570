/** Moves the brokers from one source of truth to the other, and guides their rolling restart. */
@NullMarked
package dev.shelfmark.tool.migrate.switchover;

import org.jspecify.annotations.NullMarked;
