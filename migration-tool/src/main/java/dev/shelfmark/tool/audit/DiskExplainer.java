package dev.shelfmark.tool.audit;

import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.tool.audit.Statement.Situation;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.kafka.PartitionLog;
import dev.shelfmark.tool.support.kafka.TopicInfo;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Explains why the brokers' disks hold more of a tiered partition than the records that wait for an upload. */
record DiskExplainer(PartitionFacts partition, PartitionLog log, Instant now) {

    /** Tells when the leader deletes the oldest segment that is both tiered and on its disk. */
    Optional<PartitionNote> tieredCopies() {
        return partition.segmentsIn(SegmentState.COPY_SEGMENT_FINISHED).stream()
                .filter(segment -> log.localStart() >= 0
                        && segment.endOffset() >= log.localStart()
                        && segment.endOffset() < log.end())
                .findFirst()
                .map(this::explainOldest);
    }

    private PartitionNote explainOldest(SegmentRecord oldest) {
        TopicInfo topic = log.topic();
        long ms = topic.localRetentionMs();
        long bytes = topic.localRetentionBytes();
        String tiered = "offsets " + oldest.startOffset() + " to " + oldest.endOffset() + " are tiered, and ";
        boolean tooOld = ms >= 0 && now.toEpochMilli() - oldest.maxTimestampMs() > ms;
        boolean tooLarge = bytes >= 0 && log.bytes() - oldest.sizeInBytes() >= bytes;
        if (tooOld || tooLarge) {
            return note(
                    Situation.LOCAL_DELETION_DUE,
                    oldest.maxTimestampMs(),
                    tiered + "due for deletion from disk. Brokers delete every 5 min by default.",
                    "If they stay, search the log of broker " + log.leader()
                            + " for 'kafka-log-retention', then restart it.");
        }
        List<String> conditions = new ArrayList<>();
        if (ms >= 0) {
            conditions.add("by local.retention.ms " + RelativeTime.after(oldest.maxTimestampMs(), ms, now));
        }
        if (bytes >= 0) {
            conditions.add("by local.retention.bytes when the partition has " + Formats.bytes(bytes)
                    + " on disk without them");
        }
        String text = tiered
                + (conditions.isEmpty() ? "never leave the disk" : "leave the disk " + String.join(", or ", conditions))
                + ".";
        if (ms == topic.retentionMs() && bytes == topic.retentionBytes()) {
            text +=
                    " Tiering frees no disk until local.retention.ms or local.retention.bytes is below the total retention.";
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
        String text = "the replica on broker " + broker + " has " + Formats.bytes(excess) + " more than the leader.";
        if (excess <= 2 * log.topic().segmentBytes()) {
            String cause = " A follower rolls its segments at other offsets, and keeps each until all of it is tiered.";
            return note(Situation.LARGER_REPLICA, 0, text + cause, "");
        }
        String next = "If that lasts, broker " + broker
                + " does not learn what is tiered: search its log for 'RLMFollowerTask'"
                + " and for errors of its metadata manager.";
        return new PartitionNote(partition.number(), Situation.LARGER_REPLICA, 0, text, next, Integer.toString(broker));
    }

    private PartitionNote note(Situation situation, long sinceMs, String text, String next) {
        return new PartitionNote(partition.number(), situation, sinceMs, text, next, "");
    }
}
