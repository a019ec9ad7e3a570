package dev.shelfmark.catalogue.rules;

import dev.shelfmark.store.Generations;
import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.StateChangeReason;
import java.time.Duration;
import java.util.Iterator;
import java.util.Map;
import java.util.UUID;
import java.util.function.Function;

/**
 * The rules of the deletion mark, a flag in the partition summary that makes all live segments count as
 * DELETE_SEGMENT_STARTED. With it, a single commit can begin the deletion of a partition of any size.
 *
 * <ul>
 *   <li>The mark is set only if Kafka has reported every live segment as DELETE_SEGMENT_STARTED. The same commit
 *       withdraws the highest offsets and begins a {@linkplain Generations generation}.
 *   <li>A marked partition accepts no uploads, so the mark never covers a newer segment.
 *   <li>Brokers refuse to answer for a marked partition. Other readers pass each record through {@link #applyTo}.
 *   <li>Any process may {@link #lift} the mark, because lifting only stores in each row the state that the mark already
 *       implies.
 * </ul>
 */
public final class DeletionMark {
    private DeletionMark() {}

    public static boolean isOn(PartitionSummary summary) {
        return summary.deletion() == PartitionDeletion.ALL_SEGMENTS_IN_DELETION;
    }

    /**
     * Returns a segment's effective record. If the partition is marked, that record is in DELETE_SEGMENT_STARTED or
     * later.
     */
    public static SegmentRecord applyTo(SegmentRecord segment, PartitionSummary summary) {
        return isOn(summary) ? covered(segment, summary.version()) : segment;
    }

    /**
     * Returns a segment's effective record in a partition that was marked at this version.
     *
     * <p>The mark stores no time of its own. However, it begins a generation, and a generation's number is the time in
     * seconds at which it began, so the version tells us when the deletion started.
     */
    public static SegmentRecord covered(SegmentRecord segment, long markedVersion) {
        // A record that is newer than the summary may belong to an upload from after the mark was lifted.
        if (segment.state().inDeletion() || segment.version() > markedVersion) {
            return segment;
        }
        return segment.toBuilder()
                .state(SegmentState.DELETE_SEGMENT_STARTED)
                .eventTimestampMs(
                        Duration.ofSeconds(Generations.of(markedVersion)).toMillis())
                .build();
    }

    /**
     * Writes DELETE_SEGMENT_STARTED into the records that the mark covers, in one or more commits, and removes the mark
     * in the last commit. It is safe to interrupt this method at any point and call it again.
     *
     * @param segments all live segments of the partition, as of the marked summary
     * @param brokerId the broker id to store in the records and the history
     * @param maxCommits the number of commits after which to return, even if the partition is still marked
     * @param commit commits an update and returns the resulting summary; throws if the partition has changed
     * @return the summary after the last commit
     */
    public static PartitionSummary lift(
            PartitionSummary marked,
            Map<UUID, SegmentRecord> segments,
            int brokerId,
            int maxSegmentsPerCommit,
            int maxCommits,
            Function<PartitionUpdate, PartitionSummary> commit) {
        Iterator<SegmentRecord> covered = segments.values().stream()
                .filter(segment -> !segment.state().inDeletion())
                .iterator();
        PartitionSummary summary = marked;
        for (int commits = 0; commits < maxCommits && isOn(summary); commits++) {
            PartitionUpdate update = new PartitionUpdate(summary, segments::get);
            for (int rows = 0; rows < maxSegmentsPerCommit && covered.hasNext(); rows++) {
                SegmentRecord segment = covered.next();
                update.apply(
                        marked.topicName(),
                        new MetadataEvent.UpdateSegment(
                                segment.segmentId(),
                                SegmentState.DELETE_SEGMENT_STARTED,
                                segment.customMetadata(),
                                brokerId,
                                applyTo(segment, marked).eventTimestampMs(),
                                StateChangeReason.TOPIC_DELETION));
            }
            if (!covered.hasNext()) {
                update.removeDeletionMark();
            }
            summary = commit.apply(update);
        }
        return summary;
    }
}
