/** Tests of the rules about outcomes. */
@NullMarked
package dev.shelfmark.tool.check.outcome;

import org.jspecify.annotations.NullMarked;
