/** The plugin among the other jars of a broker. */
@NullMarked
package dev.shelfmark.compat.guest;

import org.jspecify.annotations.NullMarked;
