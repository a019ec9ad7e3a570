package dev.shelfmark.tool.explain;

import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.tool.explain.Statement.Situation;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.kafka.PartitionLog;
import dev.shelfmark.tool.support.kafka.TopicInfo;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Explains why the brokers' disks hold more of a tiered partition than the records that wait for an upload. */
final class DiskExplainer {

    private final PartitionFacts partition;
    private final PartitionLog log;
    private final Instant now;

    DiskExplainer(PartitionFacts partition, PartitionLog log, Instant now) {
        this.partition = partition;
        this.log = log;
        this.now = now;
    }

    /** Tells when the leader deletes the oldest segment that is both tiered and on its disk. */
    Optional<PartitionNote> tieredCopies() {
        return partition.segmentsIn(SegmentState.COPY_SEGMENT_FINISHED).stream()
                .filter(segment -> segment.endOffset() >= log.localStart() && segment.endOffset() < log.end())
                .findFirst()
                .map(this::explainOldest);
    }

    private PartitionNote explainOldest(SegmentRecord oldest) {
        TopicInfo topic = log.topic();
        long ms = topic.localRetentionMs();
        long bytes = topic.localRetentionBytes();
        String tiered = "offsets " + oldest.startOffset() + " to " + oldest.endOffset() + " are tiered, and ";
        boolean tooOld = ms >= 0 && now.toEpochMilli() - oldest.maxTimestampMs() > ms;
        boolean tooLarge = bytes >= 0 && log.bytes().orElse(0) - oldest.sizeInBytes() >= bytes;
        if (tooOld || tooLarge) {
            if (partition.latestTiered() >= 0 && partition.latestTiered() < oldest.endOffset()) {
                String missed = "the leader does not know of that upload yet. If it has missed the upload, the"
                        + " records stay on disk until the leader has uploaded its own copy.";
                return note(Situation.LOCAL_COPY_KEPT, oldest.maxTimestampMs(), tiered + missed, "");
            }
            return note(
                    Situation.LOCAL_DELETION_DUE,
                    oldest.maxTimestampMs(),
                    tiered + "due for deletion from disk. By default, brokers delete local segments every 5 minutes.",
                    "If the segments remain on disk, search the log of broker " + log.leader()
                            + " for 'kafka-log-retention', and then restart that broker.");
        }
        List<String> conditions = new ArrayList<>();
        if (ms >= 0) {
            conditions.add(RelativeTime.after(oldest.maxTimestampMs(), ms, now) + " because of local.retention.ms");
        }
        if (bytes >= 0) {
            conditions.add("because of local.retention.bytes once the partition has another " + Formats.bytes(bytes)
                    + " on disk");
        }
        String text = tiered
                + (conditions.isEmpty()
                        ? "will never be deleted from disk"
                        : "will be deleted from disk " + String.join(", or ", conditions))
                + ".";
        if (ms == topic.retentionMs() && bytes == topic.retentionBytes()) {
            text += " Tiering does not free any disk space until you set local.retention.ms or"
                    + " local.retention.bytes below the total retention.";
        }
        return note(Situation.LOCAL_COPY_KEPT, oldest.maxTimestampMs(), text, "");
    }

    /**
     * Names the follower with the largest replica, if that is well above the leader's.
     *
     * @param sizes in bytes, by broker id
     */
    Optional<PartitionNote> largerReplica(Map<Integer, Long> sizes) {
        long ofLeader = sizes.getOrDefault(log.leader(), Long.MAX_VALUE);
        return sizes.entrySet().stream()
                .max(Map.Entry.comparingByValue())
                .filter(largest -> largest.getValue() - ofLeader > log.topic().segmentBytes() / 2)
                .map(largest -> explainExcess(largest.getKey(), largest.getValue() - ofLeader));
    }

    private PartitionNote explainExcess(int broker, long excess) {
        String text = "the replica on broker " + broker + " is " + Formats.bytes(excess) + " larger than the leader's.";
        if (excess <= 2 * log.topic().segmentBytes()) {
            String cause = " A follower rolls its segments at different offsets, and keeps a segment until all of"
                    + " its records are tiered.";
            return note(Situation.LARGER_REPLICA, 0, text + cause, "");
        }
        String next = "If the difference persists, broker " + broker
                + " is not finding out what has been tiered. Search its log for 'RLMFollowerTask' and for"
                + " errors from its metadata manager.";
        return new PartitionNote(
                partition.number(), Statement.of(Situation.LARGER_REPLICA, text, next), 0, Integer.toString(broker));
    }

    private PartitionNote note(Situation situation, long sinceMs, String text, String next) {
        return new PartitionNote(partition.number(), Statement.of(situation, text, next), sinceMs, "");
    }
}
