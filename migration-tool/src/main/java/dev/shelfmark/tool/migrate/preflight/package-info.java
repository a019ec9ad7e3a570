/** The checks that look for obstacles before a migration or a rollback changes anything. */
@NullMarked
package dev.shelfmark.tool.migrate.preflight;

import org.jspecify.annotations.NullMarked;
