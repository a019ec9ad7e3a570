package dev.shelfmark.tool.bucket;

import java.time.Instant;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The objects of one segment.
 *
 * @param name the segment
 * @param files its objects by file, as in {@link ObjectName#file()}
 */
public record StoredSegment(SegmentName name, Map<String, StoredObject> files) {

    public StoredSegment {
        files = Map.copyOf(files);
    }

    /**
     * Returns the object of a file.
     *
     * @throws IllegalArgumentException if the segment has no such file
     */
    public StoredObject object(String file) {
        StoredObject object = files.get(file);
        if (object == null) {
            throw new IllegalArgumentException(name + " has no " + file);
        }
        return object;
    }

    /** When the newest object was written, by the storage's clock, or null if the listing does not say. */
    public @Nullable Instant lastModified() {
        Instant last = null;
        for (StoredObject object : files.values()) {
            Instant modified = object.lastModified();
            if (modified != null && (last == null || modified.isAfter(last))) {
                last = modified;
            }
        }
        return last;
    }

    /** The total size of the objects, in bytes. */
    public long size() {
        return files.values().stream().mapToLong(StoredObject::size).sum();
    }
}
