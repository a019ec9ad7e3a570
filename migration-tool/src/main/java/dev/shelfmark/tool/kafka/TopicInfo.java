package dev.shelfmark.tool.kafka;

/**
 * The settings of a topic that matter to tiered storage.
 *
 * @param name its name
 * @param tiered whether remote storage is enabled
 * @param retentionMs {@code retention.ms}; -1 means unlimited
 * @param copyDisabled whether copying to the remote storage is disabled ({@code remote.log.copy.disable})
 * @param copyLagMs how long a closed segment may stay on the brokers before it is uploaded; -1 if that depends on its
 *     size only
 */
public record TopicInfo(
        String name, boolean tiered, long retentionMs, boolean copyDisabled, long copyLagMs, Limits limits) {

    /**
     * When segments close, and how long they stay. Each is the setting of the same name; a retention of -1 is unlimited.
     *
     * @param localRetentionMs -2 means the same as {@code retention.ms}
     * @param localRetentionBytes -2 means the same as {@code retention.bytes}
     */
    public record Limits(
            long segmentMs,
            long segmentBytes,
            long retentionBytes,
            long localRetentionMs,
            long localRetentionBytes,
            String cleanupPolicy) {

        /** Kafka's defaults. */
        public static final Limits DEFAULT = new Limits(604_800_000, 1 << 30, -1, -2, -2, "delete");
    }

    /** A topic with Kafka's default limits. */
    public TopicInfo(String name, boolean tiered, long retentionMs, boolean copyDisabled, long copyLagMs) {
        this(name, tiered, retentionMs, copyDisabled, copyLagMs, Limits.DEFAULT);
    }

    /** A topic whose segments are uploaded as soon as they are closed. */
    public TopicInfo(String name, boolean tiered, long retentionMs, boolean copyDisabled) {
        this(name, tiered, retentionMs, copyDisabled, 0);
    }

    /** The effective {@code local.retention.ms}; -1 means unlimited. */
    public long localRetentionMs() {
        return limits.localRetentionMs() == -2 ? retentionMs : limits.localRetentionMs();
    }

    /** The effective {@code local.retention.bytes}; -1 means unlimited. */
    public long localRetentionBytes() {
        return limits.localRetentionBytes() == -2 ? limits.retentionBytes() : limits.localRetentionBytes();
    }
}
