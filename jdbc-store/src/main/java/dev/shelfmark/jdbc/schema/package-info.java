/** The database schema: its migrations and version, the privileges of each role, and the checks when a broker starts. */
@NullMarked
package dev.shelfmark.jdbc.schema;

import org.jspecify.annotations.NullMarked;
