package dev.shelfmark.store.admin;

import dev.shelfmark.store.CommitId;
import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;

/**
 * A partition's row in a listing. It has the main fields of the {@link PartitionSummary}, but not the highest offsets,
 * which some stores keep separately. Call {@link CatalogueListing#summary} if you need those.
 *
 * @param key the partition
 * @param stamp the stamp of the last commit: see {@link CommitId}
 */
public record ListedPartition(
        PartitionKey key, String topicName, long version, long liveSegments, PartitionDeletion deletion, long stamp) {

    /** Creates a row without a stamp. */
    public ListedPartition(
            PartitionKey key, String topicName, long version, long liveSegments, PartitionDeletion deletion) {
        this(key, topicName, version, liveSegments, deletion, CommitId.NO_STAMP);
    }

    /** Returns the id of the partition's last commit. */
    public CommitId lastCommit() {
        return new CommitId(version, stamp);
    }

    /** Takes the values from a {@link PartitionSummary}. */
    public static ListedPartition of(PartitionKey key, PartitionSummary summary) {
        return new ListedPartition(
                key,
                summary.topicName(),
                summary.version(),
                summary.liveSegments(),
                summary.deletion(),
                summary.stamp());
    }

    /** Whether the partition had the deletion mark when it was listed. */
    public boolean isMarked() {
        return deletion == PartitionDeletion.ALL_SEGMENTS_IN_DELETION;
    }
}
