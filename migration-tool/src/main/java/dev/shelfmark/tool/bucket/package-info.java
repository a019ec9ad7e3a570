/** Reads and deletes objects of the remote storage: a bucket, a directory, or a listing made earlier. */
@NullMarked
package dev.shelfmark.tool.bucket;

import org.jspecify.annotations.NullMarked;
