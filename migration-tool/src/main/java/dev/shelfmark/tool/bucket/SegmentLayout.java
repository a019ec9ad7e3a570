package dev.shelfmark.tool.bucket;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;

/**
 * How a RemoteStorageManager names and describes its objects. Implementations are stateless and thread-safe, have a
 * public constructor without parameters, and are registered in {@code META-INF/services}.
 */
public interface SegmentLayout {

    /** The name for {@code --layout}, such as {@code aiven}. */
    String name();

    /** Returns this layout adapted to the settings. The default ignores them. */
    default SegmentLayout with(LayoutSettings settings) {
        return this;
    }

    /** Parses a key; empty if it is not the key of a segment's object. */
    Optional<ObjectName> parse(String key);

    /** The files that every complete segment has. */
    Set<String> required();

    /** The files that only some segments have, such as a transaction index. */
    Set<String> optional();

    /**
     * The keys of a segment's required objects, in the order in which they are uploaded.
     *
     * @param prefix what the RemoteStorageManager puts before every key
     */
    List<String> keys(String prefix, String topic, UUID topicId, int partition, long startOffset, UUID segmentId);

    /**
     * Describes a segment from its objects.
     *
     * @param segment a segment with all {@link #required} files
     * @param contents reads the objects
     * @throws UnreadableSegmentException if an object has invalid content or belongs to another segment
     * @throws IOException if an object cannot be read
     */
    SegmentDescription describe(StoredSegment segment, ObjectContents contents)
            throws UnreadableSegmentException, IOException;

    /** All layouts on the class path, by name. */
    static Map<String, SegmentLayout> all() {
        Map<String, SegmentLayout> layouts = new TreeMap<>();
        ServiceLoader.load(SegmentLayout.class).forEach(layout -> layouts.put(layout.name(), layout));
        return layouts;
    }
}
