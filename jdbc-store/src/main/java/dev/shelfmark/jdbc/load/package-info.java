/** Bulk loading for an import: {@code COPY} into the segment table, under a claim that only one loader holds. */
@NullMarked
package dev.shelfmark.jdbc.load;

import org.jspecify.annotations.NullMarked;
