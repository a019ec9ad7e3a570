package dev.shelfmark.store.admin;

import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.PartitionHead;
import dev.shelfmark.store.PartitionKey;

/**
 * A partition's head without the highest offsets, which not every store keeps with the head. To get them, call
 * {@link CatalogueListing#head}. For the other fields, see {@link PartitionHead}.
 *
 * @param key the partition
 */
public record PartitionSummary(
        PartitionKey key,
        String topicName,
        long version,
        long liveSegments,
        long maxOffsetSpan,
        PartitionDeletion deletion) {

    /** Takes the values from a head. */
    public static PartitionSummary of(PartitionKey key, PartitionHead head) {
        return new PartitionSummary(
                key, head.topicName(), head.version(), head.liveSegments(), head.maxOffsetSpan(), head.deletion());
    }
}
