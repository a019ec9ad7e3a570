/** Listings of partitions, segments and history, page by page, with an auditor's permissions. */
@NullMarked
package dev.shelfmark.dynamodb.listing;

import org.jspecify.annotations.NullMarked;
