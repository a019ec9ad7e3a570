package dev.shelfmark.tool.bucket;

import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * How a RemoteStorageManager names its objects. Objects are matched to segments by the ids in their keys, so renamed
 * topics and changed prefixes do no harm.
 */
public interface ObjectLayout {

    /** The layout's name or pattern, for messages. */
    String description();

    /** The files that every complete segment has. */
    List<String> files();

    /** The keys of a segment's objects. */
    List<String> keys(String prefix, String topic, UUID topicId, int partition, long startOffset, UUID segmentId);

    /** Parses a key; empty if it does not match the layout. */
    Optional<ParsedKey> parse(String key);

    /**
     * What an object's key says.
     *
     * @param segmentId the segment that it belongs to
     * @param topicId the segment's topic, or null if the layout does not name it
     * @param file which of the segment's files it is; empty if segments have only one
     */
    record ParsedKey(UUID segmentId, @Nullable UUID topicId, String file) {}
}
