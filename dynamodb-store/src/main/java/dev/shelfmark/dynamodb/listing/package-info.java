/** Paged listings of partitions, segments and history, which need only an auditor's read permissions. */
@NullMarked
package dev.shelfmark.dynamodb.listing;

import org.jspecify.annotations.NullMarked;
