package dev.shelfmark.tool.audit;

import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.StateChange.OfSegment;
import dev.shelfmark.store.StateChangeReason;
import dev.shelfmark.tool.support.cluster.Actor;
import dev.shelfmark.tool.support.kafka.TopicInfo;
import org.jspecify.annotations.Nullable;

/** Says why a segment changed, as far as Kafka lets a plugin know. */
final class ChangeReason {

    private ChangeReason() {}

    /**
     * Returns the reason; null for an ordinary upload, and if it is not known.
     *
     * @param segment null if its row is purged
     * @param topic null if the brokers were not asked, or do not have it
     */
    static @Nullable String of(OfSegment change, @Nullable SegmentRecord segment, @Nullable TopicInfo topic) {
        if (Actor.isRepair(change.brokerId())) {
            return "repair";
        }
        if (change.reason() == StateChangeReason.WRITTEN_AGAIN) {
            return "replayed after a failover";
        }
        if (change.to() == SegmentState.COPY_SEGMENT_STARTED || change.to() == SegmentState.COPY_SEGMENT_FINISHED) {
            return null;
        }
        if (change.reason() == StateChangeReason.TOPIC_DELETION) {
            return topic == null ? "topic deletion" : "tiering turned off";
        }
        if (change.from() == SegmentState.COPY_SEGMENT_STARTED || (segment != null && segment.finishedVersion() == 0)) {
            return change.reason() == null ? "failed upload" : "replaced upload";
        }
        return change.reason() == null ? null : ofExpiration(change, segment, topic);
    }

    /** Kafka's expiration task also deletes segments whose leader epochs the leader has lost by an unclean election. */
    private static String ofExpiration(OfSegment change, @Nullable SegmentRecord segment, @Nullable TopicInfo topic) {
        if (segment == null || topic == null) {
            return "retention, delete-records or an unclean election";
        }
        if (topic.retentionMs() >= 0 && change.eventTimestampMs() - segment.maxTimestampMs() >= topic.retentionMs()) {
            return "retention.ms";
        }
        if (topic.retentionBytes() >= 0) {
            return "retention.bytes, delete-records or an unclean election";
        }
        return "delete-records, an earlier retention or an unclean election";
    }
}
