/** Tests of the pauses between attempts. */
@NullMarked
package dev.shelfmark.retry;

import org.jspecify.annotations.NullMarked;
