/** Reading of the text files that people edit. Internal, although stores use it. */
@NullMarked
package dev.shelfmark.text;

import org.jspecify.annotations.NullMarked;
