package dev.shelfmark.tool.check.rules;

import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentRecord.EpochRange;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.tool.check.snapshot.PartitionSnapshot;
import dev.shelfmark.tool.check.snapshot.SegmentObjects;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.TieredOffsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;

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
    public static Map<Integer, Long> epochEnds(PartitionSnapshot snapshot, Brokers brokers, Instant began) {
        Map<Integer, Long> expectedEnds = new TreeMap<>();
        for (SegmentRecord suspect : suspects(snapshot, began)) {
            suspect.epochRanges().forEach(range -> expectedEnds.merge(range.epoch(), range.end() + 1, Math::max));
        }
        TopicPartition partition = snapshot.partition().topicPartition();
        Map<Integer, Long> realEnds = new HashMap<>();
        expectedEnds.forEach((epoch, end) -> brokers.earlierEpochEnds(
                        Map.of(partition, new OffsetAndMetadata(end, Optional.of(epoch), "")))
                .values()
                .forEach(realEnd -> realEnds.put(epoch, realEnd)));
        return realEnds;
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
        NavigableMap<Integer, Long> laterStarts = laterEpochStarts(segments);
        segments.removeIf(segment -> {
            boolean isBeyond =
                    segment.endOffset() >= firstUntiered && segment.eventTimestampMs() < began.toEpochMilli();
            Map.Entry<Integer, Long> later =
                    laterStarts.higherEntry(segment.leaderEpochs().lastEpoch());
            return !isBeyond && (later == null || later.getValue() > segment.endOffset());
        });
        return segments;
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

    /** Returns, for each epoch, the lowest offset that the segments hold in that epoch or in a later one. */
    private static NavigableMap<Integer, Long> laterEpochStarts(List<SegmentRecord> segments) {
        NavigableMap<Integer, Long> starts = new TreeMap<>();
        for (SegmentRecord segment : segments) {
            for (EpochRange range : segment.epochRanges()) {
                starts.merge(range.epoch(), range.start(), Math::min);
            }
        }
        long lowest = Long.MAX_VALUE;
        for (Map.Entry<Integer, Long> epoch : starts.descendingMap().entrySet()) {
            lowest = Math.min(lowest, epoch.getValue());
            epoch.setValue(lowest);
        }
        return starts;
    }
}
