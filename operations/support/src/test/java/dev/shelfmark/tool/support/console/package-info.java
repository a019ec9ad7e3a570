/** Tests of the package of the same name. */
@NullMarked
package dev.shelfmark.tool.support.console;

import org.jspecify.annotations.NullMarked;
