/** Tests of the package of the same name. */
@NullMarked
package dev.shelfmark.tool.migrate.setup;

import org.jspecify.annotations.NullMarked;
