package dev.shelfmark.tool.bucket;

import dev.shelfmark.store.CustomMetadata;
import java.util.OptionalLong;

/** Reads the size of stored segments from the custom metadata of Aiven's RemoteStorageManager. */
public final class AivenRemoteSize {

    private AivenRemoteSize() {}

    /** The total size of a segment's objects in bytes; empty if the metadata lacks it or comes from another plugin. */
    public static OptionalLong of(CustomMetadata metadata) {
        return AivenCustomMetadata.remoteSize(metadata);
    }
}
