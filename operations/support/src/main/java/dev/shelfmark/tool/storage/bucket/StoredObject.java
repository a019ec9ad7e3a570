package dev.shelfmark.tool.storage.bucket;

import java.time.Instant;

/**
 * An object in the remote storage.
 *
 * @param key its full key
 * @param size in bytes
 * @param lastModified when it was last written, by the storage's clock
 */
public record StoredObject(String key, long size, Instant lastModified) {}
