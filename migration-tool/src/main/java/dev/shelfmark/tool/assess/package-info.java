/** {@code shelfmark assess}: imports a cluster's metadata topic into memory, checks it, and estimates what it costs. */
@NullMarked
package dev.shelfmark.tool.assess;

import org.jspecify.annotations.NullMarked;
