package dev.shelfmark.tool.support.kafka;

import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.TopicConfig;

/** A topic's settings, with those that matter to tiered storage by name. A retention of -1 is unlimited. */
public record TopicInfo(String name, Config config) {
    /** As a local retention: the same as the total one. */
    private static final long AS_TOTAL = -2;

    /** Returns {@code remote.storage.enable}. */
    public boolean tiered() {
        return Boolean.parseBoolean(text(TopicConfig.REMOTE_LOG_STORAGE_ENABLE_CONFIG));
    }

    /** Returns {@code remote.log.copy.disable}. */
    public boolean copyDisabled() {
        return Boolean.parseBoolean(text(TopicConfig.REMOTE_LOG_COPY_DISABLE_CONFIG));
    }

    /** Returns whether leaders upload the topic's closed segments. */
    public boolean uploadsEnabled() {
        return tiered() && !copyDisabled();
    }

    /** Returns whether a replica that is out of sync may become the leader. */
    public boolean allowsUncleanElection() {
        return Boolean.parseBoolean(text(TopicConfig.UNCLEAN_LEADER_ELECTION_ENABLE_CONFIG));
    }

    /** How long a closed segment may stay on the brokers before it is uploaded; -1 if that depends on its size only. */
    public long copyLagMs() {
        String lag = text(TopicConfig.REMOTE_COPY_LAG_MS_CONFIG);
        // Before 4.4 brokers have no such setting, and upload at once. So they do if one of the two limits is 0.
        if (lag.isEmpty() || number(TopicConfig.REMOTE_COPY_LAG_BYTES_CONFIG) == 0) {
            return 0;
        }
        return lag.equals("-1") ? localRetentionMs() : Long.parseLong(lag);
    }

    /** How many bytes of newer records make a closed segment due for its upload; -1 if its size plays no part. */
    public long copyLagBytes() {
        String lag = text(TopicConfig.REMOTE_COPY_LAG_BYTES_CONFIG);
        return lag.equals("-1") ? localRetentionBytes() : number(TopicConfig.REMOTE_COPY_LAG_BYTES_CONFIG);
    }

    /** Returns how many replicas must be in sync for a write that waits for all of them. */
    public long minInSyncReplicas() {
        return Math.max(1, number(TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG));
    }

    /** Returns {@code max.message.bytes}, the limit for a batch of records; -1 if it is not known. */
    public long maxMessageBytes() {
        return number(TopicConfig.MAX_MESSAGE_BYTES_CONFIG);
    }

    /** Returns {@code segment.ms}. */
    public long segmentMs() {
        return number(TopicConfig.SEGMENT_MS_CONFIG);
    }

    /** Returns {@code segment.bytes}, or Kafka's internal setting that overrides it. */
    public long segmentBytes() {
        long internal = number("internal.segment.bytes");
        return internal > 0 ? internal : number(TopicConfig.SEGMENT_BYTES_CONFIG);
    }

    /** Returns {@code cleanup.policy}, which may be empty. */
    public String cleanupPolicy() {
        return text(TopicConfig.CLEANUP_POLICY_CONFIG);
    }

    /** Returns {@code retention.ms}. */
    public long retentionMs() {
        return number(TopicConfig.RETENTION_MS_CONFIG);
    }

    /** Returns {@code retention.bytes}, which is for each partition. */
    public long retentionBytes() {
        return number(TopicConfig.RETENTION_BYTES_CONFIG);
    }

    /** Returns {@code local.retention.ms}, or {@code retention.ms} if it refers to that. */
    public long localRetentionMs() {
        long local = number(TopicConfig.LOCAL_LOG_RETENTION_MS_CONFIG);
        return local == AS_TOTAL ? retentionMs() : local;
    }

    /** Returns {@code local.retention.bytes}, or {@code retention.bytes} if it refers to that. */
    public long localRetentionBytes() {
        long local = number(TopicConfig.LOCAL_LOG_RETENTION_BYTES_CONFIG);
        return local == AS_TOTAL ? retentionBytes() : local;
    }

    private String text(String key) {
        ConfigEntry entry = config.get(key);
        return entry == null || entry.value() == null ? "" : entry.value();
    }

    private long number(String key) {
        return text(key).isEmpty() ? -1 : Long.parseLong(text(key));
    }

    /** Returns whether the brokers have said that the topic is not tiered. Settings that are not known do not say so. */
    public boolean isTieringOff() {
        return text(TopicConfig.REMOTE_LOG_STORAGE_ENABLE_CONFIG).equalsIgnoreCase("false");
    }
}
