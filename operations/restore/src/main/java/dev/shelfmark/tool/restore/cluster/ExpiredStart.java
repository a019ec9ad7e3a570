package dev.shelfmark.tool.restore.cluster;

import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.tool.support.cluster.RetentionLimits;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Decides whether retention explains why a log starts where it does. If the catalogue was rebuilt from the bucket, it
 * has no rows for deleted segments, so we estimate the last deleted segment from the remaining ones.
 */
final class ExpiredStart {

    private ExpiredStart() {}

    /** Returns whether Kafka would have deleted the segment that preceded {@code segments} by now. */
    static boolean isPlausible(List<SegmentRecord> segments, RetentionLimits limits, Instant now) {
        List<SegmentRecord> log = segments.stream()
                .sorted(Comparator.comparingLong(SegmentRecord::startOffset))
                .toList();
        if (log.isEmpty()) {
            return false;
        }
        SegmentRecord before = log.get(0).toBuilder()
                .maxTimestampMs(log.get(0).maxTimestampMs() - usualSpanMs(log))
                .build();
        // Kafka also counts the active segment, which was not tiered.
        long activeBytes = log.get(log.size() - 1).sizeInBytes();
        long bytes = log.stream().mapToLong(SegmentRecord::sizeInBytes).sum();
        return limits.deletes(before, bytes + activeBytes, now);
    }

    /**
     * Returns the median time between consecutive segments, or 0 if there are fewer than three segments. Unlike the
     * mean, the median is not distorted by a single long pause.
     */
    private static long usualSpanMs(List<SegmentRecord> log) {
        long[] spans = IntStream.range(1, log.size())
                .mapToLong(i -> log.get(i).maxTimestampMs() - log.get(i - 1).maxTimestampMs())
                .sorted()
                .toArray();
        return spans.length < 2 ? 0 : Math.max(0, spans[(spans.length - 1) / 2]);
    }
}
