package dev.shelfmark.tool.support.log;

import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentRecord.EpochRange;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * How far back a served log is known to go, which decides whether a segment is older than that log. The leader forgets
 * each epoch that retention has deleted, so it takes the rows to tell lost disks from an old unclean election.
 *
 * @param start the offset from which the leader knows its records' epochs
 * @param epoch the oldest leader epoch that the log is known to have had, or -1 if none is known
 */
public record LogOrigin(long start, int epoch) {

    /** Returns what the leader alone knows. */
    public static LogOrigin of(LeaderLog log) {
        int first = log.epochEnds().keySet().stream()
                .filter(epoch -> log.endOf(epoch) > log.epochsFrom())
                .findFirst()
                .orElse(log.epochEnds().lastKey());
        return new LogOrigin(log.epochsFrom(), first);
    }

    /** Whether a segment reaches into the log's offsets, but is older than all of the log's epochs. */
    public boolean isNewerThan(SegmentRecord segment) {
        return isNewerThan(segment.leaderEpochs().lastEpoch(), segment.endOffset());
    }

    boolean isNewerThan(int ofRecord, long offset) {
        return offset >= start && ofRecord < epoch;
    }

    /**
     * Follows the log back through the epochs that the rows show it to have continued. For example, after epoch 0 with the
     * offsets 0 to 935, epoch 1 has continued that epoch
     *
     * <ul>
     *   <li>if one segment leads from epoch 0 to epoch 1, for example at offset 250;
     *   <li>or if epoch 1 begins at offset 936.
     * </ul>
     *
     * <p>A segment that merely begins in epoch 1 at offset 250 shows nothing, because a log that has started again at
     * offset 0 looks the same once its first rows have been purged.
     *
     * @param rows live and deleted rows, of which those of uploads that never finished are ignored
     */
    public LogOrigin tracedThrough(Collection<SegmentRecord> rows) {
        Map<Integer, Long> starts = new HashMap<>(Map.of(epoch, start));
        NavigableMap<Integer, Long> ends = new TreeMap<>();
        Map<Integer, Integer> continued = new HashMap<>();
        for (SegmentRecord row : rows) {
            List<EpochRange> ranges = row.finished() || row.finishedVersion() != 0 ? row.epochRanges() : List.of();
            for (int i = 0; i < ranges.size(); i++) {
                EpochRange range = ranges.get(i);
                starts.merge(range.epoch(), range.start(), Math::min);
                ends.merge(range.epoch(), range.endExclusive(), Math::max);
                if (i > 0 && range.start() <= start) {
                    continued.put(range.epoch(), ranges.get(i - 1).epoch());
                }
            }
        }
        starts.forEach((next, offset) -> {
            Map.Entry<Integer, Long> before = ends.lowerEntry(next);
            if (before != null && before.getValue().equals(offset)) {
                continued.putIfAbsent(next, before.getKey());
            }
        });
        int oldest = epoch;
        // The epochs of a damaged row may be out of order, and must not send us round in circles.
        while (continued.getOrDefault(oldest, oldest) < oldest) {
            oldest = continued.getOrDefault(oldest, oldest);
        }
        return new LogOrigin(start, oldest);
    }
}
