/** Writes the audit as an HTML file. */
@NullMarked
package dev.shelfmark.tool.report;

import org.jspecify.annotations.NullMarked;
