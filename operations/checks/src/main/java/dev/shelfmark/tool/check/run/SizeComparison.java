package dev.shelfmark.tool.check.run;

import dev.shelfmark.store.CustomMetadata;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.tool.storage.bucket.AivenCustomMetadata;
import dev.shelfmark.tool.storage.bucket.StoredObject;
import dev.shelfmark.tool.storage.bucket.StoredSegment;
import java.util.List;
import java.util.OptionalLong;

/**
 * The result of comparing the object sizes in the bucket's listing with the segment's row. A difference is only a hint,
 * so we read the metadata in the objects before we report any damage.
 */
enum SizeComparison {
    FITS,
    /**
     * Either the objects' total size differs from the size in the row's custom metadata, or no size is recorded there
     * and an object is empty.
     */
    DIFFERS,
    /** No object has the segment's size, which is normal if the storage plugin compresses or encrypts. */
    DIFFERS_UNLESS_COMPRESSED;

    static SizeComparison of(SegmentRecord row, StoredSegment objects) {
        CustomMetadata metadata = row.customMetadata();
        OptionalLong storedSize = metadata == null ? OptionalLong.empty() : AivenCustomMetadata.remoteSize(metadata);
        if (storedSize.isPresent()) {
            return storedSize.getAsLong() == objects.size() ? FITS : DIFFERS;
        }
        List<Long> sizes =
                objects.files().values().stream().map(StoredObject::size).toList();
        if (sizes.contains(0L)) {
            return DIFFERS;
        }
        return sizes.contains((long) row.sizeInBytes()) ? FITS : DIFFERS_UNLESS_COMPRESSED;
    }
}
