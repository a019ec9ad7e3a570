package dev.shelfmark.tool.support.kafka;

import java.util.Collection;
import java.util.List;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.TopicConfig;

/** A topic's settings, with accessors for those that matter to tiered storage. A retention of -1 means unlimited. */
public record TopicInfo(String name, Config config) {
    /** The value of a local retention setting that means "the same as the total retention". */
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

    /** Returns the names of those of these topics that are tiered. */
    public static List<String> tieredNames(Collection<TopicInfo> topics) {
        return topics.stream().filter(TopicInfo::tiered).map(TopicInfo::name).toList();
    }

    /** Returns whether a replica that is out of sync may become the leader. */
    public boolean allowsUncleanElection() {
        return Boolean.parseBoolean(text(TopicConfig.UNCLEAN_LEADER_ELECTION_ENABLE_CONFIG));
    }

    /** How long a closed segment may stay on the brokers before it is uploaded; -1 if that depends on its size only. */
    public long copyLagMs() {
        String lag = text(TopicConfig.REMOTE_COPY_LAG_MS_CONFIG);
        // Brokers upload at once if they do not have these settings (before Kafka 4.4), or if either limit is 0.
        if (lag.isEmpty() || number(TopicConfig.REMOTE_COPY_LAG_BYTES_CONFIG) == 0) {
            return 0;
        }
        return lag.equals("-1") ? localRetentionMs() : Long.parseLong(lag);
    }

    /** How many bytes of newer records make a closed segment due for upload, or -1 if size plays no part. */
    public long copyLagBytes() {
        String lag = text(TopicConfig.REMOTE_COPY_LAG_BYTES_CONFIG);
        return lag.equals("-1") ? localRetentionBytes() : number(TopicConfig.REMOTE_COPY_LAG_BYTES_CONFIG);
    }

    /** Returns {@code min.insync.replicas}, or 1 if it is not known. */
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

    /** Returns {@code retention.bytes}, which applies to each partition. */
    public long retentionBytes() {
        return number(TopicConfig.RETENTION_BYTES_CONFIG);
    }

    /** Returns {@code local.retention.ms}, or {@code retention.ms} if the local value is -2. */
    public long localRetentionMs() {
        long local = number(TopicConfig.LOCAL_LOG_RETENTION_MS_CONFIG);
        return local == AS_TOTAL ? retentionMs() : local;
    }

    /** Returns {@code local.retention.bytes}, or {@code retention.bytes} if the local value is -2. */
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

    /**
     * Returns whether the topic is known not to be tiered. Unlike {@code !tiered()}, this is false if the settings are
     * unknown.
     */
    public boolean isTieringOff() {
        return text(TopicConfig.REMOTE_LOG_STORAGE_ENABLE_CONFIG).equalsIgnoreCase("false");
    }
}
