/**
 * What every {@link dev.shelfmark.tool.bucket.SegmentLayout} must do, checked with segments that its RemoteStorageManager uploads.
 */
@NullMarked
package dev.shelfmark.compat.layout;

import org.jspecify.annotations.NullMarked;
