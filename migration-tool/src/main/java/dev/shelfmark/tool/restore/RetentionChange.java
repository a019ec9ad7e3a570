package dev.shelfmark.tool.restore;

import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.tool.cli.failure.CommandException;
import dev.shelfmark.tool.cluster.RetentionLimits;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.TopicConfig;

/**
 * What resuming its retention does to a topic. A limit that someone has changed since the restore stays.
 *
 * @param toSet the saved values of the limits that are still as the restore left them
 * @param toKeep the current values of the other limits
 */
record RetentionChange(Plan.Topic topic, Map<String, String> toSet, Map<String, String> toKeep) {

    /** The settings that a restore makes {@link #UNLIMITED}. */
    static final List<String> KEYS = List.of(TopicConfig.RETENTION_MS_CONFIG, TopicConfig.RETENTION_BYTES_CONFIG);

    static final String UNLIMITED = "-1";

    /** How much of some logs expires at once. It is a lower bound: Kafka also counts the bytes that are not tiered. */
    record Expiry(long segments, long bytes, long totalSegments) {
        static final Expiry NONE = new Expiry(0, 0, 0);

        Expiry plus(Expiry other) {
            return new Expiry(segments + other.segments, bytes + other.bytes, totalSegments + other.totalSegments);
        }
    }

    /** Compares a topic's saved retention with its current settings; fails if the brokers gave none. */
    static RetentionChange of(Plan.Topic topic, Config current) {
        Map<String, String> toSet = new TreeMap<>();
        Map<String, String> toKeep = new TreeMap<>();
        for (String key : KEYS) {
            ConfigEntry entry = current.get(key);
            if (entry == null) {
                throw CommandException.kafka(
                        "the brokers do not show " + key + " of topic " + topic.name() + "; run this again", null);
            }
            String saved = topic.retention().getOrDefault(key, UNLIMITED);
            if (!isAsRestored(entry)) {
                toKeep.put(key, entry.value());
            } else if (!saved.equals(UNLIMITED)) {
                toSet.put(key, saved);
            }
        }
        return new RetentionChange(topic, toSet, toKeep);
    }

    /** An inherited value means that someone has removed the topic's own. */
    private static boolean isAsRestored(ConfigEntry entry) {
        return entry.source() == ConfigEntry.ConfigSource.DYNAMIC_TOPIC_CONFIG && UNLIMITED.equals(entry.value());
    }

    /** Computes what the new limits delete of a partition, given its finished segments in the order of their offsets. */
    Expiry expiry(List<SegmentRecord> segments, Instant now) {
        RetentionLimits limits = new RetentionLimits(
                newLimit(TopicConfig.RETENTION_MS_CONFIG), newLimit(TopicConfig.RETENTION_BYTES_CONFIG));
        long totalBytes =
                segments.stream().mapToLong(SegmentRecord::sizeInBytes).sum();
        long keptBytes = totalBytes;
        int deleted = 0;
        for (SegmentRecord segment : segments) {
            if (!limits.deletes(segment, keptBytes - segment.sizeInBytes(), now)) {
                break;
            }
            keptBytes -= segment.sizeInBytes();
            deleted++;
        }
        return new Expiry(deleted, totalBytes - keptBytes, segments.size());
    }

    private long newLimit(String key) {
        return Long.parseLong(toSet.getOrDefault(key, UNLIMITED).strip());
    }
}
