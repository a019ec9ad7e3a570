package dev.shelfmark.tool.restore.finish;

import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.tool.restore.cluster.RetentionChange;
import dev.shelfmark.tool.restore.files.Plan;
import dev.shelfmark.tool.support.cluster.RetentionLimits;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.groups.LostRange;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.OffsetKind;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;

/**
 * Works out what the brokers will delete as soon as a topic has its saved retention again.
 *
 * @param brokers tell the size of the local logs, which counts towards {@code retention.bytes}
 */
record ResumedRetention(NewCluster cluster, Brokers brokers, CatalogueStore store, String clusterId, Instant now) {

    /**
     * How much tiered data expires at once. More follows as the records age and the logs grow.
     *
     * @param losses the beginning of each log that is deleted
     */
    record Expiry(long segments, long bytes, long totalSegments, List<LostRange> losses) {
        /** Completes a sentence that begins with the limits, such as "retention.ms=1000". */
        public String describe() {
            if (totalSegments == 0) {
                return "has no tiered segments to delete";
            }

            return segments == 0
                    ? "is not exceeded yet by the " + Formats.count(totalSegments, "segment") + " in remote storage"
                    : "deletes at least " + Formats.count(segments) + " of " + Formats.count(totalSegments, "segment")
                            + " (" + Formats.bytes(bytes) + ") at once";
        }
    }

    Expiry of(RetentionChange change) {
        List<Plan.Partition> partitions = change.topic().partitions();
        var starts = cluster.offsets(partitions, OffsetKind.START);
        var localStarts = cluster.offsets(partitions, OffsetKind.LOCAL_START);
        Map<TopicPartition, Map<Integer, Long>> localSizes = change.limits().bytes() < 0
                ? Map.of()
                : brokers.replicaSizes(change.topic().name());
        long total = 0;
        List<SegmentRecord> deleted = new ArrayList<>();
        List<LostRange> losses = new ArrayList<>();
        for (Plan.Partition partition : partitions) {
            cluster.showStep("reading " + partition.name());
            List<SegmentRecord> segments = finishedSegments(partition);
            long localBytes = localSizes.getOrDefault(partition.name(), Map.of()).values().stream()
                    .reduce(0L, Math::max);
            List<SegmentRecord> expired =
                    expired(segments, localStarts.apply(partition).offset(), localBytes, change.limits(), now);
            long start = starts.apply(partition).offset();
            long newStart = expired.stream()
                    .mapToLong(segment -> segment.endOffset() + 1)
                    .reduce(start, Math::max);
            if (newStart > start) {
                losses.add(LostRange.ofBeginning(partition.name(), start, newStart));
            }
            total += segments.size();
            deleted.addAll(expired);
        }
        return new Expiry(deleted.size(), bytesOf(deleted.stream()), total, losses);
    }

    /**
     * Returns the segments that the limits delete.
     *
     * @param segments a partition's finished segments in offset order
     * @param localBytes the size of the local log, which begins at {@code localStart}, and may be partly tiered
     */
    static List<SegmentRecord> expired(
            List<SegmentRecord> segments, long localStart, long localBytes, RetentionLimits limits, Instant now) {
        long alsoLocal = bytesOf(segments.stream().filter(segment -> segment.startOffset() >= localStart));
        long keptBytes = bytesOf(segments.stream()) + Math.max(0, localBytes - alsoLocal);
        int count = 0;
        for (SegmentRecord segment : segments) {
            keptBytes -= segment.sizeInBytes();
            if (!limits.deletes(segment, keptBytes, now)) {
                break;
            }
            count++;
        }
        return segments.subList(0, count);
    }

    private static long bytesOf(Stream<SegmentRecord> segments) {
        return segments.mapToLong(SegmentRecord::sizeInBytes).sum();
    }

    private List<SegmentRecord> finishedSegments(Plan.Partition partition) {
        var key = new PartitionKey(clusterId, TextualId.parse(partition.topicId()), partition.number());
        Map<UUID, SegmentRecord> rows = new HashMap<>();
        store.read(key, new Selection.All(), row -> rows.put(row.segmentId(), row));
        return rows.values().stream()
                .filter(row -> row.state() == SegmentState.COPY_SEGMENT_FINISHED)
                .sorted(Comparator.comparingLong(SegmentRecord::startOffset))
                .toList();
    }
}
