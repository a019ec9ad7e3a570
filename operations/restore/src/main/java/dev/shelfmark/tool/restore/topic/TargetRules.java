package dev.shelfmark.tool.restore.topic;

import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.kafka.TopicInfo;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.TopicConfig;

/** Checks whether a topic's settings would let it accept old records and keep them. */
final class TargetRules {

    /** How long the topic must keep the oldest record, so that there is time to copy the records and use them. */
    private static final Duration MARGIN = Duration.ofDays(1);

    /**
     * What the target topic must be able to hold.
     *
     * @param age the age of the oldest record
     * @param lead how far in the future the newest record is dated, or zero
     * @param bytes the size of the largest partition
     */
    record Needs(int partitions, Duration age, Duration lead, long bytes) {

        static Needs of(int partitions, List<PartitionPlan> plans, Instant now) {
            long oldest = plans.stream()
                    .mapToLong(PartitionPlan::oldestTimestampMs)
                    .min()
                    .orElseThrow();
            long newest = plans.stream()
                    .flatMap(plan -> plan.available().deleted().stream())
                    .mapToLong(slice -> slice.segment().maxTimestampMs())
                    .max()
                    .orElse(0);
            return new Needs(
                    partitions,
                    Duration.ofMillis(Math.max(0, now.toEpochMilli() - oldest)),
                    Duration.ofMillis(Math.max(0, newest - now.toEpochMilli())),
                    plans.stream()
                            .mapToLong(plan -> plan.available().bytes())
                            .max()
                            .orElseThrow());
        }

        /**
         * Says how many partitions the topic needs. With any other number than the old one, producers would send a key
         * to another partition than before. We only know a lower bound, because a partition without segments leaves no trace.
         */
        String describePartitions() {
            return "as many partitions as the old topic had, which is at least " + partitions;
        }
    }

    private TargetRules() {}

    /** Returns the reasons why a topic cannot take the records, each with its fix; empty if it can. */
    static List<String> objections(TopicInfo topic, int partitions, Needs needs) {
        List<String> objections = new ArrayList<>();
        long keepMs = needs.age().plus(MARGIN).toMillis();
        String old = "records that are " + Formats.duration(needs.age().toMillis()) + " old";
        if (partitions < needs.partitions()) {
            objections.add("it needs " + needs.describePartitions());
        }
        if (topic.retentionMs() >= 0 && topic.retentionMs() < keepMs) {
            objections.add("its retention.ms would delete " + old + " within a day: set it to -1");
        }
        if (topic.retentionBytes() >= 0 && topic.retentionBytes() < needs.bytes()) {
            objections.add("its retention.bytes is below the " + Formats.bytes(needs.bytes())
                    + " of a partition: set it to -1");
        }
        if (topic.cleanupPolicy().contains(TopicConfig.CLEANUP_POLICY_COMPACT)) {
            objections.add("compaction would delete records: set cleanup.policy to delete");
        }
        if (value(topic, TopicConfig.MESSAGE_TIMESTAMP_TYPE_CONFIG).equals(Optional.of("LogAppendTime"))) {
            objections.add("it would replace the timestamps: set message.timestamp.type to CreateTime");
        }
        if (value(topic, TopicConfig.MESSAGE_TIMESTAMP_BEFORE_MAX_MS_CONFIG)
                .filter(limit -> Long.parseLong(limit) < keepMs)
                .isPresent()) {
            objections.add("its message.timestamp.before.max.ms would reject " + old + ": raise it");
        }
        long leadMs = needs.lead().toMillis();
        if (value(topic, TopicConfig.MESSAGE_TIMESTAMP_AFTER_MAX_MS_CONFIG)
                .filter(limit -> Long.parseLong(limit) < leadMs)
                .isPresent()) {
            objections.add(
                    "its message.timestamp.after.max.ms would reject records that are dated in the future: set it to at least "
                            + leadMs);
        }
        return objections;
    }

    private static Optional<String> value(TopicInfo topic, String key) {
        return Optional.ofNullable(topic.config().get(key)).map(ConfigEntry::value);
    }
}
