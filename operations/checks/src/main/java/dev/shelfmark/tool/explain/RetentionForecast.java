package dev.shelfmark.tool.explain;

import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.tool.support.kafka.PartitionLog;
import dev.shelfmark.tool.support.kafka.TopicInfo;
import dev.shelfmark.tool.support.log.CountedLog;
import dev.shelfmark.tool.support.log.RetentionLimits;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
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

        private RetentionLimits applyTo(@Nullable TopicInfo topic) {
            RetentionLimits own = topic == null ? new RetentionLimits(-1, -1) : RetentionLimits.of(topic);
            return new RetentionLimits(time == null ? own.ms() : time.toMillis(), bytes == null ? own.bytes() : bytes);
        }
    }

    static RetentionForecast of(PartitionFacts partition, Overrides overrides, Instant now) {
        PartitionLog log = partition.log();
        RetentionLimits limits = overrides.applyTo(partition.settings());
        long start = log == null ? 0 : log.start();
        long untiered = partition.uploads().waitingBytes();
        List<SegmentRecord> finished = partition.segmentsIn(SegmentState.COPY_SEGMENT_FINISHED);
        CountedLog counted = partition.isProtected()
                ? CountedLog.withPlugin(finished, start, Math.max(0, untiered))
                : CountedLog.withoutPlugin(finished, start, Math.max(0, untiered));
        CountedLog.Cycle cycle = counted.cycle(limits, now);
        List<SegmentRecord> deleted = finished.stream().filter(cycle::deletes).toList();
        return new RetentionForecast(
                partition.number(),
                deleted.size(),
                CountedLog.bytesOf(deleted),
                CountedLog.bytesOf(finished) - CountedLog.bytesOf(deleted),
                cycle.oldestKept(),
                limits.bytes() < 0 || cycle.oldestKept() == null ? -1 : limits.bytes() - cycle.bytesAfterOldest(),
                !partition.damaged() && log != null && (limits.bytes() < 0 || untiered >= 0));
    }

    @Nullable
    Long firstKeptOffset() {
        return oldestKept == null ? null : oldestKept.startOffset();
    }
}
