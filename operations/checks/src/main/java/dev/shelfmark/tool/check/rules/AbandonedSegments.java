package dev.shelfmark.tool.check.rules;

import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentRecord.EpochRange;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.tool.check.snapshot.PartitionSnapshot;
import dev.shelfmark.tool.check.snapshot.SegmentObjects;
import dev.shelfmark.tool.support.kafka.Answer;
import dev.shelfmark.tool.support.kafka.Leaders;
import dev.shelfmark.tool.support.kafka.TieredOffsets;
import dev.shelfmark.tool.support.log.LeaderLog;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;

/**
 * Asks a leader whether an unclean election has cut its log before some tiered segments.
 *
 * <p>Suppose that offsets 0 to 617 were tiered in epoch 0, and a replica with 250 records then wins the election. The
 * segments from offset 250 on are <em>abandoned</em>: brokers ignore them, and delete them only when the log start offset
 * passes them. The rows alone cannot prove that, because a later election may have brought the old replica back.
 */
public final class AbandonedSegments {
    private AbandonedSegments() {}

    /**
     * Returns the offset after the last record of each leader epoch that has ended earlier than its segments. The leader
     * is asked only about suspect segments, so a healthy partition costs no request.
     *
     * @param began a time before the leader reported its tiered offsets
     */
    public static Answer<Map<Integer, Long>> epochEnds(PartitionSnapshot snapshot, Leaders leaders, Instant began) {
        List<SegmentRecord> suspects = suspects(snapshot, began);
        if (suspects.isEmpty()) {
            return Answer.of(Map.of());
        }
        return LeaderLog.ask(leaders, snapshot.partition().topicPartition())
                .map(log -> suspects.stream()
                        .flatMap(suspect -> suspect.epochRanges().stream())
                        .filter(range -> log.endsBefore(range.epoch(), range.endExclusive()))
                        .map(EpochRange::epoch)
                        .distinct()
                        .collect(Collectors.toMap(epoch -> epoch, log::endOf)));
    }

    /**
     * Returns the segments that may have been abandoned. Just after the election, such a segment lies beyond the end of
     * the log. Once the log has grown, the segment still lies beyond the leader's last tiered offset. When the leader
     * has tiered those offsets again, the segment overlaps the segments of a later epoch.
     */
    private static List<SegmentRecord> suspects(PartitionSnapshot snapshot, Instant began) {
        if (!snapshot.hasLeaderOffsets() || snapshot.rows().isExcerpt()) {
            return List.of();
        }
        TieredOffsets tiered = Objects.requireNonNull(snapshot.tiered());
        long firstUntiered = tiered.latestTiered() < 0 ? snapshot.log().end() : tiered.latestTiered() + 1;
        List<SegmentRecord> segments = segmentsOf(snapshot);
        return segments.stream()
                .filter(LeaderLog.seemsAbandoned(segments.stream(), Map.of())
                        .or(segment -> segment.endOffset() >= firstUntiered
                                && segment.eventTimestampMs() < began.toEpochMilli()))
                .toList();
    }

    /** Returns the finished rows, and the segments that only the bucket has, as far as they reach into the log. */
    private static List<SegmentRecord> segmentsOf(PartitionSnapshot snapshot) {
        List<SegmentRecord> segments = new ArrayList<>(snapshot.rows().in(SegmentState.COPY_SEGMENT_FINISHED));
        for (SegmentObjects objects : snapshot.decidableObjects()) {
            SegmentRecord row = snapshot.rows().find(objects.id());
            if (row == null || !row.finished()) {
                objects.row(snapshot.now()).ifPresent(segments::add);
            }
        }
        segments.removeIf(snapshot::isBelowLogStart);
        return segments;
    }
}
