package dev.shelfmark.plugin.broker;

import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;

/**
 * The leader epochs of a log. They tell its segments from those that an unclean election has abandoned, which have
 * other records at the same offsets.
 *
 * @param starts where each epoch starts, in ascending order, as in {@code leader-epoch-checkpoint}
 */
public record Lineage(List<EpochOffset> starts) {

    /** Contains no segment. */
    public static final Lineage UNKNOWN = new Lineage(List.of());

    /** Like Kafka, we drop an epoch without records, which starts at the same offset as the next one. */
    public Lineage {
        Map<Long, EpochOffset> byOffset = new TreeMap<>();
        starts.forEach(start -> byOffset.put(start.offset(), start));
        starts = List.copyOf(byOffset.values());
    }

    /** The offset below which Kafka has forgotten the epochs, because it has given up the records. */
    long firstOffset() {
        return starts.isEmpty() ? 0 : starts.get(0).offset();
    }

    /** Returns the epochs of the log from an offset on, with that offset as the start of the first. */
    public List<EpochOffset> from(long offset) {
        if (starts.isEmpty()) {
            return starts;
        }
        EpochOffset first = new EpochOffset(epochAt(offset), offset);
        return Stream.concat(Stream.of(first), starts.stream().filter(start -> start.epoch() > first.epoch()))
                .toList();
    }

    /** Whether the segment and the log agree on the epoch of each record, as far as the log remembers. */
    public boolean contains(RemoteLogSegmentMetadata segment) {
        if (starts.isEmpty()) {
            return false;
        }
        NavigableMap<Integer, Long> remembered =
                segment.segmentLeaderEpochs().tailMap(starts.get(0).epoch(), true);
        long last = segment.endOffset();
        for (Map.Entry<Integer, Long> epoch : remembered.descendingMap().entrySet()) {
            long first = epoch.getValue();
            if (first <= last && (epochAt(first) != epoch.getKey() || epochAt(last) != epoch.getKey())) {
                return false;
            }
            last = first - 1;
        }
        return !remembered.isEmpty();
    }

    /**
     * Whether the log has a later epoch than a segment at that segment's last offset. For example, a log that begins with
     * epoch 3 at offset 0 has replaced every segment of the epochs 0 to 2. Below its first offset, the log cannot tell.
     */
    boolean hasReplaced(RemoteLogSegmentMetadata segment) {
        return !starts.isEmpty()
                && segment.endOffset() >= firstOffset()
                && epochAt(segment.endOffset()) > segment.segmentLeaderEpochs().lastKey();
    }

    /** The first epoch also stands for the offsets before it, because Kafka moves its start with that of the log. */
    private int epochAt(long offset) {
        int found = Collections.binarySearch(
                starts, new EpochOffset(0, offset), Comparator.comparingLong(EpochOffset::offset));
        int next = found >= 0 ? found + 1 : -found - 1;
        return starts.get(Math.max(0, next - 1)).epoch();
    }
}
