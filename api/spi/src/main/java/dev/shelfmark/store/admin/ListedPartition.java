package dev.shelfmark.store.admin;

import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;

/**
 * A partition's row in a listing. Not every store keeps the highest offsets with it; for the whole summary, call
 * {@link CatalogueListing#summary}. For the fields, see {@link PartitionSummary}.
 *
 * @param key the partition
 */
public record ListedPartition(
        PartitionKey key, String topicName, long version, long liveSegments, PartitionDeletion deletion) {

    /** Takes the values from a {@link PartitionSummary}. */
    public static ListedPartition of(PartitionKey key, PartitionSummary summary) {
        return new ListedPartition(
                key, summary.topicName(), summary.version(), summary.liveSegments(), summary.deletion());
    }
}
