/** Bulk loading for an import: the claim, the loads, and how far the import has come. */
@NullMarked
package dev.shelfmark.dynamodb.load;

import org.jspecify.annotations.NullMarked;
