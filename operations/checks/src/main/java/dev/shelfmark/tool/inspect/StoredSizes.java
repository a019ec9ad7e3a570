package dev.shelfmark.tool.inspect;

import dev.shelfmark.audit.Segment;
import dev.shelfmark.store.CustomMetadata;
import dev.shelfmark.tool.storage.bucket.AivenCustomMetadata;
import java.util.OptionalLong;
import org.apache.kafka.common.utils.Utils;

/** Tells how many bytes the objects of segments take in the remote storage. */
interface StoredSizes {

    /** Takes the sizes from the custom metadata of Aiven's storage plugin. */
    StoredSizes FROM_CUSTOM_METADATA = segment -> segment.customMetadata()
            .map(bytes -> AivenCustomMetadata.remoteSize(CustomMetadata.of(Utils.toArray(bytes))))
            .orElseGet(OptionalLong::empty);

    /** Returns the size of a segment's objects, which is empty if it is not known. Ask for one partition after the other. */
    OptionalLong of(Segment segment);
}
