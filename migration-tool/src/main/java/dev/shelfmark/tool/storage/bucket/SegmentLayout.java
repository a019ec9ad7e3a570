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

    /** The files that every complete segment has, in the order in which they are uploaded. */
    List<String> required();

    /** Whether {@link #parse} accepts files that are not {@link #required}. If not, buckets are read faster. */
    default boolean hasOptionalFiles() {
        return true;
    }

    /** What the keys of this topic, and of no other, begin with after the RemoteStorageManager's prefix. */
    String topicPrefix(String topic, UUID topicId);

    /** What the keys of a segment have between the RemoteStorageManager's prefix and the name of the file. */
    String segmentPrefix(String topic, SegmentName segment, long startOffset);

    /**
     * Returns the metadata that the broker passed to the RemoteStorageManager with a segment, and the custom metadata
     * that the broker got back. Needs bounded memory, whatever the objects contain. If the objects lack the topic's
     * name, the name is empty; an unknown broker or time is -1.
     *
     * @param segment a segment with all {@link #required} files
     * @param storage reads the objects
     * @throws UnreadableSegmentException if an object has invalid content, or another size than the description says
     * @throws IOException if an object cannot be read
     */
    RemoteLogSegmentMetadata describe(StoredSegment segment, ObjectStorage storage)
            throws UnreadableSegmentException, IOException;

    /** Says why {@link #describe} cannot compare the sizes of compressed segments on this machine; empty if it can. */
    default Optional<String> whyCompressedSizesAreUnknown() {
        return Optional.empty();
    }

    /** All layouts on the class path, by name. */
    static Map<String, SegmentLayout> all() {
        Map<String, SegmentLayout> layouts = new TreeMap<>();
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
