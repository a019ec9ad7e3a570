package dev.shelfmark.tool.explain;

import dev.shelfmark.catalogue.rules.SmallestCover;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.tool.support.cluster.RetentionLimits;
import dev.shelfmark.tool.support.kafka.PartitionLog;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What one cycle of Kafka's retention deletes of a partition from the remote storage, with the clean-up after it.
 *
 * @param oldestKept null if the cycle keeps no segment
 * @param bytesToGrow by how much the log must grow until {@code retention.bytes} deletes {@code oldestKept}; -1 without
 *     a limit
 * @param exact false if something that Kafka counts is not known, so that Kafka may delete more
 */
record RetentionForecast(
        int partition,
        int segments,
        long bytes,
        long keptBytes,
        @Nullable SegmentRecord oldestKept,
        long bytesToGrow,
        boolean exact) {

    /** Values to try for {@code retention.ms} and {@code retention.bytes}. Null keeps the topic's own. */
    record Overrides(@Nullable Duration time, @Nullable Long bytes) {

        static final Overrides NONE = new Overrides(null, null);

        private long limitMs(@Nullable PartitionLog log) {
            if (time != null) {
                return time.toMillis();
            }
            return log == null ? -1 : log.topic().retentionMs();
        }

        private long limitBytes(@Nullable PartitionLog log) {
            if (bytes != null) {
                return bytes;
            }
            return log == null ? -1 : log.topic().retentionBytes();
        }
    }

    /** Computes a cycle as Kafka makes it: from the lowest offset up to the first segment that must stay. */
    static RetentionForecast of(PartitionFacts partition, Overrides overrides, Instant now) {
        PartitionLog log = partition.log();
        long limitMs = overrides.limitMs(log);
        long limitBytes = overrides.limitBytes(log);
        RetentionLimits limits = new RetentionLimits(limitMs, limitBytes);
        long logStart = log == null ? -1 : log.start();
        long localOnlyBytes = partition.uploads().waitingBytes();
        boolean exact = !partition.damaged() && logStart >= 0 && (limitBytes < 0 || localOnlyBytes >= 0);

        List<SegmentRecord> finished = partition.segmentsIn(SegmentState.COPY_SEGMENT_FINISHED);
        List<SegmentRecord> counted = new ArrayList<>(finished);
        if (partition.isProtected()) {
            counted.removeAll(Set.copyOf(SmallestCover.OF_ROWS.secondCopies(finished.stream(), logStart)));
        }
        // Kafka counts the records that are not tiered too.
        long sizeWithout = sizeOf(counted) + Math.max(0, localOnlyBytes);
        long newStart = logStart;
        for (SegmentRecord segment : counted) {
            sizeWithout -= segment.sizeInBytes();
            if (!limits.deletes(segment, sizeWithout, now) && segment.endOffset() >= newStart) {
                List<SegmentRecord> deleted = below(newStart, finished);
                long kept = sizeOf(finished) - sizeOf(deleted);
                long toGrow = limitBytes < 0 ? -1 : limitBytes - sizeWithout;
                return new RetentionForecast(
                        partition.number(), deleted.size(), sizeOf(deleted), kept, segment, toGrow, exact);
            }
            newStart = Math.max(newStart, segment.endOffset() + 1);
        }
        return new RetentionForecast(partition.number(), finished.size(), sizeOf(finished), 0, null, -1, exact);
    }

    private static List<SegmentRecord> below(long logStart, List<SegmentRecord> segments) {
        return segments.stream().filter(row -> row.endOffset() < logStart).toList();
    }

    private static long sizeOf(List<SegmentRecord> segments) {
        return segments.stream().mapToLong(SegmentRecord::sizeInBytes).sum();
    }

    @Nullable
    Long firstKeptOffset() {
        return oldestKept == null ? null : oldestKept.startOffset();
    }
}
