package dev.shelfmark.store;

import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.random.RandomGenerator;

/**
 * An atomic change to a partition.
 *
 * @param expected the commit on which the change is based. The change is applied only if this
 *     {@linkplain CommitId#matches matches} the partition's last commit
 * @param summary the summary after the change, except that {@code storedOffsets} has only the epochs that changed. Its
 *     version is above the expected one
 * @param segments the records to write, at most one per segment id. Each replaces the record with the same id. A repair
 *     may replace a deleted record with a live one, which must then not be purged
 * @param changes the entries for the history, in ascending order of version. Each has a different version, above the
 *     expected one and no higher than the summary's
 */
public record PartitionCommit(
        CommitId expected, PartitionSummary summary, List<SegmentRecord> segments, List<StateChange> changes) {

    public PartitionCommit {
        segments = List.copyOf(segments);
        changes = List.copyOf(changes);
        long expectedVersion = expected.version();
        if (summary.version() <= expectedVersion) {
            throw new IllegalArgumentException(
                    "a commit must raise the version: from " + expectedVersion + " to " + summary.version());
        }
        if (segments.size() > 1) {
            requireEachOnce(segments);
        }
        long last = expectedVersion;
        for (StateChange change : changes) {
            if (change.version() <= last || change.version() > summary.version()) {
                throw new IllegalArgumentException("a commit from " + expectedVersion + " to " + summary.version()
                        + " has a change of version " + change.version() + " after " + last);
            }
            last = change.version();
        }
    }

    /** Creates a commit that is conditional only on the partition's version, whatever its stamp. */
    public PartitionCommit(
            long expectedVersion, PartitionSummary summary, List<SegmentRecord> segments, List<StateChange> changes) {
        this(new CommitId(expectedVersion, CommitId.NO_STAMP), summary, segments, changes);
    }

    /** Returns the version on which the change is based. */
    public long expectedVersion() {
        return expected.version();
    }

    /** Returns a copy with a new random stamp. Call this before sending the commit to a store. */
    public PartitionCommit stamped(RandomGenerator random) {
        return new PartitionCommit(expected, summary.withStamp(CommitId.newStamp(random)), segments, changes);
    }

    private static void requireEachOnce(List<SegmentRecord> segments) {
        List<UUID> ids = segments.stream().map(SegmentRecord::segmentId).toList();
        if (Set.copyOf(ids).size() < ids.size()) {
            throw new IllegalArgumentException("a commit names each segment once: " + ids);
        }
    }

    /**
     * Returns the segments that the commit declares new. The commit is applied only if the store has no record of them,
     * not even a record of their deletion. A caller that knows only the live segments can therefore add a segment
     * without reading first.
     */
    public Set<UUID> newSegments() {
        Set<UUID> ids = new HashSet<>();
        for (StateChange change : changes) {
            if (change instanceof StateChange.OfSegment segment && segment.from() == null) {
                ids.add(segment.segmentId());
            }
        }
        return Collections.unmodifiableSet(ids);
    }

    /** Throws {@link StoreException.Unsupported} if the commit has more segments than a store can change at once. */
    public void requireAtMost(int limit, PartitionKey key) {
        if (segments.size() > limit) {
            throw new StoreException.Unsupported(
                    segments.size() + " segments in one commit to " + key + "; at most " + limit + " are possible",
                    null);
        }
    }
}
