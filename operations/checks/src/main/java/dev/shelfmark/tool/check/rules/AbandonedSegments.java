package dev.shelfmark.tool.check.rules;

import com.google.common.base.Suppliers;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentRecord.EpochRange;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.tool.check.snapshot.PartitionSnapshot;
import dev.shelfmark.tool.check.snapshot.SegmentObjects;
import dev.shelfmark.tool.support.kafka.Answer;
import dev.shelfmark.tool.support.kafka.Leaders;
import dev.shelfmark.tool.support.kafka.LogRange;
import dev.shelfmark.tool.support.kafka.TieredOffsets;
import dev.shelfmark.tool.support.kafka.TolerantLeaders;
import dev.shelfmark.tool.support.log.LeaderLog;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;

/**
 * Asks a leader whether an unclean election has cut its log before some tiered segments.
 *
 * <p>Suppose that offsets 0 to 617 were tiered in epoch 0, and a replica with 250 records then wins the election. The
 * segments from offset 250 on are <em>abandoned</em>: brokers ignore them, and delete them only when the log start offset
 * passes them. The rows alone cannot prove that, because a later election may have brought the old replica back.
 */
public final class AbandonedSegments {
    private final Leaders leaders;
    private final Instant began;
    private final Supplier<Map<TopicPartition, Answer<LeaderLog>>> logs;

    /**
     * Creates the check for one run. A command that only reads asks about all partitions at the first suspect segment,
     * because an unclean election seldom comes alone. One that retires rows needs a fresh answer for each partition.
     *
     * @param began a time before the leaders reported their tiered offsets
     */
    public AbandonedSegments(Leaders leaders, Set<TopicPartition> partitions, Instant began) {
        this.leaders = leaders;
        this.began = began;
        this.logs = Suppliers.memoize(
                () -> leaders instanceof TolerantLeaders ? LeaderLog.ask(leaders, partitions) : Map.of());
    }

    /** Returns the offset after the last record of each leader epoch that has ended earlier than its segments. */
    public Answer<Map<Integer, Long>> epochEnds(PartitionSnapshot snapshot) {
        List<SegmentRecord> suspects = suspects(snapshot);
        if (suspects.isEmpty()) {
            return Answer.of(snapshot.epochEnds());
        }
        TopicPartition partition = snapshot.partition().topicPartition();
        // Records that are newer than the shared answer would seem to lie beyond the end of their epoch.
        return Optional.ofNullable(logs.get().get(partition))
                .filter(shared -> shared.map(log -> suspects.stream()
                                .noneMatch(
                                        row -> log.predates(row.leaderEpochs().lastEpoch(), row.endOffset())))
                        .orElse(false))
                .orElseGet(() -> LeaderLog.ask(leaders, partition))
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
    private List<SegmentRecord> suspects(PartitionSnapshot snapshot) {
        LogRange log = snapshot.log();
        if (log == null || snapshot.tiered() == null || snapshot.rows().isExcerpt()) {
            return List.of();
        }
        TieredOffsets tiered = snapshot.leaderOffsets();
        long lastTiered = tiered == null ? -1 : tiered.latestTiered();
        // A broker that has truncated its log keeps its last tiered offset, which may then lie beyond the end.
        long firstUntiered = lastTiered < 0 ? log.end() : Math.min(lastTiered + 1, log.end());
        List<SegmentRecord> segments = segmentsOf(snapshot);
        return segments.stream()
                .filter(LeaderLog.seemsAbandoned(segments.stream(), Map.of())
                        .or(segment -> segment.endOffset() >= firstUntiered
                                && (segment.eventTimestampMs() < began.toEpochMilli()
                                        || !snapshot.isInFlight(segment))))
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
