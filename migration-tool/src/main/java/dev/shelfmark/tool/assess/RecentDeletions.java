package dev.shelfmark.tool.assess;

import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * Remembers a few deleted segments for the copy of the metadata topic. An import normally drops them all, because there
 * may be millions, but the checks need three kinds:
 *
 * <ul>
 *   <li>Failed uploads, which Kafka deletes at once, and which show that a partition's uploads are stalled.
 *   <li>The most recently expired segments. After a broker is killed, its log start offset may fall back to offsets
 *       that retention has already deleted, and only these segments show that the offsets expired and were not lost
 *       (see {@code ExpiredOffsets}). A single record per partition stands for all of them.
 *   <li>Segments that are deleted while the command runs. The bucket's listing may still have their objects.
 * </ul>
 */
final class RecentDeletions {
    /**
     * How many failed uploads we keep: the first, which shows when the problem began, and the latest ones, which show
     * that it persists.
     */
    private static final int FAILURES_PER_PARTITION = 10;

    /** The id for a record that stands for several segments. No object in the bucket has this id. */
    private static final UUID SEVERAL = new UUID(0, 0);

    private long oldestMs;
    private final Map<PartitionKey, List<SegmentRecord>> segments = new HashMap<>();
    private final Map<PartitionKey, SegmentRecord> expired = new HashMap<>();
    private boolean keepsAll;

    RecentDeletions(Instant now) {
        this.oldestMs = now.minus(EventCounter.RECENT).toEpochMilli();
    }

    /** Keeps every deleted segment from now on. Call this once the initial import of the topic has finished. */
    void keepAllFromNow() {
        keepsAll = true;
    }

    void add(PartitionKey key, SegmentRecord deleted) {
        if (keepsAll) {
            segments.computeIfAbsent(key, unused -> new ArrayList<>()).add(deleted);
        } else {
            addIfNeeded(key, deleted);
        }
    }

    /** Keeps only what an import that ended at this time would have kept. */
    void shrink(Instant now) {
        oldestMs = now.minus(EventCounter.RECENT).toEpochMilli();
        expired.values().removeIf(deleted -> deleted.eventTimestampMs() < oldestMs);
        Map<PartitionKey, List<SegmentRecord>> all = Map.copyOf(segments);
        segments.clear();
        all.forEach((key, ofPartition) -> ofPartition.forEach(deleted -> addIfNeeded(key, deleted)));
    }

    private void addIfNeeded(PartitionKey key, SegmentRecord deleted) {
        if (deleted.eventTimestampMs() < oldestMs) {
            return;
        }
        if (deleted.finishedVersion() != 0) {
            expired.compute(key, (unused, earlier) -> join(earlier == null ? deleted : earlier, deleted));
        } else {
            addFailure(segments.computeIfAbsent(key, unused -> new ArrayList<>()), deleted);
        }
    }

    /**
     * Returns one record for the most recently expired range of consecutive offsets. For example, segments with the
     * offsets 0-99, 200-299 and 300-399 become 200-399. The record takes the highest maximum timestamp in that range,
     * and its other values from the last segment.
     */
    private static SegmentRecord join(SegmentRecord earlier, SegmentRecord next) {
        if (next.endOffset() < earlier.endOffset()
                && next.leaderEpochs().lastEpoch() <= earlier.leaderEpochs().lastEpoch()) {
            return earlier;
        }
        SegmentRecord first = next.startOffset() <= earlier.endOffset() + 1 ? earlier : next;
        long start = Math.min(first.startOffset(), next.startOffset());
        return SegmentRecord.builder(SEVERAL, start, next.endOffset(), next.leaderEpochs())
                .maxTimestampMs(Math.max(first.maxTimestampMs(), next.maxTimestampMs()))
                .state(next.state())
                .brokerId(next.brokerId())
                .eventTimestampMs(next.eventTimestampMs())
                .version(next.version())
                .finishedVersion(next.finishedVersion())
                .build();
    }

    /**
     * Keeps only failures at the highest start offset, because the uploads of earlier offsets have evidently succeeded
     * since.
     */
    private static void addFailure(List<SegmentRecord> failures, SegmentRecord failure) {
        failures.removeIf(earlier -> earlier.startOffset() < failure.startOffset());
        if (failures.isEmpty() || failures.get(0).startOffset() == failure.startOffset()) {
            failures.add(failure);
        }
        if (failures.size() > FAILURES_PER_PARTITION) {
            failures.remove(1);
        }
    }

    List<SegmentRecord> of(PartitionKey key) {
        return Stream.concat(Stream.ofNullable(expired.get(key)), segments.getOrDefault(key, List.of()).stream())
                .toList();
    }

    void forget(PartitionKey key) {
        segments.remove(key);
        expired.remove(key);
    }
}
