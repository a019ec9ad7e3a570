/** Fixtures for the commands that read records. */
@NullMarked
package dev.shelfmark.tool.storage.reader;

import org.jspecify.annotations.NullMarked;
