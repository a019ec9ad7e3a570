package dev.shelfmark.tool.storage.bucket;

import dev.shelfmark.store.TextualId;
import java.util.UUID;

/** The id of a segment, with its partition. */
public record SegmentName(UUID topicId, int partition, UUID segmentId) {

    /** Formats ids as Kafka does. */
    @Override
    public String toString() {
        return TextualId.of(segmentId) + " of partition " + TextualId.of(topicId) + "-" + partition;
    }
}
