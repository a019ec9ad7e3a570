package dev.shelfmark.simulation.retention;

import static org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState.COPY_SEGMENT_FINISHED;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentId;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadataUpdate;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState;

/** What the replicas of a partition share: its records, its limits and its rows. A record takes one byte. */
final class TieredLog {

    static final TopicIdPartition ID = new TopicIdPartition(new Uuid(1, 2), 0, "orders");

    /** Each record's timestamp, by offset. */
    final List<Long> timestamps = new ArrayList<>();

    /** The leader epochs by their start offsets. */
    final NavigableMap<Long, Integer> epochs = new TreeMap<>(Map.of(0L, 0));

    /** The live rows by start offset. */
    final List<RemoteLogSegmentMetadata> rows = new ArrayList<>();

    final Map<Integer, Long> highestOffsets = new HashMap<>();

    /** Rows that appear after the first list of the next cycle. */
    final List<RemoteLogSegmentMetadata> arriving = new ArrayList<>();

    long start;

    /** The highest log start offset so far. A kill sets the offset back, but not the file of leader epochs. */
    long epochFileStart;

    /** Where the leader's epochs begin while it has only those that it has recovered from its disk. */
    long recoveredEpochsStart;

    /** Whether the plugin still reads the offset 0 from after a kill, although Kafka's cycle will see the corrected one. */
    boolean isStartReadEarly;

    long nowMs = 1_000_000;
    long retentionBytes = -1;
    long retentionMs = -1;
    private long uploads;

    long end() {
        return timestamps.size();
    }

    void raiseStart(long offset) {
        start = Math.max(start, offset);
        epochFileStart = Math.max(epochFileStart, start);
    }

    boolean isTooOld(long offset) {
        return retentionMs >= 0 && timestamps.get((int) offset) < nowMs - retentionMs;
    }

    NavigableMap<Integer, Long> epochFile() {
        return epochsBetween(Math.max(epochFileStart, recoveredEpochsStart), end());
    }

    private NavigableMap<Integer, Long> epochsBetween(long first, long last) {
        NavigableMap<Integer, Long> starts = new TreeMap<>();
        epochs.subMap(Objects.requireNonNull(epochs.floorKey(first)), true, last, true)
                .forEach((offset, epoch) -> starts.put(epoch, Math.max(first, offset)));
        return starts;
    }

    RemoteLogSegmentMetadata segment(long first, long last, RemoteLogSegmentState state) {
        long newestMs = Collections.max(timestamps.subList((int) first, (int) last + 1));
        return new RemoteLogSegmentMetadata(
                new RemoteLogSegmentId(ID, new Uuid(1, ++uploads)),
                first,
                last,
                newestMs,
                1,
                nowMs,
                (int) (last - first + 1),
                Optional.empty(),
                state,
                epochsBetween(first, last));
    }

    void add(RemoteLogSegmentMetadata row) {
        rows.add(row);
        rows.sort(Comparator.comparingLong(RemoteLogSegmentMetadata::startOffset));
        if (row.state() == COPY_SEGMENT_FINISHED) {
            long last = row.endOffset();
            for (Map.Entry<Integer, Long> epoch :
                    row.segmentLeaderEpochs().descendingMap().entrySet()) {
                highestOffsets.merge(epoch.getKey(), last, Math::max);
                last = epoch.getValue() - 1;
            }
        }
    }

    void update(RemoteLogSegmentMetadataUpdate update) {
        rows.replaceAll(row ->
                row.remoteLogSegmentId().equals(update.remoteLogSegmentId()) ? row.createWithUpdates(update) : row);
        rows.removeIf(row -> row.state() == RemoteLogSegmentState.DELETE_SEGMENT_FINISHED);
    }

    /** Whether a finished row ends at an offset that has not expired, and that has a later epoch in the log. */
    boolean hasAbandoned(RemoteLogSegmentMetadata row) {
        return row.state() == COPY_SEGMENT_FINISHED
                && row.endOffset() >= epochFileStart
                && Objects.requireNonNull(epochs.floorEntry(row.endOffset())).getValue()
                        > row.segmentLeaderEpochs().lastKey();
    }

    /** Returns the finished rows that hold a record. */
    List<RemoteLogSegmentMetadata> holding(long offset) {
        return rows.stream()
                .filter(row -> row.state() == COPY_SEGMENT_FINISHED)
                .filter(row -> row.startOffset() <= offset && offset <= row.endOffset())
                .toList();
    }

    /** Returns how many bytes must count twice up to an offset, because segments overlap only in part. */
    long unavoidableOverlap(long highest) {
        Map<Long, Long> fromOffset = new HashMap<>();
        for (long offset = highest; offset >= start; offset--) {
            long first = offset;
            fromOffset.put(
                    first,
                    holding(first).stream()
                            .filter(row -> row.endOffset() <= highest)
                            .mapToLong(
                                    row -> first - row.startOffset() + fromOffset.getOrDefault(row.endOffset() + 1, 0L))
                            .min()
                            .orElse(fromOffset.getOrDefault(first + 1, 0L)));
        }
        return fromOffset.getOrDefault(start, 0L);
    }

    @Override
    public String toString() {
        List<String> segments = rows.stream()
                .map(row -> row.segmentLeaderEpochs() + ".." + row.endOffset()
                        + (row.state() == COPY_SEGMENT_FINISHED ? "" : " " + row.state()))
                .toList();
        return "log " + start + ".." + end() + ", limit " + retentionBytes + ", epochs " + epochFile() + ", rows "
                + segments;
    }
}
