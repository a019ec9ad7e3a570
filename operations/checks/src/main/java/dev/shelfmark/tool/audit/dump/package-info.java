/** {@code dump}: prints tiered records. */
@NullMarked
package dev.shelfmark.tool.audit.dump;

import org.jspecify.annotations.NullMarked;
