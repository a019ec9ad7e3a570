package dev.shelfmark.tool.migrate.assess;

import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The deleted segments that a copy of the metadata topic keeps. An import drops them all, because a topic may hold
 * millions, but the checks need two kinds:
 *
 * <ul>
 *   <li>Failed uploads, which Kafka deletes at once, and which show that a partition's uploads are stalled.
 *   <li>Segments that are deleted while the command runs. The bucket's listing may still have their objects.
 * </ul>
 */
final class RecentDeletions {
    /** The first failure tells since when uploads fail, and the latest ones tell that they still do. */
    private static final int FAILURES_PER_PARTITION = 10;

    private final long oldestMs;
    private final Map<PartitionKey, List<SegmentRecord>> segments = new HashMap<>();
    private boolean keepsAll;

    RecentDeletions(Instant now) {
        this.oldestMs = now.minus(EventCounter.RECENT).toEpochMilli();
    }

    /** Call this when the topic's history has been read. */
    void keepAllFromNow() {
        keepsAll = true;
    }

    void add(PartitionKey key, SegmentRecord deleted) {
        if (keepsAll) {
            segments.computeIfAbsent(key, unused -> new ArrayList<>()).add(deleted);
        } else if (deleted.finishedVersion() == 0 && deleted.eventTimestampMs() >= oldestMs) {
            addFailure(segments.computeIfAbsent(key, unused -> new ArrayList<>()), deleted);
        }
    }

    /** Keeps only failures at the highest start offset, because the uploads before that offset have gone on. */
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
        return List.copyOf(segments.getOrDefault(key, List.of()));
    }
}
