/** {@code topics}, {@code segments} and {@code history}: the commands that list what the catalogue has. */
@NullMarked
package dev.shelfmark.tool.inspect;

import org.jspecify.annotations.NullMarked;
