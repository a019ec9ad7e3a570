/** Bulk loading for an import with {@code COPY}, and the lock that allows only one import per cluster at a time. */
@NullMarked
package dev.shelfmark.jdbc.load;

import org.jspecify.annotations.NullMarked;
