/** The items of the table, their conversion from and to records, and descriptions of queries and writes. */
@NullMarked
package dev.shelfmark.dynamodb.items;

import org.jspecify.annotations.NullMarked;
