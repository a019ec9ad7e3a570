/**
 * {@code ConsistencyChecker}, whose {@code CheckRun} reads and judges each partition. A quick check reads only an excerpt
 * of the rows, so it reads the whole partition before it reports a loss.
 */
@NullMarked
package dev.shelfmark.tool.check.run;

import org.jspecify.annotations.NullMarked;
