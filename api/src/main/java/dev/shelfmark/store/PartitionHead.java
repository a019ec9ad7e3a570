package dev.shelfmark.store;

import java.util.Collections;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;

/**
 * A partition's record: everything that a store keeps of it except its segments.
 *
 * @param version rises by one with each change; 0 if the partition was never written
 * @param topicName the topic's name at the last change; for display only
 * @param liveSegments the number of segments that are not DELETE_SEGMENT_FINISHED. It shows a reader that follows
 *     changes that it missed a deletion whose record was purged, and it proves that a load was complete
 * @param maxOffsetSpan the largest {@code endOffset - startOffset} of any segment that was ever in the partition. A
 *     segment that holds an offset starts at most this far below it, so a lookup reads a short range of an ordered
 *     index
 * @param deletion the state of the partition's deletion
 * @param highestOffsets for each leader epoch, the highest offset that ever reached COPY_SEGMENT_FINISHED; unmodifiable
 */
public record PartitionHead(
        long version,
        String topicName,
        long liveSegments,
        long maxOffsetSpan,
        PartitionDeletion deletion,
        NavigableMap<Integer, Long> highestOffsets) {

    /** The head of a partition that was never written. */
    public static final PartitionHead NEW =
            new PartitionHead(0, "", 0, 0, PartitionDeletion.NONE, Collections.emptyNavigableMap());

    public PartitionHead {
        Objects.requireNonNull(topicName, "topicName");
        Objects.requireNonNull(deletion, "deletion");
        highestOffsets = Collections.unmodifiableNavigableMap(new TreeMap<>(highestOffsets));
        if (version < 0 || liveSegments < 0 || maxOffsetSpan < 0) {
            throw new IllegalArgumentException("a partition's version, live segments and span are not negative: "
                    + version + ", " + liveSegments + ", " + maxOffsetSpan);
        }
    }

    /** Returns this head with the highest offsets of the one before it that it does not raise. */
    public PartitionHead after(PartitionHead before) {
        NavigableMap<Integer, Long> highest = new TreeMap<>(before.highestOffsets);
        highest.putAll(highestOffsets);
        return with(version, highest);
    }

    /** Returns this head with another version and other highest offsets. */
    public PartitionHead with(long newVersion, NavigableMap<Integer, Long> highest) {
        return new PartitionHead(newVersion, topicName, liveSegments, maxOffsetSpan, deletion, highest);
    }
}
