/** Bulk loading for an import, and the checkpoints from which an interrupted import resumes. */
@NullMarked
package dev.shelfmark.dynamodb.load;

import org.jspecify.annotations.NullMarked;
