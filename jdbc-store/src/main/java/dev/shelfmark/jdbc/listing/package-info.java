/** Paged listings of partitions, segments and history, which need only an auditor's read privileges. */
@NullMarked
package dev.shelfmark.jdbc.listing;

import org.jspecify.annotations.NullMarked;
