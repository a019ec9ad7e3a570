package dev.shelfmark.store.admin;

import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.PartitionHead;
import dev.shelfmark.store.PartitionKey;

/**
 * A partition's row in a listing. Not every store keeps the highest offsets with it; for the whole summary, call
 * {@link CatalogueListing#head}. For the fields, see {@link PartitionHead}.
 *
 * @param key the partition
 */
public record PartitionSummary(
        PartitionKey key, String topicName, long version, long liveSegments, PartitionDeletion deletion) {

    /** Takes the values from a {@link PartitionHead}. */
    public static PartitionSummary of(PartitionKey key, PartitionHead head) {
        return new PartitionSummary(key, head.topicName(), head.version(), head.liveSegments(), head.deletion());
    }
}
