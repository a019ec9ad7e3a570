/** Reads the text that people type: their files, and their misspelt names. Internal, although stores use it. */
@NullMarked
package dev.shelfmark.text;

import org.jspecify.annotations.NullMarked;
