/** Bulk loading for an import, and the positions from which an interrupted import resumes. */
@NullMarked
package dev.shelfmark.dynamodb.load;

import org.jspecify.annotations.NullMarked;
