/** The table's items, their conversion to and from records, and builders for queries and writes. */
@NullMarked
package dev.shelfmark.dynamodb.items;

import org.jspecify.annotations.NullMarked;
