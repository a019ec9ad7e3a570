package dev.shelfmark.tool.audit;

import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.tool.support.cluster.RetentionLimits;
import dev.shelfmark.tool.support.kafka.PartitionLog;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What one cycle of Kafka's retention deletes of a partition from the remote storage.
 *
 * @param oldestKept null if the cycle keeps no segment
 * @param bytesToGrow by how much the log must grow until {@code retention.bytes} deletes {@code oldestKept}; -1 without
 *     a limit
 * @param exact false if something that Kafka counts is not known, so that Kafka may delete more
 */
record RetentionCycle(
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
    static RetentionCycle of(PartitionFacts partition, Overrides overrides, Instant now) {
        PartitionLog log = partition.log();
        long limitMs = overrides.limitMs(log);
        long limitBytes = overrides.limitBytes(log);
        RetentionLimits limits = new RetentionLimits(limitMs, limitBytes);
        long logStart = log == null ? -1 : log.start();
        long localOnlyBytes = partition.uploads().waitingBytes();
        boolean exact = !partition.damaged() && logStart >= 0 && (limitBytes < 0 || localOnlyBytes >= 0);

        List<SegmentRecord> finished = partition.segmentsIn(SegmentState.COPY_SEGMENT_FINISHED);
        long total = finished.stream().mapToLong(SegmentRecord::sizeInBytes).sum();
        long kept = total;
        for (int deleted = 0; deleted < finished.size(); deleted++) {
            SegmentRecord segment = finished.get(deleted);
            // Kafka counts the records that are not tiered too.
            long sizeWithout = kept - segment.sizeInBytes() + Math.max(0, localOnlyBytes);
            if (!limits.deletes(segment, sizeWithout, now) && segment.endOffset() >= logStart) {
                long toGrow = limitBytes < 0 ? -1 : limitBytes - sizeWithout;
                return new RetentionCycle(partition.number(), deleted, total - kept, kept, segment, toGrow, exact);
            }
            kept -= segment.sizeInBytes();
        }
        return new RetentionCycle(partition.number(), finished.size(), total, 0, null, -1, exact);
    }

    @Nullable
    Long firstKeptOffset() {
        return oldestKept == null ? null : oldestKept.startOffset();
    }
}
