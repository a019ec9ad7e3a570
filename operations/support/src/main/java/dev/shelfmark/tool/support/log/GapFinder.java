package dev.shelfmark.tool.support.log;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentRecord.EpochRange;
import dev.shelfmark.tool.support.kafka.TieredOffsets;
import dev.shelfmark.tool.support.log.Gap.Position;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.apache.kafka.common.TopicIdPartition;

/**
 * Finds the gaps of one partition, for every command that looks for them. Gaps are dangerous, because brokers would
 * raise the log start offset permanently, or consumers would skip the records.
 *
 * <p>A broker looks a segment up by leader epoch and offset, so a gap is what remains of the log's tiered records
 * without those that a segment holds <em>in the same epoch</em>:
 *
 * <pre>
 * the log      | epoch 2: 0 to 99 | epoch 3: 100 to 199 | epoch 5: 200 to 299 |
 * segments     | epoch 2: 0 to 149          |           | epoch 5: 200 to 299 |
 *                                 | epoch 4: 100 to 199 |
 * the gap                         | epoch 3: 100 to 199 |
 * </pre>
 */
public final class GapFinder {

    private final TopicIdPartition partition;
    private final Collection<SegmentRecord> inFlight;

    /**
     * Creates a finder.
     *
     * @param inFlight the segments that a broker is uploading or deleting. They excuse a hole between two segments,
     *     but no offsets that the leader counts as tiered
     */
    public GapFinder(TopicIdPartition partition, Collection<SegmentRecord> inFlight) {
        this.partition = partition;
        this.inFlight = inFlight;
    }

    /**
     * Returns the gaps in a leader's log, by ascending offset. A hole after the leader's last tiered offset counts too,
     * because the next leader would resume the uploads after the segment that follows the hole.
     *
     * @param tiered must have been fetched before the log and the segments, or an upload would look like a gap
     * @param highestOffsets those of the partition summary
     * @param readable the segments that a lookup can return, by start offset
     */
    public List<Gap> inLog(
            LeaderLog log, TieredOffsets tiered, Map<Integer, Long> highestOffsets, List<SegmentRecord> readable) {
        RangeSet<Long> held = TreeRangeSet.create();
        readable.forEach(segment -> log.offsetsIn(segment).ifPresent(held::add));
        if (log.firstEpoch().isEmpty()) {
            // A late leader cannot tell an abandoned segment before its first epoch, so there we go by the rows too.
            betweenRows(readable)
                    .forEach(gap -> gap.before(log.epochsFrom()).ifPresent(part -> held.remove(part.offsets())));
        }
        long tieredEnd = Math.min(log.end(), tieredEnd(log, tiered, highestOffsets));
        List<Gap> gaps = new ArrayList<>();
        for (Range<Long> hole :
                held.complement().subRangeSet(Range.atLeast(log.start())).asRanges()) {
            long start = hole.lowerEndpoint();
            long next = hole.hasUpperBound() ? hole.upperEndpoint() : Long.MAX_VALUE;
            long end = hole.hasUpperBound() && !isInFlight(start, next) ? next : Math.min(next, tieredEnd);
            long firstLocal = tiered.localStart();
            Position ifRemote = next <= firstLocal ? Position.BEFORE_SEGMENT : Position.BEFORE_DISK;
            add(gaps, log, start, Math.min(end, firstLocal), ifRemote);
            add(gaps, log, Math.max(start, firstLocal), end, Position.ON_DISK);
        }
        return gaps;
    }

    /**
     * Returns the offset after the last one that counts as tiered. A leader that knows none yet, for example because it
     * does not upload, will adopt the highest offset of its latest epoch that has one, as far as its log has that epoch.
     */
    private static long tieredEnd(LeaderLog log, TieredOffsets tiered, Map<Integer, Long> highestOffsets) {
        if (tiered.latestTiered() >= 0) {
            return tiered.end();
        }
        return log.epochEnds().descendingKeySet().stream()
                .filter(epoch -> highestOffsets.containsKey(epoch) && log.startOf(epoch) < log.endOf(epoch))
                .findFirst()
                .map(epoch -> Math.min(log.endOf(epoch), highestOffsets.getOrDefault(epoch, -1L) + 1))
                .filter(adopted -> adopted > tiered.end())
                .orElse(tiered.end());
    }

    private void add(List<Gap> gaps, LeaderLog log, long start, long end, Position position) {
        if (start < end) {
            NavigableMap<Integer, Long> epochs = Gap.epochsWithin(log.epochStarts(), start, end);
            gaps.add(new Gap(partition, start, end, epochs, position, start == log.start()));
        }
    }

    /**
     * Returns the gaps that the rows alone show, for when no leader has told its offsets. Within an epoch, each segment
     * should begin where the previous one has ended, and the first one where the earlier epochs have. That misses the
     * gaps at both ends of the log, and those that an abandoned segment hides.
     *
     * @param readable the segments that a lookup can return, by start offset
     */
    public List<Gap> betweenRows(List<SegmentRecord> readable) {
        List<Gap> gaps = new ArrayList<>();
        NavigableMap<Integer, Long> ends = new TreeMap<>();
        for (SegmentRecord segment : readable) {
            for (EpochRange range : segment.epochRanges()) {
                long start = expectedStart(ends, range.epoch());
                long end = LeaderLog.firstOffsetOf(segment, range);
                if (start < end && !isInFlight(start, end)) {
                    NavigableMap<Integer, Long> epochs = new TreeMap<>();
                    if (ends.containsKey(range.epoch())) {
                        epochs.put(range.epoch(), start);
                    }
                    gaps.add(new Gap(partition, start, end, epochs, Position.BEFORE_SEGMENT, false));
                }
                ends.merge(range.epoch(), range.endExclusive(), Math::max);
            }
        }
        return gaps;
    }

    /** The first epoch may begin anywhere, which we express as {@code Long.MAX_VALUE}. */
    private static long expectedStart(NavigableMap<Integer, Long> ends, int epoch) {
        Long own = ends.get(epoch);
        if (own != null) {
            return own;
        }
        Collection<Long> ofLowerEpochs = ends.headMap(epoch).values();
        return ofLowerEpochs.isEmpty() ? Long.MAX_VALUE : Collections.max(ofLowerEpochs);
    }

    private boolean isInFlight(long start, long end) {
        return inFlight.stream().anyMatch(row -> row.startOffset() < end && start <= row.endOffset());
    }
}
