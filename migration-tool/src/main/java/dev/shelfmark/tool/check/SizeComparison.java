package dev.shelfmark.tool.check;

import dev.shelfmark.store.CustomMetadata;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.tool.storage.bucket.AivenCustomMetadata;
import dev.shelfmark.tool.storage.bucket.StoredObject;
import dev.shelfmark.tool.storage.bucket.StoredSegment;
import java.util.List;
import java.util.OptionalLong;

/**
 * How the listed sizes of a segment's objects compare with its row. A difference is only a hint, so we read the
 * segment's description before we report any damage.
 */
enum SizeComparison {
    FITS,
    /** An object is empty, or together they do not have the stored size in the row's custom metadata. */
    DIFFERS,
    /** No object has the size of the log, which is normal if the storage plugin compresses or encrypts. */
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
