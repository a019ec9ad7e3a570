package dev.shelfmark.tool.inspect;

import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.CatalogueListing.Kept;
import dev.shelfmark.tool.cluster.UploadProgress;
import dev.shelfmark.tool.kafka.PartitionLog;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What the catalogue and the leader know of a partition.
 *
 * @param log null if the brokers were not asked, or do not have the topic
 * @param live the segments that are not deleted, by start offset
 * @param damaged whether the head counts other segments than these, so that brokers refuse the partition
 */
record PartitionFacts(
        int number, @Nullable PartitionLog log, List<SegmentRecord> live, UploadProgress uploads, boolean damaged) {

    static PartitionFacts read(CatalogueListing listing, PartitionKey key, @Nullable PartitionLog log) {
        var head = listing.head(key);
        UploadProgress uploads = new UploadProgress(head, log);
        List<SegmentRecord> live = new ArrayList<>();
        listing.segments(key, Kept.LIVE).forEach(live::add);
        live.forEach(uploads::add);
        listing.segments(key, Kept.DELETED).forEach(uploads::add);
        // A commit between the reads changes the count too.
        boolean damaged =
                head.liveSegments() != live.size() && listing.head(key).version() == head.version();
        return new PartitionFacts(key.partition(), log, live, uploads, damaged);
    }

    /**
     * What a pass of Kafka's retention deletes from the remote storage.
     *
     * @param oldestKept null if it keeps no segment
     * @param bytesToGrow by how much the log must grow until {@code retention.bytes} deletes that one; -1 without a limit
     */
    record RetentionPass(
            int partition,
            int segments,
            long bytes,
            long keptBytes,
            @Nullable SegmentRecord oldestKept,
            long bytesToGrow) {}

    /**
     * Computes a pass as Kafka makes it: from the lowest offset up to the first segment that must stay. A limit that is
     * null is the topic's own, or none if that is not known.
     */
    RetentionPass retention(@Nullable Duration time, @Nullable Long size, Instant now) {
        long limitMs =
                time != null ? time.toMillis() : log == null ? -1 : log.topic().retentionMs();
        long limitBytes = size != null ? size : log == null ? -1 : log.topic().retentionBytes();
        List<SegmentRecord> finished = live.stream()
                .filter(segment -> segment.state() == SegmentState.COPY_SEGMENT_FINISHED)
                .toList();
        long total = finished.stream().mapToLong(SegmentRecord::sizeInBytes).sum();
        long kept = total;
        for (int deleted = 0; deleted < finished.size(); deleted++) {
            SegmentRecord segment = finished.get(deleted);
            // Kafka counts the records that are not tiered too, and never leaves less than the limit.
            long toGrow = limitBytes - (kept - segment.sizeInBytes() + Math.max(0, uploads.waitingBytes()));
            boolean tooBig = limitBytes >= 0 && toGrow <= 0;
            boolean tooOld = limitMs >= 0 && segment.maxTimestampMs() <= now.toEpochMilli() - limitMs;
            if (!tooBig && !tooOld && (log == null || segment.endOffset() >= log.start())) {
                return new RetentionPass(number, deleted, total - kept, kept, segment, limitBytes < 0 ? -1 : toGrow);
            }
            kept -= segment.sizeInBytes();
        }
        return new RetentionPass(number, finished.size(), total, 0, null, -1);
    }
}
