package dev.shelfmark.tool.storage.bucket;

import dev.shelfmark.tool.support.failure.CommandException;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.TreeMap;
import java.util.UUID;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;

/**
 * How a RemoteStorageManager names and describes its objects. Implementations are stateless and thread-safe, have a
 * public constructor without parameters, and are registered in {@code META-INF/services}.
 */
public interface SegmentLayout {

    /** The name for {@code --layout}, such as {@code aiven}. */
    String name();

    /** Parses a key with any prefix; empty if it is not the key of a segment's object. */
    Optional<ObjectName> parse(String key);

    /** The files that every complete segment has, in upload order. */
    List<String> required();

    /** Whether {@link #parse} accepts files that are not {@link #required}. If not, listing a bucket is faster. */
    default boolean hasOptionalFiles() {
        return true;
    }

    /** The start of all keys of this topic, and of no other topic, not counting the RemoteStorageManager's prefix. */
    String topicPrefix(String topic, UUID topicId);

    /** The part of a segment's keys between the RemoteStorageManager's prefix and the file's name. */
    String segmentPrefix(String topic, SegmentName segment, long startOffset);

    /**
     * Reconstructs the metadata that the broker passed to the RemoteStorageManager when it uploaded a segment, along
     * with the custom metadata that the broker got back, if the objects reveal it. Implementations must use bounded
     * memory, whatever the objects contain. If the objects do not record a value, use an empty string for the topic's
     * name, and -1 for the broker or a time.
     *
     * @param segment a segment with all {@link #required} files
     * @param storage reads the objects
     * @throws UnreadableSegmentException if an object's content is invalid, or its size does not match the metadata
     * @throws IOException if an object cannot be read
     */
    RemoteLogSegmentMetadata describe(StoredSegment segment, ObjectStorage storage)
            throws UnreadableSegmentException, IOException;

    /**
     * Explains why {@link #describe} cannot check the sizes of compressed segments on this machine, or returns empty if
     * it can.
     */
    default Optional<String> whyCompressedSizesAreUnknown() {
        return Optional.empty();
    }

    /** All layouts on the class path, by their names in any case. */
    static Map<String, SegmentLayout> all() {
        Map<String, SegmentLayout> layouts = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        ServiceLoader.load(SegmentLayout.class).forEach(layout -> layouts.put(layout.name(), layout));
        return layouts;
    }

    /** The layout that {@code --layout} names; fails if there is none. */
    static SegmentLayout named(String name) {
        SegmentLayout layout = all().get(name);
        if (layout == null) {
            throw CommandException.usage(
                    "--layout: there is no layout '" + name + "'; the available layouts are " + all().keySet());
        }
        return layout;
    }
}
