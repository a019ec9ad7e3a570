/** Listings of partitions, segments and history, page by page, with an auditor's privileges. */
@NullMarked
package dev.shelfmark.jdbc.listing;

import org.jspecify.annotations.NullMarked;
