/**
 * Access to the objects in the remote storage. Commands use {@link dev.shelfmark.tool.storage.bucket.Bucket}, which
 * combines an {@code ObjectStorage} (S3, Google Cloud Storage, Azure or a directory) with a {@code SegmentLayout} (how
 * a RemoteStorageManager names and describes its objects).
 */
@NullMarked
package dev.shelfmark.tool.storage.bucket;

import org.jspecify.annotations.NullMarked;
