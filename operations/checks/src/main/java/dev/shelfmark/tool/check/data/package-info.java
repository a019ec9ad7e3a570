/** {@code check --read-data}: reads segments, and compares their bytes with their rows. */
@NullMarked
package dev.shelfmark.tool.check.data;

import org.jspecify.annotations.NullMarked;
