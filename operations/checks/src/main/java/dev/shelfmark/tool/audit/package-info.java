/** The commands that answer questions about the catalogue. They need an auditor's privileges and change nothing. */
@NullMarked
package dev.shelfmark.tool.audit;

import org.jspecify.annotations.NullMarked;
