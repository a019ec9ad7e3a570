/** Answers whether any record that is older than a date is still stored, for {@code shelfmark topics --any-older-than}. */
@NullMarked
package dev.shelfmark.tool.inspect.age;

import org.jspecify.annotations.NullMarked;
