/** {@code restore finish}: completes a restored cluster once its nodes have started. */
@NullMarked
package dev.shelfmark.tool.restore.finish;

import org.jspecify.annotations.NullMarked;
