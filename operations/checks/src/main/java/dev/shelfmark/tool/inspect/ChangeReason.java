package dev.shelfmark.tool.inspect;

import dev.shelfmark.audit.Change;
import dev.shelfmark.audit.Segment;
import dev.shelfmark.tool.support.kafka.TopicInfo;
import dev.shelfmark.tool.support.log.Actor;
import dev.shelfmark.tool.support.log.RetentionLimits;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Says why a segment changed, as far as Kafka lets a plugin know. */
final class ChangeReason {

    private ChangeReason() {}

    /**
     * Returns the reason; null for an ordinary upload, for a change of a whole partition, and if it is not known.
     *
     * @param topic null if the brokers were not asked, or do not have it
     */
    static @Nullable String of(Change change, @Nullable TopicInfo topic) {
        if (change.segmentId().isEmpty()) {
            return null;
        }
        if (Actor.isOfGap(change.brokerId())) {
            return change.brokerId() == Actor.GIVEN_UP_GAP ? "gap given up" : "given-up gap ended";
        }
        if (Actor.isRepair(change.brokerId())) {
            return "repair";
        }
        Change.Reason reason = change.reason().orElse(null);
        if (reason == Change.Reason.WRITTEN_AGAIN) {
            return "replayed after a failover";
        }
        if (change.to() == Change.State.COPY_SEGMENT_STARTED || change.to() == Change.State.COPY_SEGMENT_FINISHED) {
            return null;
        }
        if (reason == Change.Reason.TOPIC_DELETION) {
            // Both look the same to a plugin, and a topic that has gone may have had its tiering turned off first.
            return topic == null ? "topic deletion or tiering turned off" : "tiering turned off";
        }
        if (neverFinished(change)) {
            return reason == null ? "failed upload" : "replaced upload";
        }
        return reason == null ? null : ofExpiration(change, topic);
    }

    private static boolean neverFinished(Change change) {
        return change.from().equals(Optional.of(Change.State.COPY_SEGMENT_STARTED))
                || change.segment()
                        .filter(segment -> segment.finishedVersion() == 0)
                        .isPresent();
    }

    /** Kafka's expiration task also deletes segments whose leader epochs the leader has lost by an unclean election. */
    private static String ofExpiration(Change change, @Nullable TopicInfo topic) {
        if (change.segment().isEmpty() || topic == null) {
            return "retention, delete-records or an unclean election";
        }
        Instant newest = change.segment().flatMap(Segment::maxTimestamp).orElse(Instant.EPOCH);
        if (RetentionLimits.of(topic)
                .hasExpired(newest.toEpochMilli(), change.changedAt().orElse(change.recordedAt()))) {
            return "retention.ms";
        }
        if (topic.retentionBytes() >= 0) {
            return "retention.bytes, delete-records or an unclean election";
        }
        return "delete-records, an earlier retention or an unclean election";
    }
}
