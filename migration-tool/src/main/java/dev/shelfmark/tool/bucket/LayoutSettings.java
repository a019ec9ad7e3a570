package dev.shelfmark.tool.bucket;

import java.util.List;

/**
 * The settings of the RemoteStorageManager that its layout depends on.
 *
 * @param customMetadata the names of the custom metadata fields that it keeps with each segment; may be empty
 */
public record LayoutSettings(List<String> customMetadata) {

    public LayoutSettings {
        customMetadata = List.copyOf(customMetadata);
    }
}
