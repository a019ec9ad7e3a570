package dev.shelfmark.store;

import java.util.Collections;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;

/**
 * Everything that a store keeps about a partition, apart from its segments.
 *
 * @param version rises by one with each change, or jumps when a new {@linkplain Generations generation} begins; 0 if
 *     the partition was never written
 * @param topicName the topic's name at the last change; for display only
 * @param liveSegments the number of segments that are not DELETE_SEGMENT_FINISHED. A reader uses this count to verify
 *     that it has loaded all segments, and to notice a deletion whose record was purged before the reader saw it
 * @param maxOffsetSpan the largest {@code endOffset - startOffset} of any segment that was ever in the partition. A
 *     segment that holds an offset starts at most this far below it, so a lookup reads a short range of an ordered
 *     index
 * @param deletion the state of the partition's deletion
 * @param storedOffsets the {@link #highestOffsets} in their stored form, in which an offset may be {@link #WITHDRAWN}.
 *     Unmodifiable
 * @param stamp the stamp of the last commit: see {@link CommitId}
 */
public record PartitionSummary(
        long version,
        String topicName,
        long liveSegments,
        long maxOffsetSpan,
        PartitionDeletion deletion,
        NavigableMap<Integer, Long> storedOffsets,
        long stamp) {

    /**
     * Replaces the highest offset of an epoch whose segments were all deleted because their topic was deleted or its
     * tiering was turned off. We cannot use -1, because that is the highest offset of an empty epoch at the start of a
     * log.
     */
    public static final long WITHDRAWN = -2;

    /** The summary of a partition that was never written. */
    public static final PartitionSummary NEW =
            new PartitionSummary(0, "", 0, 0, PartitionDeletion.NONE, Collections.emptyNavigableMap());

    public PartitionSummary {
        Objects.requireNonNull(topicName, "topicName");
        Objects.requireNonNull(deletion, "deletion");
        storedOffsets = Collections.unmodifiableNavigableMap(new TreeMap<>(storedOffsets));
        if (version < 0 || liveSegments < 0 || maxOffsetSpan < 0) {
            throw new IllegalArgumentException("a partition's version, live segments and span are not negative: "
                    + version + ", " + liveSegments + ", " + maxOffsetSpan);
        }
    }

    /** Creates a summary without a stamp. */
    public PartitionSummary(
            long version,
            String topicName,
            long liveSegments,
            long maxOffsetSpan,
            PartitionDeletion deletion,
            NavigableMap<Integer, Long> storedOffsets) {
        this(version, topicName, liveSegments, maxOffsetSpan, deletion, storedOffsets, CommitId.NO_STAMP);
    }

    /** Returns the id of the commit that wrote this summary. */
    public CommitId lastCommit() {
        return new CommitId(version, stamp);
    }

    /**
     * Whether the summary's own row is missing although highest offsets exist, for example after an incomplete restore.
     */
    public boolean isLost() {
        return version == 0 && !storedOffsets.isEmpty();
    }

    /**
     * Fails if the summary {@linkplain #isLost is lost}.
     *
     * @throws StoreException.Corrupt if the summary is lost
     */
    public void requireNotLost(PartitionKey key) {
        if (isLost()) {
            throw new StoreException.Corrupt(
                    "partition " + key + " has segments, but no partition summary; run 'shelfmark repair'", null);
        }
    }

    /** Returns a copy of this summary with the given stamp. */
    public PartitionSummary withStamp(long newStamp) {
        return new PartitionSummary(version, topicName, liveSegments, maxOffsetSpan, deletion, storedOffsets, newStamp);
    }

    /**
     * Returns each leader epoch's highest offset that has reached COPY_SEGMENT_FINISHED, leaving out withdrawn offsets.
     */
    public NavigableMap<Integer, Long> highestOffsets() {
        if (!storedOffsets.containsValue(WITHDRAWN)) {
            return storedOffsets;
        }
        NavigableMap<Integer, Long> valid = new TreeMap<>(storedOffsets);
        valid.values().removeIf(offset -> offset == WITHDRAWN);
        return Collections.unmodifiableNavigableMap(valid);
    }

    /**
     * Merges a commit's summary, which has only the highest offsets that changed, with the summary before the commit.
     * The result has the highest offsets of all epochs.
     */
    public PartitionSummary after(PartitionSummary before) {
        NavigableMap<Integer, Long> highest = new TreeMap<>(before.storedOffsets);
        highest.putAll(storedOffsets);
        return with(version, highest);
    }

    /** Returns a copy of this summary with the given version and highest offsets. */
    public PartitionSummary with(long newVersion, NavigableMap<Integer, Long> highest) {
        return new PartitionSummary(newVersion, topicName, liveSegments, maxOffsetSpan, deletion, highest, stamp);
    }
}
