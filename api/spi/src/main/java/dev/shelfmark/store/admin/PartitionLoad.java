package dev.shelfmark.store.admin;

import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.StoreException;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * An atomic change to a partition during a bulk load. A large partition arrives in several loads, of which only the
 * last one counts the segments in its summary, so a store must write each summary as it is.
 *
 * @param key the partition
 * @param expectedVersion the version on which the change is based. The change is applied only if the partition still
 *     has this version
 * @param summary the summary after the change, except that {@code storedOffsets} has only the epochs that changed
 * @param added records of segments that the partition does not have yet
 * @param replaced new records for segments that the partition already has
 * @param removed segments whose records are removed entirely, instead of being kept in the state
 *     DELETE_SEGMENT_FINISHED
 * @param source where the events came from, such as the number of a partition of the metadata topic
 * @param nextOffset how far the source has been loaded. After this change, the catalogue has all of the partition's
 *     events below this offset of the source
 */
public record PartitionLoad(
        PartitionKey key,
        long expectedVersion,
        PartitionSummary summary,
        List<SegmentRecord> added,
        List<SegmentRecord> replaced,
        Set<UUID> removed,
        int source,
        long nextOffset) {

    public PartitionLoad {
        added = List.copyOf(added);
        replaced = List.copyOf(replaced);
        removed = Set.copyOf(removed);
        if (added.stream().anyMatch(segment -> !segment.state().live())
                || replaced.stream().anyMatch(segment -> !segment.state().live())) {
            throw new IllegalArgumentException("a load keeps no deleted segments: they are removed");
        }
        if (summary.version() <= expectedVersion) {
            throw new IllegalArgumentException(
                    "a load must raise the version: from " + expectedVersion + " to " + summary.version());
        }
    }

    /** Returns the added and the replaced segments. */
    public List<SegmentRecord> written() {
        return Stream.concat(added.stream(), replaced.stream()).toList();
    }

    /** Returns the number of segments that the load changes. */
    public int size() {
        return added.size() + replaced.size() + removed.size();
    }

    /** Throws {@link StoreException.Unsupported} if the load has more segments than a loader can change at once. */
    public void requireAtMost(int limit) {
        if (size() > limit) {
            throw new StoreException.Unsupported(
                    size() + " segments in one load of " + key + "; at most " + limit + " are possible", null);
        }
    }
}
