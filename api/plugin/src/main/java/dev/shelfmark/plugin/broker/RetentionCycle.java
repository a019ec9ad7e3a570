package dev.shelfmark.plugin.broker;

import static org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState.COPY_SEGMENT_FINISHED;
import static org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState.DELETE_SEGMENT_STARTED;

import java.util.HashSet;
import java.util.Iterator;
import java.util.Set;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentId;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;

/**
 * Decides which segments one run of Kafka's retention task may see, so that it deletes no more than
 * {@code retention.bytes} requires. Segments are only ever left out of the epochs' lists, and never changed.
 *
 * <p>Kafka lists the partition, adds up the sizes, goes through each epoch's list until it finds a segment to keep,
 * moves the log start offset, and then deletes one segment after the other. Its sum is too high in two situations:
 *
 * <ul>
 *   <li><b>Segments lie below the log start offset</b>, for example because their deletion has failed. They count
 *       towards the size, but Kafka does not subtract them when it selects them for deletion. With 20 segments and a
 *       limit of 16, a cycle expires 4, and if their deletion fails, the next cycle expires 4 more.
 *   <li><b>The broker does not know the highest tiered offset</b>, so segments that are both local and tiered count
 *       twice. Before Kafka 4.4 (KAFKA-20732), a restarted leader learns that offset only from its copy task. In every
 *       version, a newly elected leader relies on its last poll as a follower until its copy task runs.
 * </ul>
 *
 * <p>In both situations the cycle sees only the <i>leftovers</i>: the segments that Kafka deletes without moving the
 * log start offset. A shortened list must hold nothing else, because Kafka would move that offset past the hidden
 * segments too.
 *
 * <p>Not thread-safe. Kafka runs a partition's cycles one after the other.
 */
final class RetentionCycle {

    private final boolean expiresSegmentsInDeletion;
    private final long logStartOffset;

    /** The highest tiered offset that the plugin had given to Kafka when this cycle began. */
    private final long toldOffset;

    /**
     * The {@link #toldOffset} of the previous cycle. A newer answer goes to another thread, so Kafka may not have
     * applied it yet when this cycle measures the local segments.
     */
    private final long knownOffset;

    /**
     * The leftovers that the previous cycle did not try to delete. We ignore them, or they would block retention
     * forever. For example, Kafka keeps a segment from a diverged log while its epoch is above the log's first epoch.
     */
    private final Set<RemoteLogSegmentId> ignored;

    /**
     * Whether an earlier cycle has added up sizes. We have to remember this, because newer Kafka versions reveal it
     * only once per leadership.
     */
    private final boolean hasAddedUpSizesBefore;

    private final int earlierWaits;
    private final Set<RemoteLogSegmentId> leftovers = new HashSet<>();
    private final Set<Integer> listedEpochs = new HashSet<>();

    private boolean addsUpSizes;
    private long highestEndOffset = -1;
    private boolean hasFoundLeftovers;
    private boolean hasTriedToDelete;
    private boolean hasFailed;

    /**
     * Creates a placeholder that precedes a leader's first real cycle.
     *
     * @param expiresSegmentsInDeletion whether Kafka counts and expires a segment in DELETE_SEGMENT_STARTED like a finished one,
     *     as 3.9 does. Later versions finish its deletion without moving the log start offset
     */
    RetentionCycle(boolean expiresSegmentsInDeletion) {
        this.expiresSegmentsInDeletion = expiresSegmentsInDeletion;
        this.logStartOffset = 0;
        this.toldOffset = -1;
        this.knownOffset = -1;
        this.ignored = Set.of();
        this.earlierWaits = 0;
        this.hasAddedUpSizesBefore = false;
    }

    /**
     * Creates the cycle that follows {@code previous}.
     *
     * @param logStartOffset the log's start offset. If this is too low, fewer segments count as leftovers, and Kafka
     *     behaves as with its own manager
     */
    RetentionCycle(RetentionCycle previous, long logStartOffset, long toldOffset) {
        this.expiresSegmentsInDeletion = previous.expiresSegmentsInDeletion;
        this.logStartOffset = logStartOffset;
        this.toldOffset = toldOffset;
        this.knownOffset = previous.toldOffset;
        this.ignored = previous.hasEndedWithoutDeleting() ? previous.leftovers : Set.of();
        this.earlierWaits = previous.waitsForHighestOffset() ? previous.earlierWaits + 1 : 0;
        this.hasAddedUpSizesBefore = previous.addsUpSizes;
        this.addsUpSizes = previous.addsUpSizes;
    }

    private boolean hasEndedWithoutDeleting() {
        return !listedEpochs.isEmpty() && !hasTriedToDelete && !hasFailed;
    }

    private boolean waitsForHighestOffset() {
        return addsUpSizes && knownOffset < highestEndOffset;
    }

    long logStartOffset() {
        return logStartOffset;
    }

    /**
     * Returns how many cycles in a row, just before this one, expired nothing because the broker did not know the
     * highest tiered offset.
     */
    int earlierWaits() {
        return earlierWaits;
    }

    /** Returns the partition's list unchanged, and notes its leftovers. Kafka uses this list only for metrics. */
    Iterator<RemoteLogSegmentMetadata> ofPartition(Iterator<RemoteLogSegmentMetadata> segments) {
        return stream(segments)
                .peek(segment -> {
                    examine(segment);
                    if (isLeftover(segment)) {
                        leftovers.add(segment.remoteLogSegmentId());
                    }
                })
                .iterator();
    }

    /** Records that Kafka has asked for an epoch's list, whether or not that list can be read. */
    void onListing(int epoch) {
        // With retention by size, Kafka lists each epoch twice: to add up the sizes, and to select segments. A repeat
        // after a deletion does not count, because Kafka then lists the epochs below the new log start offset.
        boolean isRepeated = !listedEpochs.add(epoch);
        if (isRepeated && !hasTriedToDelete) {
            addsUpSizes = true;
        }
    }

    /**
     * Returns the segments of an epoch that this cycle may see. We examine every list, because a failover or a repair
     * can bring rows back at any moment. So we have seen every segment that Kafka counts before it selects any.
     */
    Iterator<RemoteLogSegmentMetadata> ofEpoch(Iterator<RemoteLogSegmentMetadata> segments) {
        return stream(segments).peek(this::examine).filter(this::maySee).iterator();
    }

    private void examine(RemoteLogSegmentMetadata segment) {
        hasFoundLeftovers |= isLeftover(segment) && !ignored.contains(segment.remoteLogSegmentId());
        if (segment.state() == COPY_SEGMENT_FINISHED) {
            highestEndOffset = Math.max(highestEndOffset, segment.endOffset());
        }
    }

    private boolean maySee(RemoteLogSegmentMetadata segment) {
        if (isLeftover(segment)) {
            return true;
        }
        if (hasFoundLeftovers || waitsForHighestOffset()) {
            return false;
        }
        if (expiresSegmentsInDeletion && addsUpSizes) {
            // Kafka 3.9 would count both a segment that is being deleted and the copy that has replaced it. We can hide
            // such segments only once we know that Kafka adds up sizes, so its first sum may include them.
            return hasAddedUpSizesBefore && segment.state() != DELETE_SEGMENT_STARTED;
        }
        return true;
    }

    private boolean isLeftover(RemoteLogSegmentMetadata segment) {
        boolean isBelowLogStart = segment.endOffset() < logStartOffset;
        return switch (segment.state()) {
            case COPY_SEGMENT_FINISHED -> isBelowLogStart;
            case DELETE_SEGMENT_STARTED -> isBelowLogStart || !expiresSegmentsInDeletion;
            default -> false;
        };
    }

    void onDeletion() {
        hasTriedToDelete = true;
    }

    /** Records that a read has failed, which ends the cycle early. */
    void onReadFailure() {
        hasFailed = true;
    }

    private static Stream<RemoteLogSegmentMetadata> stream(Iterator<RemoteLogSegmentMetadata> segments) {
        return StreamSupport.stream(Spliterators.spliteratorUnknownSize(segments, Spliterator.ORDERED), false);
    }
}
