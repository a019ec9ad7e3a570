/** {@code dump}: prints tiered records. */
@NullMarked
package dev.shelfmark.tool.dump;

import org.jspecify.annotations.NullMarked;
