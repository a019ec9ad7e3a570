package dev.shelfmark.tool.audit;

import dev.shelfmark.store.CustomMetadata;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.tool.storage.bucket.AivenCustomMetadata;
import java.util.OptionalLong;
import java.util.function.Function;

/** Tells how many bytes the objects of segments take in the remote storage. */
interface StoredSizes {

    /** Knows no size. */
    StoredSizes UNKNOWN = key -> segment -> OptionalLong.empty();

    /** Takes the sizes from the custom metadata of Aiven's storage plugin. */
    StoredSizes FROM_CUSTOM_METADATA = key -> StoredSizes::fromCustomMetadata;

    /** Returns the size of each segment of a partition, which is empty if it is not known. */
    Function<SegmentRecord, OptionalLong> of(PartitionKey key);

    private static OptionalLong fromCustomMetadata(SegmentRecord segment) {
        CustomMetadata metadata = segment.customMetadata();
        return metadata == null ? OptionalLong.empty() : AivenCustomMetadata.remoteSize(metadata);
    }
}
