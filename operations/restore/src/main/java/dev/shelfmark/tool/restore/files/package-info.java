/**
 * The backup and the restore's plan, as they are stored. The components of these records are the keys in the files, so
 * renaming one changes the format.
 */
@NullMarked
package dev.shelfmark.tool.restore.files;

import org.jspecify.annotations.NullMarked;
