package dev.shelfmark.tool.storage.bucket;

import java.util.Comparator;
import java.util.List;
import java.util.Map;

/**
 * The objects of one segment.
 *
 * @param name the segment
 * @param files the objects by their {@link ObjectName#file()}
 */
public record StoredSegment(SegmentName name, Map<String, StoredObject> files) {

    public StoredSegment {
        files = Map.copyOf(files);
    }

    /** The objects in the order of their keys. */
    public List<StoredObject> objects() {
        return files.values().stream()
                .sorted(Comparator.comparing(StoredObject::key))
                .toList();
    }

    /** When the newest object was written, in milliseconds since 1970 by the storage's clock. */
    public long writtenMs() {
        return files.values().stream()
                .mapToLong(object -> object.lastModified().toEpochMilli())
                .max()
                .orElseThrow();
    }

    /** The total size of the objects, in bytes. */
    public long size() {
        return files.values().stream().mapToLong(StoredObject::size).sum();
    }
}
